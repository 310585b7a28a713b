//go:build linux

package hosttest

import "testing"

// The host may have no cpu controller to give to the machine. So this checks the weight and the place of
// the run's cgroup, and not how the kernel shares the processor.
func TestNiceRunIsWeighedAgainstOtherServices(t *testing.T) {
	t.Parallel()
	m := installed(t)
	m.write("/etc/yacron2.d/jobs.yaml", `
defaults: {concurrencyPolicy: Forbid}
jobs:
  - {name: niced, schedule: "@yearly", nice: 19, command: "echo $$ >/run/niced; exec sleep infinity"}
  - {name: plain, schedule: "@yearly", command: "echo $$ >/run/plain; exec sleep infinity"}
`)
	const service, scope = "/system.slice/yacron2.service", "/system.slice/yacron2-weight-1.scope"
	runsIn := func(job, unit string) {
		t.Helper()
		m.run("rm -f /run/" + job + "; yacron2 run " + job)
		m.expect("grep ^0:: /proc/"+m.await("grep . /run/"+job)+"/cgroup | cut -d: -f3 | cut -d/ -f1-3", unit)
	}
	cancel := func(job string) {
		t.Helper()
		m.run("yacron2 cancel " + job)
		m.await("yacron2 job list | grep ^" + job + " | grep -v running")
	}
	m.run("systemctl start yacron2")
	runsIn("niced", scope)
	runsIn("plain", service)
	m.expect("ps -o ni= -p $(</run/niced) | xargs", "19")
	m.expect("systemctl show --property CPUWeight --value yacron2-weight-1.scope", "1")
	m.expect("systemctl show --property CPUWeight --value yacron2.service", "[not set]")

	m.crash("KILL")
	m.run("kill -0 $(</run/niced)")
	cancel("niced")
	cancel("plain")
	m.await("! ls -d /sys/fs/cgroup" + scope + "/yacron2-run-*")
	runsIn("niced", scope)
	cancel("niced")

	m.run("systemctl stop yacron2-weight-1.scope")
	runsIn("niced", scope)
	cancel("niced")

	m.run("systemctl stop yacron2")
	m.await("! systemctl is-active yacron2-weight-1.scope")

	// A run must not escape the limits of the service.
	m.run("systemctl set-property yacron2 MemoryMax=1G; systemctl start yacron2")
	runsIn("niced", service)
}
