package e2e

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/test/lib/testcluster"
)

// previousAndCurrent calls start with the binaries of the previous version and of this one. start returns the node to measure.
func previousAndCurrent(b *testing.B, role string, start func(binary string) *testcluster.Node) (versions []*version) {
	for name, binary := range map[string]string{testcluster.PreviousVersion: testcluster.PreviousBinary(b), "current": testcluster.Binary(b)} {
		measured := &testcluster.Cluster{Nodes: []*testcluster.Node{start(binary)}}
		versions = append(versions, &version{measured, role + "-" + name, make(map[string][]float64)})
	}
	return versions
}

// singleAgent returns a function for previousAndCurrent. prepare is called before the agent starts.
func singleAgent(b *testing.B, jobs []testcluster.Job, prepare func(*testcluster.Node)) func(string) *testcluster.Node {
	return func(binary string) *testcluster.Node {
		c := testcluster.New(b, testcluster.Options{
			Names: []string{"a"}, Binary: binary, Durable: true, OmitLogs: true, Jobs: func(testcluster.Journal) []testcluster.Job { return jobs },
		})
		prepare(c.Nodes[0])
		c.Start()
		return c.Nodes[0]
	}
}

// measureGrowth adds a sample to each version of how much some counters grow during a time.
func measureGrowth(versions []*version, window time.Duration, counters map[string]func(*testcluster.Node) float64) {
	before := make(map[[2]string]float64)
	for _, v := range versions {
		for unit, read := range counters {
			before[[2]string{v.name, unit}] = read(v.Nodes[0])
		}
	}
	<-time.After(window)
	for _, v := range versions {
		for unit, read := range counters {
			v.add(unit, read(v.Nodes[0])-before[[2]string{v.name, unit}])
		}
	}
}

// BenchmarkBytesPerRun reports what the node that runs a job writes for each run. The window includes a write of the
// archive and a commit of the write-ahead log.
func BenchmarkBytesPerRun(b *testing.B) {
	const window, runsPerMinute = 5 * time.Minute, 60
	busy := func(policy, more string) []testcluster.Job {
		jobs := manyJobs(runsPerMinute, testcluster.Job{Policy: policy, Command: "sleep 0.4", More: more})
		for i := range jobs {
			jobs[i].Name = fmt.Sprint("busy-", i)
			jobs[i].Schedule = fmt.Sprintf("%d * * * * * *", i) // Jobs that are due at once would share their writes.
		}
		return jobs
	}
	inCluster := func(workers, measured int, jobs []testcluster.Job) func(string) *testcluster.Node {
		return func(binary string) *testcluster.Node {
			c, _ := startConfinedWorkers(b, workers, testcluster.Options{Binary: binary, Jobs: func(testcluster.Journal) []testcluster.Job { return jobs }})
			return c.Nodes[measured]
		}
	}
	many := append(busy("Leader", ""), idleJobs(1000-runsPerMinute)...)
	versions := slices.Concat(
		previousAndCurrent(b, "single", singleAgent(b, busy("Leader", ""), func(*testcluster.Node) {})),
		previousAndCurrent(b, "1000-jobs", singleAgent(b, many, func(n *testcluster.Node) { seedHistory(b, n, many, 50, history.Success) })),
		previousAndCurrent(b, "voter", inCluster(0, 0, busy("Leader", ""))),
		previousAndCurrent(b, "worker", inCluster(1, 3, busy("EveryNode", "nodes: [web]"))),
	)
	<-time.After(time.Minute) // The first run of a job costs more.
	for b.Loop() {
		measureGrowth(versions, window, map[string]func(*testcluster.Node) float64{
			"kB/run": func(n *testcluster.Node) float64 {
				return float64(n.DiskWrites()) / 1e3 / runsPerMinute / window.Minutes()
			},
		})
	}
	reportMedians(b, versions)
}

// BenchmarkQuietAgent reports the cost of a single agent whose jobs are not due, and of asking it for its status.
func BenchmarkQuietAgent(b *testing.B) {
	const window = 5 * time.Minute // All jobs are judged once in that time.
	watching := func(count, runs int, outcome history.Outcome) func(string) *testcluster.Node {
		jobs := idleJobs(count)
		return singleAgent(b, jobs, func(n *testcluster.Node) {
			seedHistory(b, n, jobs, runs, outcome)
			n.WriteFile("problems.yaml", `onProblem: {report: {shell: {command: "true"}}}`)
		})
	}
	asked := slices.Concat(
		previousAndCurrent(b, "1000-healthy", watching(1000, 20, history.Success)),
		previousAndCurrent(b, "10000-healthy", watching(10_000, 1, history.Success)),
	)
	versions := slices.Concat(
		asked,
		previousAndCurrent(b, "10-jobs", singleAgent(b, idleJobs(10), func(*testcluster.Node) {})),
		previousAndCurrent(b, "10000-failing", watching(10_000, 1, history.Failure)),
	)
	<-time.After(90 * time.Second) // The failures are reported first.
	for b.Loop() {
		measureGrowth(versions, window, map[string]func(*testcluster.Node) float64{
			"cpu-ms/min": func(n *testcluster.Node) float64 { return milliseconds(n.CPU()) / window.Minutes() },
			"wakeups/s":  func(n *testcluster.Node) float64 { return float64(n.Wakeups()) / window.Seconds() },
		})
		for range repetitions {
			for _, v := range asked {
				v.addCPU("status-cpu-ms", 3, func(n *testcluster.Node) { n.MustCommand("status") })
			}
		}
	}
	reportMedians(b, versions)
}
