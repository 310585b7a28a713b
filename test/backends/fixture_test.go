package backends

import (
	"errors"
	"fmt"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/yacron2/yacron2/test/lib/realstore"
	"github.com/yacron2/yacron2/test/lib/testcluster"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// fixture is a cluster and its store. Each agent reaches the store through its own proxy.
type fixture struct {
	*testcluster.Cluster
	store  realstore.Store
	links  map[string]*realstore.Proxy // by node name
	etcd   *realstore.Etcd             // nil on other stores
	consul *realstore.Consul           // nil on other stores
	kube   *realstore.Namespace        // nil on other stores
}

// speed is how the lease of a cluster is configured.
type speed string

const (
	byDefault speed = "default"
	fastest   speed = "fastest" // the shortest valid settings
	// steady allows several renewals to be late on a busy machine, for tests in which the leader must
	// not change.
	steady speed = "steady"
)

// Both jobs fire every second and write to the journal.
const (
	leaderJob = "leader"
	preferJob = "prefer"
)

func ticks(j testcluster.Journal) []testcluster.Job {
	return []testcluster.Job{
		{Name: leaderJob, Policy: "Leader", Command: j.Write()},
		{Name: preferJob, Policy: "PreferLeader", Command: j.Write()},
	}
}

// builder creates a fixture.
type builder func(tb testing.TB, s speed, jobs func(testcluster.Journal) []testcluster.Job) *fixture

// builders returns a builder for each store. Tests that kill or freeze the store need an exclusive
// one; the others share the API server, which starts slowly.
func builders(exclusive bool) map[string]builder {
	if exclusive {
		return map[string]builder{"etcd": onEtcd, "consul": onConsul, "kubernetes": onKubernetes}
	}
	return map[string]builder{"etcd": onEtcd, "consul": onConsul, "kubernetes": onSharedKubernetes}
}

// onEach runs a test on each store.
func onEach(t *testing.T, exclusive bool, test func(t *testing.T, build builder)) {
	t.Helper()
	for name, build := range builders(exclusive) {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			test(t, build)
		})
	}
}

// onKeyValueStores runs a test on etcd and on Consul.
func onKeyValueStores(t *testing.T, test func(t *testing.T, build builder)) {
	t.Helper()
	for name, build := range map[string]builder{"etcd": onEtcd, "consul": onConsul} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			test(t, build)
		})
	}
}

// on creates a fixture whose agents have these settings for the store.
func on(tb testing.TB, store realstore.Store, settings string, jobs func(testcluster.Journal) []testcluster.Job) *fixture {
	tb.Helper()
	f := &fixture{store: store, links: map[string]*realstore.Proxy{}}
	f.Cluster = testcluster.New(tb, testcluster.Options{Jobs: jobs, Store: func(name string) string {
		f.links[name] = realstore.NewProxy(tb, store.URL)
		return store.Section(f.links[name].URL(), settings)
	}})
	return f
}

func onConsul(tb testing.TB, s speed, jobs func(testcluster.Journal) []testcluster.Job) *fixture {
	tb.Helper()
	c := realstore.StartConsul(tb, realstore.ConsulOptions{})
	f := on(tb, c.Store(), map[speed]string{fastest: "sessionTTL: 10", steady: "sessionTTL: 10"}[s], jobs)
	f.consul = c
	return f
}

func onEtcd(tb testing.TB, s speed, jobs func(testcluster.Journal) []testcluster.Job) *fixture {
	tb.Helper()
	e := realstore.StartEtcd(tb, realstore.EtcdOptions{})
	f := on(tb, e.Store(), map[speed]string{fastest: "ttl: 3", steady: "ttl: 9"}[s], jobs)
	f.etcd = e
	return f
}

func onKubernetes(tb testing.TB, s speed, jobs func(testcluster.Journal) []testcluster.Job) *fixture {
	tb.Helper()
	return onServer(tb, realstore.StartAPIServer(tb), realstore.LeaderRules(leaseName), s, jobs)
}

func onSharedKubernetes(tb testing.TB, s speed, jobs func(testcluster.Journal) []testcluster.Job) *fixture {
	tb.Helper()
	return onServer(tb, kube.Get(tb), realstore.LeaderRules(leaseName), s, jobs)
}

// onWatchedKubernetes gives agents the right to watch the Lease too.
func onWatchedKubernetes(tb testing.TB, s speed, jobs func(testcluster.Journal) []testcluster.Job) *fixture {
	tb.Helper()
	return onServer(tb, kube.Get(tb), realstore.WatcherRules(leaseName), s, jobs)
}

// leaseName is the configuration's default.
const leaseName = "yacron2-leader"

