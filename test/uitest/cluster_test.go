package uitest

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/test/lib/browser"
	"github.com/yacron2/yacron2/test/lib/testcluster"
)

// refused matches the errors that a page may report while its agent is down.
const refused = `net::ERR_|status 503|status of 503|Failed to load resource`

// An open page shows the next leader without a reload.
func TestLeaderKilled(t *testing.T) {
	t.Parallel()
	c := three(t, testcluster.Job{Name: "job", Schedule: never, Command: "true", Policy: "Leader"})
	a, b, third := c.Nodes[0], c.Nodes[1], c.Nodes[2]
	p := openAt(t, b, "/#nodes", browser.Options{})
	p.SeeText(summary, "yacron-b", "leader: yacron-a")
	for _, n := range c.Nodes {
		p.See(member(n.NodeName))
	}
	seeInOrder(p, browser.TestID("peer-table")+" td:first-child a", "yacron-b", "yacron-a", "yacron-c")
	p.Gone(banner("quorum"))

	a.Kill()
	testcluster.Eventually(t, "the next leader", c.Agrees("yacron-b"))
	p.SeeText(panel, "yacron-b", "unreachable")
	p.Await("no other leader is shown", `!text(`+browser.Quote(summary)+`).includes('leader: yacron-a')`)
	p.Gone(banner("quorum"))
	p.Gone(banner("stale"))

	third.Kill()
	p.See(banner("quorum"))
	p.SeeText(banner("quorum"), "quorum")
	p.Press("1")
	p.SeeText(headline, "attention")
	p.Press("2")

	a.Start()
	p.Gone(banner("quorum"))
	p.SeeText(summary, "leader: yacron-a")
}

// Problems of the viewed node are shown until they are fixed.
func TestOwnProblems(t *testing.T) {
	t.Parallel()
	c := three(t, testcluster.Job{Name: "job", Schedule: never, Command: "true", Policy: "Leader"})
	n := c.Nodes[1]
	p := openAt(t, n, "/#nodes", browser.Options{})
	p.SeeText(summary, "leader: yacron-a")
	key, err := os.ReadFile(n.KeyFile())
	if err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(n.KeyFile(), []byte("half a key"), 0o600); err != nil {
		t.Fatal(err)
	}
	p.SeeText(panel, "On this node: the certificate files are invalid")
	if err := os.WriteFile(n.KeyFile(), key, 0o600); err != nil {
		t.Fatal(err)
	}
	p.Await("it is over", `!text(`+browser.Quote(panel)+`).includes("files are invalid")`)
}

// When its own agent is killed, the page marks its data as stale, and it recovers automatically.
func TestOwnAgentKilled(t *testing.T) {
	t.Parallel()
	n := alone(t, testcluster.Job{Name: "job", Schedule: never, Command: "true"})
	p := open(t, n, browser.Options{})
	p.Gone(banner("stale"))
	p.Expect(refused)
	n.Kill()
	p.See(banner("stale"))
	p.See(row("job")) // the last known data stays
	n.Start()
	p.Gone(banner("stale"))
	press(p, "job", "run-button")
	p.SeeText(row("job"), "done")
}

// A duplicate node name is shown prominently.
func TestConflict(t *testing.T) {
	t.Parallel()
	c := three(t, testcluster.Job{Name: "job", Schedule: never, Command: "true", Policy: "Leader"})
	b, third := c.Nodes[1], c.Nodes[2]
	p := openAt(t, b, "/#nodes", browser.Options{})
	p.Gone(banner("conflict"))

	third.Kill()
	third.NodeName = "yacron-a"
	third.WriteConfig()
	third.Start()
	p.See(banner("conflict"))
	p.SeeText(banner("conflict"), "yacron-a", "paused")
	p.SeeText(panel, "standing down")
	p.Await("no node is drawn as leader", "all("+browser.Quote(panel+" .leads")+").length === 0 && !text("+browser.Quote(summary)+").includes('leader')")

	third.Kill()
	third.NodeName = "yacron-c"
	third.WriteConfig()
	third.Start()
	p.Gone(banner("conflict"))
	p.SeeText(summary, "leader: yacron-a")
}

