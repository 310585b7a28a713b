package e2e

import (
	"fmt"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/test/lib/testcluster"
)

// BenchmarkConfinedWorkers reports what the leader of three voters and the median confined worker cost, with five
// runs a minute on each worker.
func BenchmarkConfinedWorkers(b *testing.B) {
	for _, workers := range []int{5, 100} {
		b.Run(strconv.Itoa(workers), func(b *testing.B) { measureConfinedWorkers(b, workers) })
	}
}

const runsPerWorker = 5 // each minute

func measureConfinedWorkers(b *testing.B, count int) {
	const window = time.Minute
	c, workers := startConfinedWorkers(b, count, testcluster.Options{Jobs: webServerJobs})
	roles := []*version{
		{&testcluster.Cluster{Nodes: c.Nodes[:1]}, "voter", make(map[string][]float64)},
		{&testcluster.Cluster{Nodes: workers}, "worker", make(map[string][]float64)},
	}
	<-time.After(time.Minute) // The first run of a job costs more.

	for b.Loop() {
		runsBefore := len(c.Entries())
		cpu := make(map[*testcluster.Node]time.Duration)
		written := make(map[*testcluster.Node]int64)
		for _, n := range c.Nodes {
			cpu[n] = n.CPU()
			written[n] = n.DiskWrites()
		}
		<-time.After(window)

		for _, role := range roles {
			for _, n := range role.Nodes {
				role.add("cpu-%", 100*(n.CPU()-cpu[n]).Seconds()/window.Seconds())
				role.add("GB/day", float64(n.DiskWrites()-written[n])/1e9*24/window.Hours())
				role.add("rss-MB", float64(n.RSS())/1e6)
				role.add("sockets", float64(n.Sockets()))
			}
		}
		b.ReportMetric(float64(len(c.Entries())-runsBefore), "runs")
	}
	reportMedians(b, roles)
	b.ReportMetric(10, "goal:voter-cpu-%")
	testcluster.Eventually(b, "all workers are still connected", allPeersAgree(c))
	c.Kill()
}

// BenchmarkQuietCluster compares the CPU time of idle nodes with the previous version: that of the median of three
// voters, and that of a confined worker in a second cluster.
func BenchmarkQuietCluster(b *testing.B) {
	var roles []*version
	for name, binary := range map[string]string{testcluster.PreviousVersion: testcluster.PreviousBinary(b), "current": testcluster.Binary(b)} {
		o := testcluster.Options{Binary: binary, Jobs: func(testcluster.Journal) []testcluster.Job { return idleJobs(10) }}
		voters, _ := startConfinedWorkers(b, 0, o)
		_, workers := startConfinedWorkers(b, 1, o)
		roles = append(roles,
			&version{voters, name + "-voter", make(map[string][]float64)},
			&version{&testcluster.Cluster{Nodes: workers}, name + "-worker", make(map[string][]float64)})
	}
	<-time.After(2 * settling)

	for b.Loop() {
		before := make(map[*testcluster.Node]time.Duration)
		for _, role := range roles {
			for _, n := range role.Nodes {
				before[n] = n.CPU()
			}
		}
		<-time.After(time.Minute)
		for _, role := range roles {
			for _, n := range role.Nodes {
				role.add("cpu-ms/min", milliseconds(n.CPU()-before[n]))
			}
		}
	}
	reportMedians(b, roles)
}

// startConfinedWorkers returns a running cluster whose first three nodes are voters.
func startConfinedWorkers(b *testing.B, count int, o testcluster.Options) (c *testcluster.Cluster, workers []*testcluster.Node) {
	names := []string{"a", "b", "c"}
	for i := range count {
		names = append(names, fmt.Sprintf("web%03d", i))
	}
	o.Names, o.Joined, o.OmitLogs = names, true, true
	c = testcluster.New(b, o)
	testcluster.Form(c.Nodes[:3]...)

	workers = c.Nodes[3:]
	token := c.Nodes[0].MustCommand("cluster", "invite", "-confined", "-tags", "web", "-reusable", "-max", strconv.Itoa(max(count, 1)), "web*")
	for _, w := range workers {
		w.Confined = true
		w.Join(strings.TrimSpace(token))
	}
	for _, w := range workers {
		w.Start()
		w.AwaitAPI() // One at a time, because all share the CPU of one machine.
	}
	testcluster.EventuallyWithin(b, 4*testcluster.Patience, "all workers are connected", allPeersAgree(c))
	return c, workers
}

// webServerJobs returns the jobs of all workers, and a Leader job for one of them.
func webServerJobs(journal testcluster.Journal) []testcluster.Job {
	const period = 60 / runsPerWorker // seconds
	command := journal.Write() + "; sleep 0.5"
	jobs := []testcluster.Job{{Name: "sitemap", Schedule: "* * * * *", Command: command, More: "nodes: [web]"}}
	for i := range runsPerWorker {
		jobs = append(jobs, testcluster.Job{
			Name: fmt.Sprint("chore-", i), Schedule: fmt.Sprintf("%d * * * * * *", i*period), Policy: "EveryNode", Command: command,
			More: fmt.Sprintf("nodes: [web]\nsplay: %d", period), // Runs that are due at once would share the voters' writes.
		})
	}
	return jobs
}

// allPeersAgree returns the condition that the first node agrees with all others.
func allPeersAgree(c *testcluster.Cluster) func() error {
	return func() error {
		view, err := c.Nodes[0].Cluster()
		if err != nil {
			return err
		}
		for _, p := range view.Peers {
			if p.Status != api.PeerAgreed {
				return fmt.Errorf("%s is %s: %s", p.Host, p.Status, p.LastError)
			}
		}
		return testcluster.Expect("the number of peers", len(view.Peers), len(c.Nodes)-1)
	}
}
