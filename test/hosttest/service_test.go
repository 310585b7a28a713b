//go:build linux

package hosttest

import "testing"

// heldJob runs until /run/release exists, and then exits with 7. Each start adds a line to /run/starts.
const heldJob = `
jobs:
  - name: held
    schedule: "* * * * * * *"
    concurrencyPolicy: Forbid
    command: "[ ! -e /run/release ] || exit 0; echo $$ >>/run/starts; until [ -e /run/release ]; do sleep 0.1; done; exit 7"
  - {name: tick, schedule: "* * * * * * *", command: "echo >>/run/ticks"}
`

// awaitTicks waits until the job "tick" of heldJob has run twice more.
func (m *machine) awaitTicks() {
	m.t.Helper()
	m.run(": >/run/ticks")
	m.await("[ $(wc -l </run/ticks) -ge 2 ]")
}

func TestJobOutlivesReloadsAndCrashes(t *testing.T) {
	t.Parallel()
	m := installed(t)
	m.write("/etc/yacron2.d/jobs.yaml", heldJob)
	m.write("/etc/systemd/system/yacron2.service.d/fast.conf", "[Service]\nRestartSec=0\n")
	m.run("systemctl daemon-reload; systemctl start yacron2")
	job := m.await("grep . /run/starts")
	stillRuns := func() {
		t.Helper()
		m.awaitTicks()
		m.expect("cat /run/starts", job)
		m.run("kill -0 " + job + "; yacron2 job list | grep '^held .*running'")
	}

	m.run("systemctl reload yacron2")
	stillRuns()

	m.write("/etc/yacron2.d/bad.yaml", "jobs: [")
	if _, err := m.try("systemctl reload yacron2"); err == nil {
		t.Error("the reload of an invalid file succeeded")
	}
	stillRuns()
	m.run("rm /etc/yacron2.d/bad.yaml")

	m.crash("KILL")
	stillRuns()

	m.crash("STOP") // the watchdog ends a frozen agent
	stillRuns()

	m.run("systemctl stop --no-block yacron2")
	m.await("systemctl is-active yacron2 | grep deactivating")
	m.run("kill -0 " + job + "; touch /run/release")
	m.await("systemctl is-active yacron2 | grep inactive")
	m.expect("systemctl show --property Result --value yacron2", "success")
}
