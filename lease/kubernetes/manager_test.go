package kubernetes

import (
	"testing"
	"time"

	"github.com/yacron2/yacron2/lease/leasetest"
	"github.com/yacron2/yacron2/test/lib/realstore"
)

func TestManagers(t *testing.T) {
	t.Parallel()
	server := kube.Get(t)
	leasetest.RunManagers(t, func(t *testing.T) *leasetest.Setup { return newRecord(t, server).setup() },
		func(t *testing.T) *leasetest.Setup { return newRecord(t, server).lasting() })
}

func TestStates(t *testing.T) {
	t.Parallel()
	server := kube.Get(t)
	for name, rules := range map[string][]realstore.Rule{
		"reading":  realstore.LeaderRules(leaseName),
		"watching": realstore.WatcherRules(leaseName),
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			leasetest.RunStates(t, newRecordFor(t, server, rules).timed(30*time.Second, 20*time.Second, 200*time.Millisecond))
		})
	}
}

func TestFaults(t *testing.T) {
	t.Parallel()
	shared := kube.Get(t)
	leasetest.RunFaults(t, func(t *testing.T) *leasetest.Setup {
		server := realstore.StartAPIServer(t)
		s := newRecord(t, server).setup()
		s.Start = func() { server.Start(t); server.AwaitReady(t) }
		s.Pause, s.Resume = func() { server.Pause(t) }, func() { server.Resume(t) }
		return s
	}, func(t *testing.T) *leasetest.Setup { return newRecord(t, shared).setup() })
}

// faulty is nodes that lead by a Lease, each behind a proxy that knows requests.
type faulty struct {
	*leasetest.Cluster
	proxies []*realstore.HTTPProxy // of the nodes, in their order
}

// startFaulty starts them with leases of the shortest duration, or of the default one:
// that leaves a busy machine the time for several attempts, so that leadership must stay.
func startFaulty(t *testing.T, byDefault bool) *faulty {
	t.Helper()
	r := newRecord(t, kube.Get(t))
	f := &faulty{}
	r.link = func(tb testing.TB) *realstore.Proxy {
		proxy := realstore.NewHTTPProxy(tb, r.Server.URL, r.Server.CA)
		f.proxies = append(f.proxies, proxy)
		return proxy.Proxy
	}
	s := r.setup()
	if byDefault {
		s = r.timed(15*time.Second, 10*time.Second, 2*time.Second)
	}
	f.Cluster = leasetest.Start(t, s, 3, nil)
	return f
}

// all lets a fault loose on every node.
func (f *faulty) all(fault realstore.Fault) {
	for _, p := range f.proxies {
		p.SetFault(fault)
	}
}

// requests is how many requests all nodes have sent.
func (f *faulty) requests() (n int) {
	for _, p := range f.proxies {
		for _, some := range p.Requests() {
			n += some
		}
	}
	return n
}

// Occasional series of conflicts do not end leadership.
func TestConflictsNowAndThen(t *testing.T) {
	t.Parallel()
	f := startFaulty(t, true)
	leader, unchanged := f.AwaitHold()
	for _, conflicts := range []int{1, 2, 5} {
		f.all(realstore.Conflicts(conflicts))
		f.AwaitFirings()
	}
	unchanged()
	f.all(nil)
	leader.Stop(t)
	f.AwaitLeader()
}

// Conflicts that outlast the lease cause no busy loop, and one node leads afterwards.
func TestConflictStorm(t *testing.T) {
	t.Parallel()
	f := startFaulty(t, false)
	f.AwaitLeader()
	f.AwaitFirings()
	before, start := f.requests(), time.Now()
	f.all(realstore.Conflicts(-1))
	f.AwaitIdle()
	// Three nodes that look at the Lease and try to write it once every period, some
	// times in a row.
	if sent, most := f.requests()-before, 3*(10+int(20*time.Since(start)/time.Second)); sent > most {
		t.Errorf("%d requests in %v of conflicts, want at most %d", sent, time.Since(start), most)
	}
	f.all(nil)
	leader, took := f.AwaitLeader()
	t.Logf("%s leads %v after the storm", leader.NodeName, took)
	f.AwaitFirings()
}

// The server keeps each request for ten seconds, longer than a lease lasts.
func TestServerThatStalls(t *testing.T) {
	t.Parallel()
	f := startFaulty(t, false)
	f.AwaitLeader()
	f.AwaitFirings()
	f.all(realstore.Stall(10 * time.Second))
	f.AwaitNone(f.Nodes...)
	f.all(nil)
	leader, took := f.AwaitLeader()
	t.Logf("%s leads %v after the stall", leader.NodeName, took)
	f.AwaitFirings()
}

// A challenger waits for the duration in the record, not for its own shorter one.
func TestShortLeaseAfterALongOne(t *testing.T) {
	t.Parallel()
	const long = 4 * shortDuration
	r := newRecord(t, kube.Get(t))
	r.connect(t, "node-b", func(cfg *Config) { cfg.Duration = long }).acquire() // and is not heard of again
	renewed := r.stored(t).Spec.RenewTime
	leader, took := leasetest.Start(t, r.setup(), 1, nil).AwaitLeader()
	t.Logf("%s leads after %v", leader.NodeName, took)
	spec := r.stored(t).Spec
	if renewed == nil || spec.AcquireTime == nil {
		t.Fatalf("the Lease is %+v", spec)
	}
	if waited := spec.AcquireTime.Sub(renewed.Time); waited < long {
		t.Errorf("a lease of %v was taken %v after it was renewed", long, waited)
	}
}
