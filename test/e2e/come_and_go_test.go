package e2e

import (
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/test/lib/testcluster"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// newWebCluster starts the only voter, which has the first name.
func newWebCluster(t *testing.T, names ...string) *testcluster.Cluster {
	c := testcluster.New(t, testcluster.Options{Names: names, Joined: true, Jobs: func(j testcluster.Journal) []testcluster.Job {
		return []testcluster.Job{
			namedJob(j, "web"),
			{Name: "every", Command: j.Write(), Policy: "EveryNode"},
			{Name: "own", Command: j.Write(), Policy: "Local"},
			{Name: "slow", Schedule: "manual", Command: "until test -e " + string(j) + ".end; do sleep 0.1; done", More: "nodes: [web]"},
		}
	}})
	testcluster.Form(c.Nodes[0])
	return c
}

func inviteWebHosts(voter *testcluster.Node, options ...string) string {
	return voter.MustCommand(append([]string{"cluster", "invite", "-confined", "-reusable", "-tags", "web", "web*"}, options...)...)
}

func joinIfNeeded(t *testing.T, n *testcluster.Node, token, want string) {
	t.Helper()
	got := n.MustCommand("cluster", "join", "-config-dir", n.ConfigDir(), "-name", n.NodeName, "-if-needed", token)
	if !strings.Contains(got, want) {
		t.Fatalf("join has printed %q, want %q", got, want)
	}
}

// awaitOnlyOwnJobs waits until the three newest runs of a node are all of its own job.
func awaitOnlyOwnJobs(t *testing.T, c *testcluster.Cluster, n *testcluster.Node) {
	t.Helper()
	from := time.Now()
	testcluster.Eventually(t, n.NodeName+" runs only its own job", func() error {
		runs := c.Entries().On(n.NodeName).Between(from, time.Now())
		return testcluster.Expect("own runs", len(runs[max(len(runs)-3, 0):].Of("own")), 3)
	})
}

func awaitAnswer(t *testing.T, n *testcluster.Node, path, want string) {
	t.Helper()
	testcluster.Eventually(t, path+" has "+want, func() error {
		body, err := n.Get(path)
		if err == nil && !strings.Contains(body, want) {
			return fmt.Errorf("it is %s", body)
		}
		return err
	})
}

func TestConfinedWorkerComesAndGoes(t *testing.T) {
	t.Parallel()
	c := newWebCluster(t, "a", "web1")
	a, web := c.Nodes[0], c.Nodes[1]
	token := inviteWebHosts(a, "-remove-after", "15s")
	web.Start()
	web.AwaitAPI() // An agent refuses to start if it reads the files of a join that is only half done.
	joinIfNeeded(t, web, token, "is a confined worker")
	joinIfNeeded(t, web, token, "Nothing was changed")
	awaitRunOn(t, c, "named", web)

	a.MustCommand("cluster", "remove", "web1")
	awaitOnlyOwnJobs(t, c, web)
	joinIfNeeded(t, web, token, "Joined")
	awaitRunOn(t, c, "named", web)
	awaitRunOn(t, c, "every", web)

	web.Stop()
	awaitAnswer(t, a, "/actions", `"action":"expire"`)
	joinIfNeeded(t, web, token, "Joined")
	web.Start()
	awaitRunOn(t, c, "named", web)
	mustNotRunTwice(t, c, "named")
}

func TestTagsMoveAJobAndLeaveWaitsForRuns(t *testing.T) {
	t.Parallel()
	c := newWebCluster(t, "a", "trusted", "web1")
	a, trusted, web := c.Nodes[0], c.Nodes[1], c.Nodes[2]
	addWorker(a, trusted)
	trusted.AwaitAPI()
	a.MustCommand("cluster", "tag", "trusted", "web")
	awaitRunOn(t, c, "named", trusted)
	joinIfNeeded(t, web, a.Invite(web, "-confined"), "Joined")
	web.Start()
	awaitRunOn(t, c, "every", web)
	a.MustCommand("cluster", "tag", "web1", "web")

	trusted.WriteFile("broken.yaml", "jobs: [")
	trusted.MustCommand("cluster", "leave")
	awaitOnlyOwnJobs(t, c, trusted)
	awaitRunOn(t, c, "named", web)

	web.MustCommand("run", "slow", "-node", web.NodeName)
	left := make(chan string, 1)
	go func() {
		stdout, stderr, _ := web.Command("cluster", "leave")
		left <- stdout + stderr
	}()
	awaitOnlyOwnJobs(t, c, web)
	awaitAnswer(t, a, "/cluster", `"name":"web1"`)
	testutil.Must(t, os.WriteFile(string(c.Journal)+".end", nil, 0o600))
	require.Contains(t, <-left, "has left", "output of cluster leave")
	awaitAnswer(t, a, "/runs?job=slow", `"outcome":"success"`)
	mustNotRunTwice(t, c, "named")
}

// The survivor had no vote, so the confined worker does not know it.
func TestConfinedWorkerFindsTheSurvivor(t *testing.T) {
	t.Parallel()
	c := newWebCluster(t, "a", "b", "web1")
	a, b, web := c.Nodes[0], c.Nodes[1], c.Nodes[2]
	addWorker(a, b)
	joinIfNeeded(t, web, inviteWebHosts(a), "Joined")
	web.Start()
	awaitRunOn(t, c, "named", web)
	awaitAnswer(t, b, "/cluster", `"name":"web1"`)

	a.Kill()
	isRefused(t, web, "confined worker", "cluster", "recover", "-yes")
	b.MustCommand("cluster", "recover", "-yes")
	joinIfNeeded(t, web, inviteWebHosts(b), "still a member")
	awaitRunOn(t, c, "named", web)
}
