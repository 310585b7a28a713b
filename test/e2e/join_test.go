package e2e

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/test/lib/testcluster"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// joinJobs fire every second, and start late rather than not at all.
func joinJobs(j testcluster.Journal) []testcluster.Job {
	return []testcluster.Job{
		{Name: "leader", Command: j.Write(), More: catchUp},
		{Name: "prefer", Command: j.Write(), Policy: "PreferLeader", More: catchUp},
	}
}

func newJoined(t *testing.T, names ...string) *testcluster.Cluster {
	t.Helper()
	return testcluster.New(t, testcluster.Options{Names: names, Joined: true, Jobs: joinJobs})
}

// ranOnce waits until each firing of joinJobs from a time up to now has run exactly once.
func ranOnce(t *testing.T, c *testcluster.Cluster, from time.Time) {
	t.Helper()
	to := testcluster.NextSecond()
	for _, job := range []string{"leader", "prefer"} {
		testcluster.Eventually(t, "each firing of "+job+" runs once", func() error { return c.Entries().Of(job).Each(from, to, 1, nil) })
	}
}

// firstFiring waits until both joinJobs have run on a node, and returns a time from which they fire.
func firstFiring(t *testing.T, c *testcluster.Cluster, n *testcluster.Node) time.Time {
	t.Helper()
	from := testcluster.NextSecond()
	testcluster.Eventually(t, "the jobs run", testcluster.All(c.Journal.RanOn("leader", n.NodeName, from), c.Journal.RanOn("prefer", n.NodeName, from)))
	return testcluster.NextSecond()
}

// says is the condition that a command prints all texts.
func says(n *testcluster.Node, command string, texts ...string) func() error {
	return func() error {
		stdout, stderr, _ := n.Command(strings.Fields(command)...)
		for _, text := range texts {
			if !strings.Contains(stdout+stderr, text) {
				return testcluster.Expect(n.NodeName+": "+command, stdout+stderr, text)
			}
		}
		return nil
	}
}

func isRefused(t *testing.T, n *testcluster.Node, why string, args ...string) {
	t.Helper()
	if stdout, stderr, code := n.Command(args...); code != 1 || !strings.Contains(stderr, why) {
		t.Fatalf("%s: %s: exit code %d, want 1 and %q\n%s%s", n.NodeName, args[:min(2, len(args))], code, why, stdout, stderr)
	}
}

