package e2e

import (
	"fmt"
	"testing"
	"time"

	"github.com/yacron2/yacron2/test/lib/testcluster"
)

// At first an agent writes the state of each job, and then returns the memory that its start took.
const settling = 15 * time.Second

// Memory of an idle single agent with a data directory. Go initialises every linked package, although the agent creates
// no client for an unused backend. GODEBUG=inittrace=1 shows what that allocates.
func BenchmarkIdle(b *testing.B) {
	for b.Loop() {
		agents := make(map[int]*testcluster.Node)
		for _, jobs := range []int{10, 1000, 10000} {
			c := testcluster.New(b, testcluster.Options{
				Names: []string{"yacron-a"}, Durable: true, Jobs: func(testcluster.Journal) []testcluster.Job { return idleJobs(jobs) },
			})
			c.Start()
			agents[jobs] = c.Nodes[0]
		}
		<-time.After(2 * settling)
		for jobs, a := range agents {
			b.ReportMetric(float64(a.RSS())/1e6, fmt.Sprintf("%d-jobs-rss-MB", jobs))
			b.ReportMetric(float64(a.DataRSS())/1e6, fmt.Sprintf("%d-jobs-anon-MB", jobs))
		}
	}
	b.ReportMetric(0, "ns/op")
}

// idleJobs returns jobs with different schedules, all far in the future.
func idleJobs(n int) []testcluster.Job {
	jobs := make([]testcluster.Job, n)
	for i := range jobs {
		jobs[i] = testcluster.Job{
			Name:     fmt.Sprintf("job-%04d", i),
			Schedule: fmt.Sprintf("%d %d 1 1 * 2099", i%60, i/60%24),
			Command:  "true",
		}
	}
	return jobs
}