func onServer(tb testing.TB, server *realstore.APIServer, rules []realstore.Rule, s speed, jobs func(testcluster.Journal) []testcluster.Job) *fixture {
	tb.Helper()
	n := server.Namespace(tb)
	f := on(tb, n.Store(tb, rules), map[speed]string{
		fastest: "leaseDurationSeconds: 4, renewDeadlineSeconds: 2, retryPeriodSeconds: 1",
		steady:  "leaseDurationSeconds: 9, renewDeadlineSeconds: 6, retryPeriodSeconds: 1",
	}[s], jobs)
	f.kube = n
	return f
}

// durable keeps the first n nodes, and gives each a data directory.
func (f *fixture) durable(n int) *fixture {
	f.Nodes = f.Nodes[:n]
	for _, node := range f.Nodes {
		node.DataDir = filepath.Join(f.Dir, node.NodeName, "data")
		node.WriteConfig()
	}
	return f
}

// awaitNoStore waits until no node leads or is quorate.
func (f *fixture) awaitNoStore(tb testing.TB) {
	tb.Helper()
	for _, n := range f.Nodes {
		testcluster.Eventually(tb, n.NodeName+" is without a store", func() error {
			v, err := n.Cluster()
			return errors.Join(err, testcluster.Expect("is_leader", v.IsLeader, false), testcluster.Expect("quorate", v.Quorate, false))
		})
	}
}

// awaitRuns waits until each of the nodes has run two new firings of a job.
func (f *fixture) awaitRuns(tb testing.TB, job string, nodes ...*testcluster.Node) {
	tb.Helper()
	from := time.Now()
	testcluster.Eventually(tb, job+" runs", func() error { return f.ranTwice(job, from, nodes...) })
}

// awaitActiveLeader waits until one of the nodes leads and has run two new firings of both ticks, and returns it.
// With the fastest settings, a busy machine can change the leader at any time.
func (f *fixture) awaitActiveLeader(tb testing.TB, among ...*testcluster.Node) (leader *testcluster.Node) {
	tb.Helper()
	f.AwaitLeader(among...)
	from := time.Now()
	testcluster.Eventually(tb, "the leader runs the jobs", func() (err error) {
		if leader, err = testcluster.Leader(among); err != nil {
			return err
		}
		return errors.Join(f.ranTwice(leaderJob, from, leader), f.ranTwice(preferJob, from, leader))
	})
	return leader
}

// ranTwice returns an error unless each of the nodes has run two firings of a job since an instant.
func (f *fixture) ranTwice(job string, from time.Time, nodes ...*testcluster.Node) error {
	var errs []error
	entries := f.Entries().Of(job).Between(from, from.Add(time.Hour))
	for _, n := range nodes {
		if len(entries.On(n.NodeName)) < 2 {
			errs = append(errs, fmt.Errorf("%s has not run %s", n.NodeName, job))
		}
	}
	return errors.Join(errs...)
}

// awaitAccounted waits until each firing in a time range has run, or has a record on a running node. The job fires
// every second, and from is a whole one.
func (f *fixture) awaitAccounted(tb testing.TB, job string, from, to time.Time) {
	tb.Helper()
	testcluster.Eventually(tb, "each firing of "+job+" has a run or a record", func() error {
		recorded := map[time.Time]int{}
		for _, n := range f.Running() {
			runs, err := n.Client.AllNodes().Runs(tb.Context(), job)
			if err != nil {
				return err
			}
			for _, m := range runs.Missed {
				for at := m.Firing.Time; at.Equal(m.Firing.Time) || !m.First.IsZero() && !at.Before(m.First.Time); at = at.Add(-time.Second) {
					recorded[at.UTC()] = 1
				}
			}
			for _, r := range runs.Runs {
				recorded[r.Firing.UTC()] = 1
			}
		}
		return f.Entries().Of(job).Each(from, to, 1, recorded)
	})
}

// waitedForStore returns how long the writes of all nodes have taken so far. A failed call counts as a second.
func (f *fixture) waitedForStore(tb testing.TB) (sum time.Duration) {
	tb.Helper()
	units := map[string]string{"yacron2_lease_claim_sum": "ms", "yacron2_lease_mark_sum": "ms", "yacron2_lease_failure_total": "s"}
	for _, n := range f.Nodes {
		for line := range strings.Lines(n.MustGet("/metrics")) {
			if name, value, _ := strings.Cut(strings.TrimSpace(line), " "); units[name] != "" {
				d, err := time.ParseDuration(value + units[name])
				testutil.Must(tb, err)
				sum += d
			}
		}
	}
	return sum
}

// check fails the test if a Leader firing ran twice.
func (f *fixture) check(tb testing.TB) {
	tb.Helper()
	ran := f.Entries().Of(leaderJob)
	if doubled := ran.Duplicates(); len(doubled) > 0 {
		tb.Errorf("doubled firings: %v", doubled)
	}
	if len(ran) == 0 {
		tb.Error("no Leader firing ran at all")
	}
}