// A busy single agent grows into a cluster of three, and shrinks again, while each firing runs exactly once.
func TestJoinAndRemove(t *testing.T) {
	t.Parallel()
	cluster := newJoined(t, "m", "b", "c") // the first node is not the one that leads in the end
	m, b, c := cluster.Nodes[0], cluster.Nodes[1], cluster.Nodes[2]
	m.Start()
	first := awaitRun(t, cluster, "leader", time.Time{})
	from := first.Firing.Add(time.Second)
	m.Init()
	isRefused(t, m, "already a member", m.SetupArgs("init")...)

	b.WriteFile("jobs.yaml", "jobs: []")
	token := m.Invite(b)
	testcluster.Eventually(t, "the history keeps the first run", func() error { return contains("runs", m.MustGet("/jobs/leader/runs"), first.RunID) })
	if out := b.Join(token); strings.Count(out, "only on that node") != 2 {
		t.Errorf("join does not name the jobs that differ:\n%s", out)
	}
	b.Join(token) // as after an interruption
	b.Start()
	c.Join(m.Invite(c))
	c.Start()
	testcluster.Eventually(t, "the new nodes wait", testcluster.All(
		says(m, "members", "gets no vote until it has the jobs", "missing on that node", "waits without a vote until a third"),
		says(b, "members", "this node gets no vote until it has the jobs", "only on that node"),
		says(c, "why prefer", "has no vote")))
	testcluster.Eventually(t, "they have the records of the voter", testcluster.All(says(b, "actions", "invite"), says(c, "actions", "invite")))

	b.WriteJobs(joinJobs(cluster.Journal)...)
	testcluster.Eventually(t, "three nodes vote", testcluster.Vote(m, b, c))
	firstFiring(t, cluster, b)
	if log := m.Log() + b.Log(); strings.Contains(log, token) || strings.Contains(log, "conflict") {
		t.Error("a log has the token, or a conflict")
	}

	written, err := filepath.Glob(filepath.Join(c.ConfigDir(), "cluster?*.yaml")) // by join; the plain name was taken
	testutil.Must(t, err)
	aside := filepath.Join(t.TempDir(), "aside")
	testutil.Must(t, os.Rename(written[0], aside))
	isRefused(t, c, "restore cluster.yaml", "reload")
	testutil.Must(t, os.Rename(aside, written[0]))
	c.MustCommand("reload")

	isRefused(t, b, "-force", "cluster", "remove", "b")
	b.MustCommand("cluster", "remove", "-force", "b")
	voter, waiter := c, m
	testcluster.Eventually(t, "one node votes", func() error {
		voter, waiter = waiter, voter // the one that leads during the change keeps its vote
		return testcluster.All(testcluster.Vote(voter), says(waiter, "members", "waits without a vote until a third"))()
	})
	b.Stop()
	b.Start()
	testcluster.Eventually(t, "the removed node says why it is idle", says(b, "why prefer", "was removed"))
	isRefused(t, voter, "only node with a vote", "cluster", "remove", "-force", voter.NodeName)

	b.Join(voter.Invite(b)) // while its agent runs
	testcluster.Eventually(t, "three nodes vote again", testcluster.Vote(m, b, c))
	ranOnce(t, cluster, from)
	testcluster.Eventually(t, "the changes are recorded", says(c, "actions", "invite", "join", "remove"))
}

// A node without a vote shares its runs, and the voter does not take it for a removed node whose runs are lost.
func TestNodeWithoutVoteSharesRuns(t *testing.T) {
	t.Parallel()
	cluster := newJoined(t, "a", "b")
	a, b := cluster.Nodes[0], cluster.Nodes[1]
	a.Init()
	a.Start()
	done := filepath.Join(t.TempDir(), "done")
	b.WriteJobs(testcluster.Job{Name: "own", Command: "until test -e " + done + "; do sleep 0.1; done", Policy: "EveryNode", More: "concurrencyPolicy: Forbid"},
		testcluster.Job{Name: "unshared", Command: "true"})
	b.Join(a.Invite(b))
	b.Start()
	t.Cleanup(func() { _ = os.WriteFile(done, nil, 0o600); b.Stop() })
	testcluster.Eventually(t, "the voter has its skipped firings", func() error {
		audit, err := a.Client.Audit(t.Context(), "", time.Now().Add(-time.Hour), time.Now())
		// Twelve seconds include a check for the runs of removed nodes.
		// The run is not counted if it began in the second in which the agent started.
		skipped := slices.ContainsFunc(audit.Jobs, func(j api.JobAudit) bool {
			return j.Name == "own" && j.Due > 12 && (j.Ran+j.Unknown > 0 || j.Skipped["running"] == j.Due)
		})
		if err != nil || !skipped {
			return fmt.Errorf("%+v, %w", audit, err)
		}
		for _, j := range audit.Jobs {
			assert.NotEqual(t, "unshared", j.Name, "job in the audit")
			assert.Zero(t, j.Unknown, "firings with an unknown result in %+v", j)
			assert.Zero(t, j.Unaccounted, "unaccounted firings in %+v", j)
		}
		return nil
	})
	a.WriteJobs(testcluster.Job{Name: "own", Schedule: manualOnly, Command: "true"})
	testcluster.Eventually(t, "the voter sees the run", func() error {
		job, err := a.Client.AllNodes().Job(t.Context(), "own")
		if err != nil || len(job.RunningOn) != 1 || job.RunningOn[0].Unreachable {
			return fmt.Errorf("%+v, %w", job.RunningOn, err)
		}
		differing := []string{api.PeerSyncing, api.PeerDrifted}
		fleet, err := a.Client.Fleet(t.Context())
		if err != nil || len(fleet.Nodes) != 2 || !fleet.Nodes[1].Jobs["own"].Running || !slices.Contains(differing, fleet.Nodes[1].Status) {
			return fmt.Errorf("%+v, %w", fleet, err)
		}
		return nil
	})
}

