package agent

import (
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// An agent shows the clocks of its peers: in the API, as a series, as an event when one
// gets too far off and when it is back, and in its log.
func TestClocksOfPeers(t *testing.T) {
	t.Parallel()
	var ahead atomic.Int64
	agents := startCluster(t, 3, someJobs, "", func(i int, o *Options) {
		if i == 1 {
			o.now = func() time.Time { return time.Now().Add(time.Duration(ahead.Load())) }
		}
	})
	awaitLeader(t, agents)
	a := agents[0]
	peer := func(node string) api.Peer {
		t.Helper()
		cluster, err := a.client.Cluster(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		for _, p := range cluster.Peers {
			if string(p.NodeName) == node {
				return p
			}
		}
		t.Fatalf("no peer %s in %+v", node, cluster.Peers)
		return api.Peer{}
	}
	// What a busy machine measures is less exact, and says so.
	about := func(c *api.Clock, seconds float64) bool {
		return c != nil && c.Ahead-seconds <= c.Within && seconds-c.Ahead <= c.Within
	}
	near := func(node string, seconds float64) bool {
		c := peer(node).Clock
		return about(c, seconds) && c.Within < 1
	}
	logged := func(text string) bool {
		for line := range strings.Lines(a.log.String()) {
			if strings.Contains(line, text) && strings.Contains(line, "peer="+peer("node-b").Host) {
				return true
			}
		}
		return false
	}
	testutil.Await(t, "the clocks are known", func() bool { return near("node-b", 0) && near("node-c", 0) })
	host := peer("node-b").Host
	series := `yacron2_cluster_peer_clock_skew_seconds{host="` + host + `"}`

	f := a.follow(api.EventFilter{Kinds: []string{api.EventMember}})
	// The peer also hands over while its clock is wrong, which gives events of its own.
	until := func(excessive bool) *api.Member {
		for {
			if m := a.await(f, api.EventMember).Member; m.Clock != nil && m.Clock.Excessive == excessive {
				return m
			}
		}
	}
	ahead.Store(int64(time.Minute))
	skewed := until(true)
	assert.Equal(t, host, skewed.Host, "host of the peer")
	assert.Equal(t, api.PeerAgreed, skewed.Status, "status of the peer")
	assert.True(t, about(skewed.Clock, 60), "the peer's clock should be about 60 seconds ahead: %+v", skewed.Clock)
	testutil.Await(t, "the clock is known as exactly as before", func() bool { return near("node-b", 60) })
	if !peer("node-b").Clock.Excessive || peer("node-c").Clock.Excessive {
		t.Errorf("clocks: %+v, %+v", peer("node-b").Clock, peer("node-c").Clock)
	}
	if skew := a.scrape().number(t, series); skew < 59 || skew > 61 {
		t.Errorf("%s is %v", series, skew)
	}
	testutil.Await(t, "the warning", func() bool { return logged("Leader jobs need clocks within 2s") })

	ahead.Store(-int64(time.Second))
	if m := until(false); m.Host != host || m.Clock.Ahead > 0 {
		t.Errorf("event: %+v, clock %+v", m, m.Clock)
	}
	testutil.Await(t, "the recovery", func() bool { return logged("within the limit again") })

	// An unmeasured offset is not shown.
	if err := agents[1].Stop(t.Context()); err != nil {
		t.Fatal(err)
	}
	testutil.Await(t, "the peer is gone", func() bool { return peer("node-b").Status == api.PeerUnreachable })
	if c := peer("node-b").Clock; c != nil {
		t.Errorf("the clock of a stopped agent: %+v", c)
	}
	a.scrape().expect(t, map[string]string{series: "absent"})
}

// The others ignore the writes of a node whose clock is wrong. It must not stay their leader.
func TestLeaderWithAWrongClockHandsOver(t *testing.T) {
	t.Parallel()
	for _, off := range []time.Duration{time.Minute, -time.Minute} {
		var ahead atomic.Int64
		agents := startCluster(t, 3, someJobs, "", func(i int, o *Options) {
			if i == 0 {
				o.now = func() time.Time { return time.Now().Add(time.Duration(ahead.Load())) }
			}
		})
		testutil.Await(t, "node-a leads", func() bool { return awaitLeader(t, agents) == "node-a" })
		ahead.Store(int64(off))
		testutil.Await(t, "node-b leads", func() bool { return awaitLeader(t, agents) == "node-b" })
		ahead.Store(0)
		testutil.Await(t, "node-a leads again", func() bool { return awaitLeader(t, agents) == "node-a" })
	}
}
