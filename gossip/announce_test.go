package gossip

import (
	"fmt"
	"math"
	"slices"
	"testing"
	"time"

	"github.com/yacron2/yacron2/test/lib/testutil"
)

// Only joins may be announced late: everything else can move a job to another node.
func TestJoinedSince(t *testing.T) {
	state := func() wireState {
		return wireState{
			JobSetID: "v1:a", ClusterSize: 7, MutualAgreeing: []string{"b"}, QuorateVouched: []string{"b"},
			Members: []wireMember{{NodeName: "a", InstanceID: "1"}, {NodeName: "b", InstanceID: "2"}},
		}
	}
	c := wireMember{NodeName: "c", InstanceID: "3"}
	for name, change := range map[string]func(*wireState){
		"":                     func(s *wireState) { s.MutualAgreeing = []string{"b", "c"} },
		"quorum":               func(s *wireState) { s.MutualAgreeing = []string{"b", "c", "d"} },
		"member gone":          func(s *wireState) { s.Members = slices.Delete(s.Members, 1, 2) },
		"member stops":         func(s *wireState) { s.Members[1].Stopping = true },
		"no longer agreeing":   func(s *wireState) { s.MutualAgreeing = nil },
		"no longer vouched":    func(s *wireState) { s.QuorateVouched = nil },
		"other jobs":           func(s *wireState) { s.JobSetID = "v1:b" },
		"this node stops":      func(s *wireState) { s.Stopping = true },
		"a one-shot has begun": func(s *wireState) { s.RanRebootJobs = []string{"once"} },
	} {
		now := state()
		now.Version, now.Members = 9, append(now.Members, c)
		change(&now)
		if joined, only := joinedSince(state(), now); only != (name == "") || !slices.Contains(joined, c) {
			t.Errorf("%q: joined %v, only %v", name, joined, only)
		}
	}
}

// Delayed announcements arrive without a scheduled round.
func TestJoinReachesAllOfALargeCluster(t *testing.T) {
	c := newTestCluster(t)
	hosts := make([]string, pacePeers+3)
	for i := range hosts {
		hosts[i] = fmt.Sprintf("n%02d", i)
		c.node(hosts[i], func(cfg *Config) { cfg.Interval = time.Hour })
	}
	for _, step := range []struct{ start, up []string }{{hosts[1:], hosts[1:]}, {hosts[:1], hosts}} {
		c.startAll(step.start...)
		testutil.Await(t, "all nodes know that all vouch for all", func() bool {
			for _, h := range step.up {
				vouches := 0
				for _, p := range c.nodes[h].View().Peers() {
					vouches += len(p.QuorateVouched)
				}
				if others := len(step.up) - 1; vouches != others*others {
					return false
				}
			}
			return true
		})
	}
}

// Any member can announce a version in the name of another. That must not hide the real announcements.
func TestWrongAnnouncementIsForgotten(t *testing.T) {
	c := newTestCluster(t)
	a, b := c.node("a", rarely), c.node("b", rarely)
	c.startAll()
	c.settled(2, "a", "a", "b")
	a.awaitFirstRound()
	before := time.Now()
	delegate{a.Manager}.NotifyMsg(appendAnnouncement(nil, b.InstanceID(), math.MaxUint64))
	testutil.Await(t, "an exchange", func() bool { return a.row("b").LastSeen.After(before) })
	for _, id := range []string{"v1:second", "v1:third"} { // a pending exchange may fetch the first
		b.SetJobSet(JobSet{ID: id})
		testutil.Await(t, "the new job set", func() bool { return a.row("b").JobSetID == id })
	}
}