// A node loses its disk and is replaced, and another one moves.
func TestJoinReplaceAndMove(t *testing.T) {
	testutil.Long(t, "it restarts several agents")
	t.Parallel()
	cluster := newJoined(t, "a", "b", "c")
	a, b, c := cluster.Nodes[0], cluster.Nodes[1], cluster.Nodes[2]
	testcluster.Form(a, b, c)
	from := firstFiring(t, cluster, a)

	c.Stop()
	stolen, err := os.ReadFile(filepath.Join(c.DataDir, "cluster.json"))
	if err != nil {
		t.Fatal(err)
	}
	isRefused(t, a, "no majority", "cluster", "remove", "-force", "b")
	if err := os.RemoveAll(c.DataDir); err != nil {
		t.Fatal(err)
	}
	c.Start()
	testcluster.Eventually(t, "the emptied node asks for a token", says(c, "members", "cluster invite -replace c"))
	isRefused(t, a, "-replace", "cluster", "invite", "c")
	c.Join(a.Invite(c, "-replace"))
	testcluster.Eventually(t, "the new node votes", testcluster.Vote(a, b, c))

	// With one node down, the moving one is needed for a majority.
	c.Stop()
	file := filepath.Join(cluster.Dir, "b", "config", "cluster-2.yaml")
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	before := b.Listen
	b.Listen = "127.0.0.1:" + strconv.Itoa(testcluster.FreePorts(t, 1)[0])
	b.WriteFile("cluster-2.yaml", strings.ReplaceAll(string(text), before, b.Listen))
	testcluster.Eventually(t, "the new address is in use", a.SeesPeer(b, "agreed"))
	c.Start()
	testcluster.Eventually(t, "the node that was down learns it", testcluster.All(c.SeesPeer(b, "agreed"), testcluster.Vote(a, b, c)))
	to := testcluster.NextSecond()
	testcluster.Eventually(t, "each firing runs once", func() error { return cluster.Entries().Of("leader").Each(from, to, 1, nil) })

	c.Join(a.Invite(c, "-replace")) // while it runs
	testcluster.Eventually(t, "it votes with a new key", testcluster.Vote(a, b, c))
	c.Stop()
	c.Join(a.Invite(c, "-replace")) // it has not heard that its key was revoked
	if err := os.WriteFile(filepath.Join(c.DataDir, "cluster.json"), stolen, 0o600); err != nil {
		t.Fatal(err)
	}
	c.Start()
	testcluster.Eventually(t, "the old key is told that it was removed", says(c, "members", "was removed"))
}

func TestJoinRecover(t *testing.T) {
	testutil.Long(t, "it restarts several agents")
	t.Parallel()
	cluster := newJoined(t, "a", "b", "c")
	a, b, c := cluster.Nodes[0], cluster.Nodes[1], cluster.Nodes[2]
	testcluster.Form(a, b, c)
	firstFiring(t, cluster, a)
	isRefused(t, c, "nothing to recover", "cluster", "recover", "-yes")
	a.Kill()
	b.Kill()
	isRefused(t, c, "not confirmed", "cluster", "recover")
	c.MustCommand("cluster", "recover", "-yes")
	testcluster.Eventually(t, "the survivor continues", testcluster.Vote(c))
	firstFiring(t, cluster, c)

	a.Start()
	testcluster.Eventually(t, "a lost node is refused", says(a, "members", "was removed"))
	if twice := cluster.Entries().Of("leader").Duplicates(); len(twice) > 0 {
		t.Errorf("ran twice: %v", twice)
	}
}
