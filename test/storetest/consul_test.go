package storetest

import (
	"errors"
	"fmt"
	"testing"

	"github.com/yacron2/yacron2/test/consuldouble"
	"github.com/yacron2/yacron2/test/realstore"
	"github.com/yacron2/yacron2/test/testcluster"
)

// onConsulDouble starts a fixture on the Consul test double, with the minimum session TTL of 10 s.
func onConsulDouble(tb testing.TB, jobs func(testcluster.Journal) []testcluster.Job) (*fixture, *consuldouble.Server) {
	tb.Helper()
	d, err := consuldouble.Start(consuldouble.Options{})
	if err != nil {
		tb.Fatal(err)
	}
	tb.Cleanup(d.Close)
	f := &fixture{links: map[string][]*realstore.Proxy{}}
	f.Cluster = testcluster.New(tb, testcluster.Options{Jobs: jobs, Store: func(name string) string {
		link := realstore.NewProxy(tb, d.URL())
		f.links[name] = []*realstore.Proxy{link}
		return "backend: consul\nconsul: {address: '" + link.URL() + "', sessionTTL: 10, lockDelay: 1}\n"
	}})
	return f, d
}

// consulKey is the key of the leader record.
const consulKey = "yacron2/leader"

// A stopped leader is replaced at once, and a killed one when its session expires. If Consul briefly
// loses its own leader, nothing changes. After a long outage, the old session is not reused.
func TestLeaderOnConsulDouble(t *testing.T) {
	t.Parallel()
	f, d := onConsulDouble(t, ticks)
	f.Start()
	leader := f.awaitLeader(t, f.Nodes...)
	f.awaitRuns(t, leaderJob, leader)

	first := d.Holder(consulKey)
	leader.Stop()
	next := f.awaitLeader(t, f.others(leader)...)
	f.awaitRuns(t, leaderJob, next)
	if now := d.Holder(consulKey); now == first || d.Lives(first) {
		t.Errorf("the session %s of the stopped leader still exists; %s holds the key", first, now)
	}
	leader.Start()
	f.awaitLeader(t, f.Nodes...)

	if testing.Short() { // the rest waits for sessions to expire
		f.check(t)
		return
	}

	second := d.Holder(consulKey)
	outage(t, d)
	if now := f.awaitLeader(t, f.Nodes...); now != next || d.Holder(consulKey) != second {
		t.Errorf("a renewal without Consul's leader moved the lead from %s to %s", next.NodeName, now.NodeName)
	}
	f.awaitRuns(t, leaderJob, next)

	d.SetLeader(false)
	testcluster.Eventually(t, "no leader without Consul", func() error {
		for _, n := range f.Nodes {
			if v, err := n.Cluster(); err != nil || v.IsLeader || v.Quorate {
				return fmt.Errorf("%s: leads %t, quorate %t, %v", n.NodeName, v.IsLeader, v.Quorate, err)
			}
		}
		return nil
	})
	f.awaitRuns(t, preferJob, f.Nodes...)
	d.SetLeader(true)
	next = f.awaitLeader(t, f.Nodes...)
	f.awaitRuns(t, leaderJob, next)
	if d.Lives(second) || d.Holder(consulKey) == second {
		t.Errorf("the session %s outlived the time for which it could not be renewed", second)
	}

	next.Kill()
	f.awaitRuns(t, leaderJob, f.awaitLeader(t, f.others(next)...))
	f.check(t)
}

// outage leaves Consul without a leader until it has rejected one renewal. The session then has half
// of its TTL left.
func outage(t *testing.T, d *consuldouble.Server) {
	t.Helper()
	d.SetLeader(false)
	defer d.SetLeader(true)
	renewals := func() int { return d.Requests()["PUT session"] }
	before := renewals()
	testcluster.Eventually(t, "a renewal is refused", func() error {
		if renewals() == before {
			return errors.New("no renewal was requested")
		}
		return nil
	})
}
