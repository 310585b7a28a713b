package e2e

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"syscall"
	"testing"
	"time"

	"github.com/yacron2/yacron2/test/lib/testcluster"
)

// version is one of the clusters that are compared, and its samples by unit.
type version struct {
	*testcluster.Cluster
	name    string
	samples map[string][]float64
}

func (v *version) add(unit string, value float64) { v.samples[unit] = append(v.samples[unit], value) }

func milliseconds(d time.Duration) float64 { return float64(d.Microseconds()) / 1000 }

// BenchmarkVersions compares this version with the previous release, and reports medians. The clusters take turns or run
// at the same time, because the speed of a shared machine changes from minute to minute.
func BenchmarkVersions(b *testing.B) {
	names, binaries := []string{testcluster.PreviousVersion, "current"}, []string{testcluster.PreviousBinary(b), testcluster.StaticBinary(b)}
	compare := func(name string, jobs func(turn int, j testcluster.Journal) []testcluster.Job, measure func(*testing.B, []*version)) {
		b.Run(name, func(b *testing.B) {
			for b.Loop() {
				var versions []*version
				for turn, binary := range binaries {
					c := testcluster.New(b, testcluster.Options{Durable: true, Binary: binary,
						Jobs: func(j testcluster.Journal) []testcluster.Job { return jobs(turn, j) }})
					versions = append(versions, &version{c, names[turn], make(map[string][]float64)})
				}
				measure(b, versions)
				reportMedians(b, versions)
			}
		})
	}
	compare("failover", func(_ int, j testcluster.Journal) []testcluster.Job { return ticks(j) }, measureFailover)
	compare("due=1000", func(turn int, _ testcluster.Journal) []testcluster.Job {
		return manyJobs(dueJobs, testcluster.Job{Schedule: fmt.Sprintf("%d-59/6 * * * * * *", 3*turn), Command: "true"})
	}, measureDelays)
	compare("runs=10000", func(int, testcluster.Journal) []testcluster.Job {
		return manyJobs(10000/60+1, testcluster.Job{Command: "true"})
	}, usageOver(20*time.Second))
	// Go collects garbage every two minutes, which is most of what an idle agent does.
	compare("idle=10000", func(int, testcluster.Journal) []testcluster.Job { return idleJobs(10000) }, usageOver(2*time.Minute))
}

// reportMedians reports the samples instead of the benchmark's own time.
func reportMedians(b *testing.B, versions []*version) {
	for _, v := range versions {
		for unit, samples := range v.samples {
			slices.Sort(samples)
			b.ReportMetric(samples[len(samples)/2], v.name+"-"+unit)
		}
	}
	b.ReportMetric(0, "ns/op")
}

// startVersions starts the clusters, and waits until they can grant firings.
func startVersions(versions []*version) {
	for _, v := range versions {
		v.Start()
		awaitVotes(v.Cluster, "yacron-a")
	}
}

// measureFailover reports the time from a start without data to the first Leader job, and from the SIGKILL of the
// leader until both other nodes see the next one.
func measureFailover(b *testing.B, versions []*version) {
	for _, v := range versions {
		testcluster.SleepUntil(testcluster.NextSecond()) // the job is due each second
		began := time.Now()
		v.Start()
		testcluster.Measure(b, "a Leader job", func() error {
			return testcluster.Expect("any runs", len(v.Entries().Of(leaderJob)) > 0, true)
		})
		v.add("cold-start-ms", milliseconds(time.Since(began)))
	}
	for range repetitions {
		for _, v := range versions {
			leader, next := v.Nodes[0], testcluster.All(leaderIs(v.Nodes[1], "yacron-b"), leaderIs(v.Nodes[2], "yacron-b"))
			v.AwaitAgreement("yacron-a")
			awaitLeaderRun(b, v.Cluster)
			<-time.After(rand.N(time.Second)) // not always just after a firing
			leader.Signal(syscall.SIGKILL)
			v.add("failover-ms", milliseconds(testcluster.Measure(b, "the next leader", next)))
			leader.Await()
			leader.Start()
		}
	}
}

// measureDelays reports the first and the last start of jobs that are due at once, and the leader's CPU time.
func measureDelays(b *testing.B, versions []*version) {
	startVersions(versions)
	at := time.Now().Truncate(6 * time.Second).Add(6 * time.Second)
	for range repetitions {
		for _, v := range versions {
			leader := v.Nodes[0]
			testcluster.SleepUntil(at.Add(-100 * time.Millisecond))
			before := leader.CPU()
			testcluster.SleepUntil(at.Add(2500 * time.Millisecond))
			v.add("leader-cpu-ms", milliseconds(leader.CPU()-before))
			jobs, err := leader.Client.Jobs(b.Context())
			if err != nil {
				b.Fatal(err)
			}
			var delays []time.Duration
			for _, j := range jobs {
				if j.LastRun == nil || !j.LastRun.Firing.Equal(at) {
					b.Fatalf("%s has not run within 2.5 s", j.Name)
				}
				delays = append(delays, j.LastRun.StartedAt.Sub(at))
			}
			v.add("first-ms", milliseconds(slices.Min(delays)))
			v.add("last-ms", milliseconds(slices.Max(delays)))
			at = at.Add(3 * time.Second)
		}
	}
}

// usageOver reports the CPU time and the memory of the leader and of a member, without their jobs.
func usageOver(window time.Duration) func(*testing.B, []*version) {
	return func(_ *testing.B, versions []*version) {
		startVersions(versions)
		<-time.After(settling)
		before := make(map[*testcluster.Node]time.Duration)
		for _, v := range versions {
			for _, n := range v.Nodes {
				before[n] = n.CPU()
			}
		}
		for end := time.Now().Add(window); time.Now().Before(end); <-time.After(time.Second) {
			for _, v := range versions {
				v.add("leader-anon-MB", float64(v.Nodes[0].DataRSS())/1e6)
				v.add("member-anon-MB", float64(v.Nodes[1].DataRSS())/1e6)
			}
		}
		for _, v := range versions {
			for i, role := range []string{"leader", "member"} {
				v.add(role+"-cpu-ms/min", milliseconds(v.Nodes[i].CPU()-before[v.Nodes[i]])/window.Minutes())
			}
		}
	}
}
