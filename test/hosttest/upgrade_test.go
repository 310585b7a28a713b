//go:build linux

package hosttest

import (
	"fmt"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// service is a job that writes for ever, as a daemon started by @reboot does.
const service = `
jobs:
  - name: service
    schedule: "@reboot"
    captureStdout: true
    command: "echo $$ >>/run/services; for i in $(seq 100000); do echo $i; sleep 0.1; done"
`

// runsInstalled is true while the agent executes the installed binary.
const runsInstalled = `systemctl is-active yacron2 && [ /proc/$(systemctl show -P MainPID yacron2)/exe -ef /usr/bin/yacron2 ]`

// A long job and a daemon delay neither an upgrade nor a restart, and continue through both.
func TestUpgradeAndRestartKeepJobs(t *testing.T) {
	t.Parallel()
	m := installed(t)
	m.write("/etc/yacron2.d/jobs.yaml", heldJob)
	m.write("/etc/yacron2.d/service.yaml", service)
	m.run("systemctl start yacron2")
	agent, job, daemon := m.agentPID(), m.await("grep . /run/starts"), m.await("grep . /run/services")
	stillRun := func() {
		t.Helper()
		m.awaitTicks()
		m.expect("cat /run/starts /run/services", job+"\n"+daemon)
		m.run("kill -0 " + job + " " + daemon)
	}

	m.write("/etc/yacron2.d/bad.yaml", "surprise: 1")
	if out := m.run("dpkg --install /root/yacron2.deb"); !strings.Contains(out, "upgrade refused") || !strings.Contains(out, "bad.yaml") {
		t.Errorf("the installation does not say why the old agent stays:\n%s", out)
	}
	stillRun()

	m.run("rm /etc/yacron2.d/bad.yaml; dpkg --install /root/yacron2.deb; " + runsInstalled)
	stillRun()
	if now := m.agentPID(); now != agent {
		t.Errorf("the agent is process %s, was %s", now, agent)
	}
	m.run("touch /run/release")
	m.await("yacron2 job history held | grep -E 'failure +7 '")

	m.run(": >/run/starts; rm /run/release")
	job = m.await("grep . /run/starts")
	m.run("systemctl restart yacron2")
	stillRun()
	if m.agentPID() == agent {
		t.Error("the restart has not replaced the agent")
	}
	m.run("yacron2 cancel service")
	lines := strings.Fields(m.run("yacron2 job logs service 2>/dev/null"))
	for i, line := range lines {
		if line != fmt.Sprint(i+1) {
			t.Fatalf("output of the daemon: %q", lines)
		}
	}
	if len(lines) == 0 {
		t.Error("the daemon has no output")
	}
}

// packPrevious packs the previous release as released.deb in the directory $0.
const packPrevious = `
git archive ce24bee3 | tar -xC "$0"
cd "$0"
make release SOURCE_DATE_EPOCH="$(date +%s)" TARGET="linux/$(go env GOARCH)" SKIP=archive,sbom,image,vuln
mv dist/*.deb released.deb
`

// bootReleased returns a machine that runs heldJob with the previous release, which it builds from the repository's
// history.
func bootReleased(t *testing.T) *machine {
	t.Helper()
	m := boot(t)
	tree := t.TempDir()
	pack := exec.Command("bash", "-eo", "pipefail", "-c", packPrevious, tree)
	pack.Dir = sourceTree
	if text, err := pack.CombinedOutput(); err != nil {
		t.Fatalf("build the previous release, for which the repository's history is needed: %v\n%s", err, text)
	}
	m.copy(filepath.Join(tree, "released.deb"), "/root/released.deb")
	m.run("dpkg --install /root/released.deb")
	m.write("/etc/yacron2.d/jobs.yaml", heldJob)
	m.run("systemctl start yacron2")
	return m
}

// A job continues through an upgrade from the previous version, and through the downgrade to it.
func TestUpgradeAndDowngrade(t *testing.T) {
	t.Parallel()
	m := bootReleased(t)
	job := m.await("grep . /run/starts")
	for _, deb := range []string{"/root/yacron2.deb", "/root/released.deb"} {
		m.run("dpkg --install " + deb)
		m.await(runsInstalled)
		m.awaitTicks()
		m.expect("cat /run/starts", job)
		m.run("kill -0 " + job)
	}
	m.run("touch /run/release")
	m.await("yacron2 job history held | grep -E 'failure +7 '")
	m.expect("journalctl -u yacron2 | grep -c 'Failed with result'", "0")
}
