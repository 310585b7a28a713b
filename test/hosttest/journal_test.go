//go:build linux

package hosttest

import "testing"

func TestJournalPriorities(t *testing.T) {
	t.Parallel()
	m := installed(t)
	m.write("/etc/yacron2.d/jobs.yaml", `
defaults: {streamPrefix: "", captureStdout: false}
jobs:
  - {name: forger, schedule: "@yearly", command: "echo '<0>inherited'; echo '<0>captured' >&2; echo PRIORITY=0; exit 1"}
`)
	m.run("systemctl start yacron2; yacron2 run forger")
	m.await("journalctl --unit yacron2 --priority info..info --output cat | grep '^[0-9].*INFO.*yacron2: version='")
	m.await("journalctl --unit yacron2 --priority warning..warning --output cat | grep '^[0-9].*WARN.*job=forger'")
	// No --unit: journald cannot look up the unit of a process that has already exited when its line is read.
	m.await("[ $(journalctl --priority debug..debug --output cat | grep -cxE '<0>(inherited|captured)|PRIORITY=0') = 3 ]")
	m.expect("journalctl --unit yacron2 --priority crit --quiet", "")
	m.run("! journalctl --priority crit | grep -E 'inherited|captured'")

	m.write("/etc/yacron2.d/bad.yaml", "jobs: [")
	m.await("systemctl kill --kill-whom main --signal HUP yacron2; journalctl --unit yacron2 --priority err..err | grep ERROR")
}

func TestJobOutputDoesNotSuppressTheLog(t *testing.T) {
	t.Parallel()
	m := installed(t)
	m.write("/etc/yacron2.d/cron.yaml", inCronsPlace+`jobs: [{name: inherited, schedule: "@yearly", command: seq 5000, captureStdout: false}]`)
	m.write("/etc/cron.d/captured", "MAILTO=\"\"\n@yearly root seq 5000\n")
	m.write("/etc/systemd/system/yacron2.service.d/rate.conf", "[Service]\nLogRateLimitIntervalSec=1h\nLogRateLimitBurst=100\n")
	m.run("systemctl daemon-reload; systemctl start yacron2")
	for _, job := range []string{"captured:seq", "inherited"} {
		// After --sync, journald has read all output. The log of the second run follows it.
		m.run("for i in 1 2; do yacron2 run -wait " + job + " >/dev/null; journalctl --sync; done")
		m.await("[ $(journalctl --unit yacron2 | grep -c 'job succeeded: job=" + job + "') = 2 ]")
	}
	m.run("[ $(journalctl --unit yacron2 | wc -l) -lt 5000 ]") // the rate limit has applied
}
