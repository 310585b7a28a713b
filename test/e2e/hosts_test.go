package e2e

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/yacron2/yacron2/test/lib/testcluster"
)

func TestJobsOfSingleHosts(t *testing.T) {
	t.Parallel()
	cluster := testcluster.New(t, testcluster.Options{Durable: true, Names: []string{"a", "b", "c"}})
	a, b, c := cluster.Nodes[0], cluster.Nodes[1], cluster.Nodes[2]
	const head = "defaults: {clusterPolicy: Local, captureStdout: true, sla: {maxConsecutiveFailures: 1}}\njobs:\n"
	b.WriteFile("own.yaml", head+"- {name: backup, schedule: manual, command: echo on-b}\n- {name: nap, schedule: manual, command: sleep 600}")
	c.WriteFile("own.yaml", head+"- {name: backup, schedule: manual, command: exit 3}")
	cluster.Start()
	cluster.AwaitAgreement("a")
	testcluster.Eventually(t, "both jobs", prints(a, `several hosts have their own job "backup": b, c`, "job", "logs", "backup"))
	mustPrint(t, a, "Command (only its host shows it)", "job", "show", "backup", "-node", "b")

	for range 2 { // the successes on b do not end the failures on c
		mustPrint(t, a, "exited with code 3", "job", "run", "backup", "-node", "c", "-wait")
		mustPrint(t, a, "on-b", "job", "run", "backup", "-node", "b", "-wait")
	}
	testcluster.Eventually(t, "the alarm", prints(b, "overdue backup on c beyond its maxConsecutiveFailures", "status"))
	mustPrint(t, b, "1 failing", "status")
	mustPrint(t, a, "backup failed on c", "why", "backup", "-node", "c")
	mustPrint(t, a, "on-b", "job", "logs", "backup", "-node", "b")

	mustPrint(t, a, "Started nap on b", "job", "run", "nap")
	mustPrint(t, a, "Cancelled nap on b", "job", "cancel", "nap")
	mustPrint(t, c, "Paused backup on b", "job", "pause", "backup", "-node", "b")
	testcluster.Eventually(t, "the pause", prints(a, "yacron2 resume backup -node b", "status"))
	mustPrint(t, a, "Resumed backup on b", "job", "resume", "backup", "-node", "b")

	c.WriteFile("own.yaml", "jobs: [{name: extra, schedule: manual, command: x}]")
	mustPrint(t, c, "Reloaded", "reload")
	testcluster.Eventually(t, "the remedies", prints(a, "extra (only on c). Copy these jobs", "status"))
	testcluster.Eventually(t, "the removal", prints(a, "Host b", "job", "show", "backup"))
}

func TestRoundContinuesAfterItsFirstJobIsRenamed(t *testing.T) {
	t.Parallel()
	const jobs = `jobs:
- {name: dump, schedule: manual, command: "true"}
- {name: check, after: [dump], command: "true"}
- {name: gate, after: [dump], approval: true}
- {name: ship, after: [gate], command: "true"}
`
	cluster := testcluster.New(t, testcluster.Options{Durable: true, Names: []string{"a"}})
	n := cluster.Nodes[0]
	n.WriteFile("chain.yaml", jobs)
	cluster.Start()
	n.AwaitAPI()
	mustPrint(t, n, "Paused", "job", "pause", "check")
	mustPrint(t, n, "Started", "chain", "run", "dump")
	testcluster.Eventually(t, "the approval", prints(n, "to approve gate", "status"))

	renamed, file := strings.ReplaceAll(jobs, "dump", "export"), filepath.Join(t.TempDir(), "chain.yaml")
	if err := os.WriteFile(file, []byte(renamed), 0o600); err != nil {
		t.Fatal(err)
	}
	mustPrint(t, n, "ship moves from the chain dump to export DROPS its work in 1 open round", "plan", file)
	n.WriteFile("chain.yaml", renamed)
	mustPrint(t, n, "Reloaded", "reload")
	for _, state := range []string{"gate missed", "check missed", "ship blocked"} {
		testcluster.Eventually(t, state, prints(n, state, "chain", "show", "gate"))
	}
	mustPrint(t, n, "chain approve gate -again", "chain", "retry", "gate")
	testcluster.Eventually(t, "the other branch", prints(n, "check succeeded", "chain", "show", "gate"))
	mustPrint(t, n, "ship blocked", "chain", "show", "gate")

	round, err := n.Client.Chain(t.Context(), "gate", time.Time{})
	if err != nil {
		t.Fatal(err)
	}
	mustPrint(t, n, "Approved", "chain", "approve", "gate", "-again", "-at", round.Firing.Format(time.RFC3339))
	testcluster.Eventually(t, "the last step", prints(n, "ship succeeded", "chain", "show", "gate"))
	mustPrint(t, n, "export skipped", "chain", "show", "gate")
}
