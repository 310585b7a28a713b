package e2e

import (
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/test/lib/testcluster"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// The only past firing of a job with pastSchedule is pastFiring.
const pastSchedule, pastFiring = "0 0 1 1 * 2026,2098", "2026-01-01T00:00:00Z"

// breakable returns an EveryNode job that fails on the hosts for which brokenOn has created a file. It records its successes.
func breakable(j testcluster.Journal, name string) testcluster.Job {
	command := "test ! -e " + string(j) + ".broken-$YACRON2_NODE && " + j.Write()
	return testcluster.Job{Name: name, Schedule: pastSchedule, Policy: "EveryNode", Command: command}
}

// brokenOn runs pastFiring of some breakable jobs on all nodes, and makes it fail on some of them.
func brokenOn(t *testing.T, c *testcluster.Cluster, hosts []string, jobs ...string) {
	t.Helper()
	for _, host := range hosts {
		testutil.Must(t, os.WriteFile(string(c.Journal)+".broken-"+host, nil, 0o600))
	}
	for _, n := range c.Nodes {
		for _, job := range jobs {
			args := []string{"run", job, "-at", pastFiring, "-again", "-wait", "-node", n.NodeName}
			if slices.Contains(hosts, n.NodeName) {
				mustPrint(t, n, "exited with code 1", args...)
			} else {
				n.MustCommand(args...)
			}
		}
	}
	for _, host := range hosts {
		testutil.Must(t, os.Remove(string(c.Journal)+".broken-"+host))
	}
}

// awaitPlan waits until the repair plan of a node has exactly the given states, by job and host.
func awaitPlan(t *testing.T, n *testcluster.Node, want ...string) {
	t.Helper()
	testcluster.Eventually(t, "the repair plan of "+n.NodeName, func() error {
		plan, err := n.Client.RepairPlan(t.Context(), api.RepairQuery{})
		if err != nil {
			return err
		}
		var got []string
		for _, w := range plan.Work {
			got = append(got, w.Job+" on "+w.Host+": "+w.State)
		}
		return testcluster.Expect("work", strings.Join(got, "; "), strings.Join(want, "; "))
	})
}

// successesOf returns the number of a job's successes on each host.
func successesOf(c *testcluster.Cluster, job string) map[string]int {
	counts := make(map[string]int)
	for _, n := range c.Nodes {
		counts[n.NodeName] = len(c.Entries().Of(job).On(n.NodeName))
	}
	return counts
}

func awaitAllWell(t *testing.T, c *testcluster.Cluster) {
	t.Helper()
	for _, n := range c.Nodes {
		testcluster.Eventually(t, n.NodeName+" has no problem", prints(n, "All is well.", "status"))
	}
}

func TestRepairActsOnlyOnTheHostsThatFailed(t *testing.T) {
	t.Parallel()
	cluster := testcluster.New(t, testcluster.Options{Durable: true, Names: []string{"a", "b", "c"}, Jobs: func(j testcluster.Journal) []testcluster.Job {
		return []testcluster.Job{breakable(j, "backup"), breakable(j, "rotate")}
	}})
	a, b := cluster.Nodes[0], cluster.Nodes[1]
	cluster.Start()
	cluster.AwaitAgreement("a")
	brokenOn(t, cluster, []string{"b", "c"}, "backup", "rotate")
	awaitPlan(t, a, "backup on b: ready", "backup on c: ready", "rotate on b: ready", "rotate on c: ready")

	a.MustCommand("repair", "backup", "-node", "c", "-auto-approve")
	assert.Equal(t, map[string]int{"a": 1, "b": 0, "c": 1}, successesOf(cluster, "backup"), "successes after the repair on c")
	a.MustCommand("repair", "rotate", "-node", "b", "-dismiss", "-note", "the disk was replaced", "-auto-approve")
	for _, n := range cluster.Nodes {
		awaitPlan(t, n, "backup on b: ready", "rotate on c: ready")
	}
	mustPrint(t, a, "the disk was replaced", "why", "rotate", "-node", "b")
	assert.NotContains(t, a.MustCommand("why", "rotate", "-node", "c"), "the disk was replaced", "why on a different host")

	assert.Contains(t, b.MustCommand("repair", "-auto-approve"), "Repaired 2 of 2 firings.")
	awaitAllWell(t, cluster)
	assert.Equal(t, map[string]int{"a": 1, "b": 1, "c": 1}, successesOf(cluster, "backup"), "successes of backup")
	assert.Equal(t, map[string]int{"a": 1, "b": 0, "c": 1}, successesOf(cluster, "rotate"), "successes of rotate")
}

func TestRepairPlanSuggestsRunIfOnlyAConfinedWorkerCanStartTheJob(t *testing.T) {
	t.Parallel()
	c := testcluster.New(t, testcluster.Options{Names: []string{"a", "web1"}, Joined: true, Jobs: func(testcluster.Journal) []testcluster.Job {
		return []testcluster.Job{
			{Name: "export", Schedule: pastSchedule, Command: "false", More: "nodes: [web]"},
			{Name: "load", Schedule: pastSchedule, Command: "false", More: "nodes: [web]"},
			{Name: "report", After: "load", Command: "true", More: "nodes: [web]"},
		}
	}})
	voter, closed := c.Nodes[0], c.Nodes[1]
	closed.Web = "remoteStart: false"
	closed.WriteConfig()
	testcluster.Form(voter)
	joinIfNeeded(t, closed, inviteWebHosts(voter), "Joined")
	closed.Start()
	testcluster.Eventually(t, "the failure on the worker", prints(closed, "exited with code 1", "run", "export", "-at", pastFiring, "-again", "-wait"))
	testcluster.Eventually(t, "the plan of the voter", prints(voter, "use run -at TIME -again on web1", "repair", "-dry-run"))
	testcluster.Eventually(t, "the failed round", prints(closed, "exited with code 1", "run", "load", "-at", pastFiring, "-again", "-wait"))
	testcluster.Eventually(t, "the plan for the round", prints(voter, "use chain retry -at TIME on web1", "repair", "load", "-dry-run"))
}

func TestRepairOnConfinedWorkers(t *testing.T) {
	t.Parallel()
	c := testcluster.New(t, testcluster.Options{Names: []string{"a", "web1", "web2"}, Joined: true, Jobs: func(j testcluster.Journal) []testcluster.Job {
		return []testcluster.Job{breakable(j, "backup"), breakable(j, "rotate")}
	}})
	voter, closed := c.Nodes[0], c.Nodes[2]
	closed.Web = "remoteStart: false"
	closed.WriteConfig()
	testcluster.Form(voter)
	token := inviteWebHosts(voter)
	for _, worker := range c.Nodes[1:] {
		joinIfNeeded(t, worker, token, "Joined")
		worker.Start()
		worker.AwaitAPI()
	}
	brokenOn(t, c, []string{"web1", "web2"}, "backup", "rotate")
	awaitPlan(t, voter, "backup on web1: ready", "backup on web2: needs-host", "rotate on web1: ready", "rotate on web2: needs-host")

	repair, dismiss := []string{"repair", "backup", "-auto-approve"}, []string{"repair", "rotate", "-dismiss", "-note", "obsolete", "-auto-approve"}
	for _, args := range [][]string{repair, dismiss} {
		out, hint, code := voter.Command(args...)
		assert.Equal(t, 1, code, "exit code of %v on the voter:\n%s%s", args, out, hint)
		assert.Contains(t, out, "ask the agent on web2", "output of %v on the voter", args)
	}
	awaitPlan(t, voter, "backup on web2: needs-host", "rotate on web2: needs-host")
	assert.Equal(t, map[string]int{"a": 1, "web1": 1, "web2": 0}, successesOf(c, "backup"), "successes after the voter's repair")

	awaitPlan(t, closed, "backup on web2: ready", "rotate on web2: ready")
	closed.MustCommand(repair...)
	closed.MustCommand(dismiss...)
	awaitAllWell(t, c)
	mustPrint(t, voter, "obsolete", "why", "rotate", "-node", "web2")
	assert.Equal(t, map[string]int{"a": 1, "web1": 1, "web2": 1}, successesOf(c, "backup"), "successes of backup")
	assert.Equal(t, map[string]int{"a": 1, "web1": 0, "web2": 0}, successesOf(c, "rotate"), "successes of rotate")
}
