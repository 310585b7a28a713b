package gossip

import (
	"context"
	"net"
	"os"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// A listener that can't be bound, or certificates that can't be read, are errors after
// which Start may be tried again.
func TestStartFailsAndRecovers(t *testing.T) {
	c := newTestCluster(t)
	a := c.node("a", rarely)
	c.node("b", rarely)
	if err := a.fix("127.0.0.1"); err != nil {
		t.Fatal(err)
	}
	blocker, err := net.Listen("tcp", a.address)
	if err != nil {
		t.Fatal(err)
	}
	key, err := os.ReadFile(a.config.KeyFile)
	if err != nil {
		t.Fatal(err)
	}
	writeFile(t, a.config.KeyFile, []byte("garbage"))
	a.prepare()
	require.NotNil(t, a.View(), "view before the start")
	assert.False(t, a.View().Quorate(), "the node should not have a quorum before its start")
	assert.False(t, a.running, "the node should not be running before its start")
	if err := a.Start(context.Background()); err == nil || !strings.Contains(err.Error(), "certificates") {
		t.Errorf("with a bad key: %v", err)
	}
	writeFile(t, a.config.KeyFile, key)
	if err := a.Start(context.Background()); err == nil || !strings.Contains(err.Error(), "address already in use") {
		t.Errorf("with the port in use: %v", err)
	}
	if v := a.Claim(context.Background(), []election.Firing{{Job: "job"}}); v[0].Outcome != election.Pending || v[0].Reason == "" {
		t.Errorf("a claim without a manager: %+v", v)
	}
	if err := a.Resign(context.Background()); err != nil {
		t.Error(err)
	}
	a.table.update(func(s *ownState) { s.Stopping = false })
	blocker.Close()
	if err := a.Start(context.Background()); err != nil {
		t.Fatal(err)
	}
	if err := a.Start(context.Background()); err != nil {
		t.Errorf("started twice: %v", err)
	}
	c.nodes["b"].start()
	c.settled(2, "a", "a", "b")
}

// Stopping at any moment leaves nothing behind; TestMain looks for goroutines.
func TestStopAnyTime(t *testing.T) {
	c := newTestCluster(t)
	a, b := c.node("a", often), c.node("b", often)
	a.prepare()
	if err := a.Stop(context.Background()); err != nil {
		t.Error(err)
	}
	b.start()
	for range 5 {
		a.start()
		ctx, cancel := context.WithCancel(context.Background())
		var wg sync.WaitGroup
		for range 3 {
			wg.Go(func() { a.Claim(ctx, []election.Firing{{Job: "job"}, {Job: "job"}}) })
		}
		wg.Go(func() { _ = a.MarkRebootRan(ctx, "job") })
		wg.Go(func() { a.Fleet() })
		cancel()
		// Whether the peers received the leave message depends on timing.
		_ = a.Stop(ctx)
		wg.Wait()
	}
}

func logged(l *testutil.Buffer, words ...string) bool {
	for line := range strings.Lines(l.String()) {
		all := true
		for _, w := range words {
			all = all && strings.Contains(line, w)
		}
		if all {
			return true
		}
	}
	return false
}

// Events that matter to an operator are logged at the right level.
func TestLog(t *testing.T) {
	c := newTestCluster(t)
	var out testutil.Buffer
	logger := hclog.New(&hclog.LoggerOptions{Output: &out, Level: hclog.Info})
	a, b := c.node("a", often), c.node("b", often)
	c.node("c", often)
	a.config.Peers = []string{"a" + testPort, "b" + testPort, "c" + testPort}
	a.logger = logger
	line := func(words ...string) {
		t.Helper()
		testutil.Await(t, "a log line with "+strings.Join(words, ", "), func() bool { return logged(&out, words...) })
	}
	c.startAll()
	line("[WARN]", "even number of nodes")
	line("[WARN]", "certificate expires soon")
	own, authority := a.CertificateExpiry()
	assert.Positive(t, time.Until(own.At), "remaining lifetime of the node's certificate")
	assert.LessOrEqual(t, time.Until(own.At), time.Hour, "remaining lifetime of the node's certificate")
	assert.Positive(t, time.Until(authority.At), "remaining lifetime of the CA")
	line("[INFO]", "this node itself", "peer=a:8443")
	line("[INFO]", "quorum reached")
	line("[INFO]", "this node leads now")
	line("[INFO]", "status=agreed", "peer=b:8443")
	c.settled(3, "a", "a", "b", "c")
	b.SetJobSet(JobSet{ID: "v1:other"})
	line("[WARN]", "status=drifted", "peer=b:8443")
	b.SetJobSet(JobSet{ID: "v1:same"})
	line("[INFO]", "status=agreed", "before=drifted")
	b.kill()
	line("[WARN]", "status=unreachable", "peer=b:8443")
	c.nodes["c"].kill()
	line("[WARN]", "quorum lost")
	line("[WARN]", "no longer leads")
	b.config.NodeName = "a"
	b.start()
	line("[ERROR]", "conflict", "uses the node name a")
	b.kill()
	line("[INFO]", "conflict resolved")
	if logged(&out, "memberlist:") || logged(&out, "yamux:") {
		t.Error("the libraries speak at info level")
	}
}

// A node that lists itself may turn out to be one of two.
func TestLogDegenerate(t *testing.T) {
	c := newTestCluster(t)
	var out testutil.Buffer
	a := c.node("a", often)
	c.node("b", often)
	a.config.Peers = []string{"a" + testPort, "b" + testPort}
	a.logger = hclog.New(&hclog.LoggerOptions{Output: &out})
	c.startAll()
	testutil.Await(t, "the warning about two nodes", func() bool { return logged(&out, "[WARN]", "the cluster has two nodes") })
}

// The fleet view lists each node once, and keeps and ages the summaries of a dead peer.
func TestFleet(t *testing.T) {
	c := newTestCluster(t)
	in := 3600.0
	for _, h := range []string{"a", "b", "c"} {
		c.node(h, often, func(c *Config) {
			c.Summaries = func() map[string]api.JobSummary {
				jobs := map[string]api.JobSummary{"on-" + h: {Running: true, Enabled: true, ScheduledIn: &in}}
				if h == "c" {
					jobs["cannot be sent\n"] = api.JobSummary{}
				}
				return jobs
			}
		})
	}
	a := c.nodes["a"]
	a.config.Peers = []string{"a" + testPort, "b" + testPort, "c" + testPort, "nowhere" + testPort}
	c.startAll()
	node := func(i int) FleetNode { return a.Fleet()[i] }
	testutil.Await(t, "the fleet is known", func() bool { f := a.Fleet(); return len(f) == 4 && f[1].Jobs != nil && f[2].Jobs != nil })
	self := node(0)
	assert.Equal(t, "a", self.NodeName, "name of this node")
	assert.True(t, self.Self, "the first entry should be marked as this node")
	assert.Empty(t, self.Host, "host of this node")
	assert.Equal(t, election.StatusSelf, self.Status, "status of this node")
	assert.True(t, self.Jobs["on-a"].Running, "this node's job should be running")
	assert.Equal(t, &in, self.Jobs["on-a"].ScheduledIn, "countdown of this node's job")

	peer := node(2)
	assert.Equal(t, "c", peer.NodeName, "name of the third node")
	assert.Equal(t, "c"+testPort, peer.Host, "host of c")
	assert.True(t, peer.Truncated, "the jobs of c should be truncated")
	assert.False(t, peer.Self, "c should not be marked as this node")

	unreached := node(3)
	assert.Empty(t, unreached.NodeName, "name of a peer that was never reached")
	assert.Nil(t, unreached.Jobs, "jobs of a peer that was never reached")
	assert.Zero(t, unreached.AsOf, "report time of a peer that was never reached")
	c.nodes["b"].kill()
	a.sees("b", election.StatusUnreachable)
	before := node(1)
	testutil.Await(t, "the countdown of a dead peer ages", func() bool {
		n := node(1)
		return n.Status == election.StatusUnreachable && n.AsOf.Equal(before.AsOf) && *n.Jobs["on-b"].ScheduledIn < *before.Jobs["on-b"].ScheduledIn
	})
	zero, past := aged(map[string]api.JobSummary{"x": {ScheduledIn: &in}}, 2*time.Hour), aged(nil, time.Hour)
	assert.Zero(t, *zero["x"].ScheduledIn, "countdown that has run out")
	assert.Nil(t, past, "result of ageing nil summaries")
	assert.Equal(t, 3600.0, in, "ageing should not change the original countdown")
}

// Summaries that take their time hold up neither agreement nor a hand-over.
func TestSlowSummaries(t *testing.T) {
	release := make(chan struct{})
	c := newTestCluster(t)
	for _, h := range []string{"a", "b", "c"} {
		c.node(h, often, func(c *Config) {
			c.Summaries = func() map[string]api.JobSummary {
				<-release
				return map[string]api.JobSummary{"job": {Enabled: true}}
			}
		})
	}
	c.startAll()
	c.settled(3, "a", "a", "b", "c")
	c.nodes["b"].SetJobSet(JobSet{ID: "v1:other"})
	c.nodes["a"].sees("b", election.StatusDrifted)
	close(release)
	testutil.Await(t, "the summaries arrive", func() bool { return c.nodes["a"].Fleet()[1].Jobs["job"].Enabled })
}
