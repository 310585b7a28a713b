package backends

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"syscall"
	"testing"
	"time"

	"github.com/yacron2/yacron2/test/lib/realstore"
	"github.com/yacron2/yacron2/test/lib/testcluster"
)

// repetitions is the number of failovers in one benchmark iteration. Their median and maximum are
// reported.
const repetitions = 3

// onEachSpeed runs a benchmark on stores, with their default settings and with the
// fastest.
func onEachSpeed(b *testing.B, stores map[string]builder, bench func(b *testing.B, f *fixture)) {
	b.Helper()
	for _, name := range slices.Sorted(maps.Keys(stores)) {
		for _, s := range []speed{byDefault, fastest} {
			b.Run(fmt.Sprintf("%s/%s", name, s), func(b *testing.B) {
				for b.Loop() {
					f := stores[name](b, s, ticks)
					f.Start()
					bench(b, f)
					f.check(b)
				}
			})
		}
	}
}

// From the SIGKILL of the leader until both others see the next one. The goal is the
// lease's duration and one retry.
func BenchmarkKilledLeader(b *testing.B) {
	onEachSpeed(b, builders(false), func(b *testing.B, f *fixture) { benchmarkFailover(b, f, syscall.SIGKILL, 0) })
}

// The same for a graceful stop. The goal is half a second.
func BenchmarkStoppedLeader(b *testing.B) {
	stores := builders(false)
	stores["kubernetes-watched"] = onWatchedKubernetes
	onEachSpeed(b, stores, func(b *testing.B, f *fixture) { benchmarkFailover(b, f, syscall.SIGTERM, 500*time.Millisecond) })
}

func oneLeader(nodes []*testcluster.Node) func() error {
	return func() error { _, err := testcluster.Leader(nodes); return err }
}

func benchmarkFailover(b *testing.B, f *fixture, end os.Signal, goal time.Duration) {
	b.Helper()
	var times []time.Duration
	for range repetitions {
		leader := f.AwaitLeader()
		f.awaitRuns(b, leaderJob, leader)
		// Vary the phase within the renewal period.
		<-time.After(rand.N(5 * time.Second))
		others := f.Others(leader)
		leader.Signal(end)
		times = append(times, testcluster.Measure(b, "the next leader", oneLeader(others)))
		leader.Await()
		leader.Start()
	}
	testcluster.Report(b, times, goal)
}

// From the restart of a store that was down for longer than the lease duration until one node leads.
// The goal is the lease duration.
func BenchmarkRestartedStore(b *testing.B) {
	onEachSpeed(b, builders(true), func(b *testing.B, f *fixture) {
		var times []time.Duration
		for range 2 { // each sample needs a full outage
			f.awaitRuns(b, leaderJob, f.AwaitLeader())
			f.store.Kill()
			f.awaitNoStore(b)
			f.store.Start()
			times = append(times, testcluster.Measure(b, "a leader", oneLeader(f.Nodes)))
		}
		testcluster.Report(b, times, 0)
	})
}

// Measures messages and bytes per minute between three agents and the store. For etcd, gRPC messages
// are counted. For Kubernetes they cannot be, because connections are encrypted.
func BenchmarkLoadOnStore(b *testing.B) {
	stores := builders(false)
	stores["kubernetes-watched"] = onWatchedKubernetes
	for _, name := range slices.Sorted(maps.Keys(stores)) {
		for _, perMinute := range []int{0, 1020} {
			b.Run(name+"/"+strconv.Itoa(perMinute), func(b *testing.B) {
				for b.Loop() {
					f := stores[name](b, byDefault, func(testcluster.Journal) []testcluster.Job { return load(perMinute) })
					f.Start()
					benchmarkLoad(b, f)
				}
			})
		}
	}
}

// load returns jobs that fire every second and add up to perMinute firings, plus one that never fires.
func load(perMinute int) []testcluster.Job {
	jobs := []testcluster.Job{{Name: "never", Policy: "Leader", Schedule: "0 0 1 1 * 2099", Command: "true"}}
	for i := range perMinute / 60 {
		jobs = append(jobs, testcluster.Job{Name: "job-" + strconv.Itoa(i), Policy: "Leader", Command: "true"})
	}
	return jobs
}

func benchmarkLoad(b *testing.B, f *fixture) {
	b.Helper()
	const period = 15 * time.Second
	leader := f.AwaitLeader()
	before := map[string]realstore.Traffic{}
	for _, n := range f.Nodes {
		before[n.NodeName] = f.links[n.NodeName].Traffic()
	}
	<-time.After(period)
	if now := f.AwaitLeader(); now != leader {
		b.Errorf("leadership went from %s to %s", leader.NodeName, now.NodeName)
	}
	perMinute := float64(time.Minute / period)
	for role, nodes := range map[string][]*testcluster.Node{"leader": {leader}, "follower": f.Others(leader)} {
		var sum realstore.Traffic
		for _, n := range nodes {
			t := f.links[n.NodeName].Traffic().Sub(before[n.NodeName])
			sum.Messages += t.Messages
			sum.BytesUp += t.BytesUp
			sum.BytesDown += t.BytesDown
		}
		each := perMinute / float64(len(nodes))
		if sum.Messages > 0 {
			b.ReportMetric(float64(sum.Messages)*each, role+"-messages/min")
		}
		b.ReportMetric(float64(sum.BytesUp)*each, role+"-up-B/min")
		b.ReportMetric(float64(sum.BytesDown)*each, role+"-down-B/min")
	}
	b.ReportMetric(0, "ns/op")
}