// Under spread the page of a job shows its owner, and the list shows where it ran.
func TestSpreadOwners(t *testing.T) {
	t.Parallel()
	var jobs []testcluster.Job
	for _, name := range []string{"alpha", "beta", "gamma", "delta", "epsilon", "zeta"} {
		jobs = append(jobs, testcluster.Job{Name: name, Schedule: never, Command: "true", Policy: "Leader"})
	}
	jobs = append(jobs, testcluster.Job{Name: "everywhere", Schedule: never, Command: "true", Policy: "EveryNode"})
	c := start(t, testcluster.Options{Interval: 1, Distribution: "spread"}, jobs...)
	n := c.Nodes[0]
	testcluster.Eventually(t, "agreement", testcluster.All(c.Nodes[0].Sees(3, 3, ""), c.Nodes[1].Sees(3, 3, ""), c.Nodes[2].Sees(3, 3, "")))
	p := open(t, n, browser.Options{})
	owners := map[string]bool{}
	for _, job := range jobs[:6] {
		j, err := n.Job(job.Name)
		if err != nil {
			t.Fatal(err)
		}
		if j.ClusterOwner == nil {
			t.Fatalf("%s has no owner", job.Name)
		}
		p.Click(row(job.Name))
		p.SeeText(jobPage, string(*j.ClusterOwner))
		p.Click(browser.TestID("view-jobs"))
		owners[string(*j.ClusterOwner)] = true
	}
	if len(owners) < 2 {
		t.Errorf("six jobs have the owners %v", owners)
	}
	for i, ranOn := range []string{"yacron-a", "yacron-a, yacron-b", "every node"} {
		if _, err := c.Nodes[i].Client.StartRun(t.Context(), "everywhere"); err != nil {
			t.Fatal(err)
		}
		p.SeeText(row("everywhere"), ranOn)
	}
	p.Press("2")
	p.SeeText(panel, "spread", "owns", "Owns")
}

// Each job is listed once, with its newest run on any node.
func TestOneList(t *testing.T) {
	t.Parallel()
	g := newGate(t)
	c := three(t,
		testcluster.Job{Name: "there", Schedule: never, Command: "echo no space left on device >&2; echo sorry >&2; exit 3", Policy: "Leader"},
		testcluster.Job{Name: "busy", Schedule: never, Command: "echo at work; " + g.wait(), Policy: "Leader", More: "captureStdout: true\nconcurrencyPolicy: Forbid"},
		testcluster.Job{Name: "idle", Schedule: never, Command: "true", Policy: "Leader"})
	a, b := c.Nodes[0], c.Nodes[1]
	p := open(t, a, browser.Options{})
	p.SeeText(headline, "All is well")
	command(t, b, "run", "-node", b.NodeName, "there")
	command(t, b, "run", "-node", b.NodeName, "busy")
	p.SeeText(row("there"), "Failed at", "no space left on device", "yacron-b")
	p.SeeText(row("busy"), "Running since", "yacron-b")
	p.SeeText(headline, "1 job needs attention")
	p.Await("the worst is the first", "one("+browser.Quote(anyRow)+").dataset.job === 'there'")
	p.Type(filterBox, "sorry")
	p.SeeText("output-search", "there", "sorry", "yacron-b")
	p.Type(filterBox, " ")
	p.Choose(browser.TestID("node-select"), "yacron-b")
	p.Gone(row("idle"))
	p.Choose(browser.TestID("node-select"), "yacron-c")
	p.Gone(row("there"))
	p.Choose(browser.TestID("node-select"), "")

	// Remote output can be read here, and a second instance does not start without a warning.
	p.Click(row("busy"))
	p.SeeText(logView, "at work")
	p.Click(button(jobPage, "run-button"))
	double := browser.TestID("double-dialog")
	p.SeeText(double, "running on yacron-b", "concurrencyPolicy: Forbid")
	p.ClickButton(double, "Close")
	p.Gone(double)
	busy, err := a.Job("busy")
	require.NoError(t, err)
	assert.False(t, busy.Running, "a second copy should not be running")
	assert.Nil(t, busy.LastRun, "a second copy should not have run")
	confirm(p, "cancel-button")
	p.SeeText(jobPage, "Cancelled at")
	g.open(t)

	// Each run of another node has its own URL.
	p.Visit(a.API() + "/#job/there")
	p.SeeText(logView, "no space left")
	p.Click(browser.TestID("run-list") + " a")
	p.Await("the address names the run", "location.hash.startsWith('#job/there/run/')")
	p.SeeText(logView, "no space left", "End of the output of this run.")
	p.Visit(c.Nodes[2].API() + "/" + browser.Eval[string](p, "location.hash"))
	p.SeeText(logView, "no space left")
	p.SeeText(jobPage, "Failed at", "yacron-b", "exited with code 3", "command line")

	// The end of a failed run's output is still there when its node is gone.
	p.Expect(refused)
	b.Kill()
	p.Reload()
	p.SeeText(logView, "sorry", "End of the output of this run.")
}

