package leasetest

import (
	"testing"
	"time"
)

// RunFaults breaks the store under a running cluster. Each Setup from own must have a separate store, because the
// tests kill and pause it. With a Setup from shared, the tests only remove the record.
func RunFaults(t *testing.T, own, shared New) {
	t.Helper()
	own.runParallel(t, []test{
		{"StoreKilled", testKilled},
		{"StorePaused", testPaused},
	})
	shared.runParallel(t, []test{
		{"RecordDeleted", func(t *testing.T, s *Setup) { testRemovals(t, s, s.Delete) }},
		{"SessionRevoked", testSessionRevoked},
	})
}

// RunOutages injects each of Setup.Outages, in parallel.
// Each Setup must have a store of its own.
func RunOutages(t *testing.T, n New) {
	t.Helper()
	for i := range n(t).Outages {
		n.runParallel(t, []test{{"StoreRefuses", func(t *testing.T, s *Setup) { testOutages(t, s, s.Outages[i:i+1]) }}})
	}
}

// During an outage longer than the lease, no node leads or skips a PreferLeader job. One node leads
// afterwards.
func testKilled(t *testing.T, s *Setup) {
	o := Outage{Begin: s.Kill, End: s.Start}
	testOutages(t, s, repeated(o))
}

// A frozen store, whose requests hang, has the same effect as any other outage.
func testPaused(t *testing.T, s *Setup) {
	testOutages(t, s, repeated(Outage{Begin: s.Pause, End: s.Resume}))
}

// repeated returns the outage twice, to show that nodes recover completely from the first.
func repeated(o Outage) []Outage {
	return []Outage{o, o}
}

func testOutages(t *testing.T, s *Setup, outages []Outage) {
	c := Start(t, s, 3, nil)
	for _, o := range outages {
		c.AwaitLeader()
		c.AwaitFirings()
		o.Begin()
		c.AwaitNone(c.Nodes...)
		o.End()
		leader, took := c.AwaitLeader()
		t.Logf("%s leads %v after the store is back; the lease lasts %v", leader.NodeName, took, s.Timing.Duration)
		c.AwaitFirings()
	}
}

// Grants survive repeated removal of the record.
func testRemovals(t *testing.T, s *Setup, remove func(testing.TB)) {
	c := Start(t, s, 5, nil)
	c.tampered.Store(true)
	for range 5 {
		c.AwaitLeader()
		c.AwaitFirings()
		start := time.Now()
		remove(t)
		leader, _ := c.AwaitLeader()
		t.Logf("%s leads after %v", leader.NodeName, time.Since(start))
	}
	c.AwaitFirings()
}

func testSessionRevoked(t *testing.T, s *Setup) {
	if s.Revoke != nil { // else the store has no sessions
		testRemovals(t, s, s.Revoke)
	}
}