// A node with a different job set is shown with its differences.
func TestDifferences(t *testing.T) {
	t.Parallel()
	c := three(t, testcluster.Job{Name: "backup", Schedule: never, Command: "true", Policy: "Leader"})
	p := open(t, c.Nodes[0], browser.Options{})
	c.Nodes[1].WriteJobs(testcluster.Job{Name: "backup", Schedule: never, Command: "false", Policy: "Leader"})
	c.Nodes[1].Reload()
	p.SeeText(browser.TestID("node-row"), "yacron-b", "differ")
	p.SeeText(headline, "The cluster needs attention")
	p.Click(browser.TestID("node-row"))
	p.SeeText(browser.TestID("differences"), "backup has a different command on yacron-b.")
}

// An unreachable store stops Leader jobs, and the page shows the reason.
func TestStoreUnreachable(t *testing.T) {
	t.Parallel()
	browser.Require(t)
	c := testcluster.New(t, testcluster.Options{
		Names: []string{"solo"},
		Jobs: func(testcluster.Journal) []testcluster.Job {
			return []testcluster.Job{{Name: "job", Schedule: never, Command: "true", Policy: "Leader"}}
		},
	})
	n := c.Nodes[0]
	closedPort := testcluster.FreePorts(t, 1)[0]
	n.WriteFile("store.yaml", fmt.Sprintf("cluster:\n  backend: etcd\n  nodeName: solo\n  etcd:\n    endpoints: [\"http://127.0.0.1:%d\"]\n", closedPort))
	c.Start()
	p := openAt(t, n, "/#nodes", browser.Options{})
	p.See(banner("store"))
	p.SeeText(banner("store"), "store")
	p.SeeText(panel, "solo", "etcd", "no quorum (store unreachable)")
}

// The list of firings on a follower names the node that has skipped a firing.
func TestWhyOnFollower(t *testing.T) {
	t.Parallel()
	g := newGate(t)
	c := three(t, testcluster.Job{Name: "slow", Command: g.wait(), Policy: "Leader", More: "concurrencyPolicy: Forbid"})
	p := openAt(t, c.Nodes[1], "/#job/slow/why", browser.Options{})
	p.SeeText(firingList, "Skipped", "Running", "yacron-a")
	g.open(t)
}

// The list shows the result of a firing, not that this node left the firing to the leader.
func TestWhyShowsTheResultOnAnotherNode(t *testing.T) {
	t.Parallel()
	c := three(t, testcluster.Job{Name: "backup", Schedule: "*/3 * * * * * *", Command: "echo no space >&2; exit 3", Policy: "Leader"})
	p := openAt(t, c.Nodes[1], "/#job/backup/why", browser.Options{})
	p.SeeText(firingList, "Failed", "yacron-a", "exited with code 3")
	if text := p.Text(firingList); strings.Contains(text, "not-leader") {
		t.Errorf("the table lists this node's decision: %s", text)
	}
	p.SeeText(jobPage+" .lead", "Failed")
	examineEverywhere(t, p, "why-follower")
	p.Click(firingList + " tr:has(.is-failed) a")
	p.SeeText(logView, "no space")
}
