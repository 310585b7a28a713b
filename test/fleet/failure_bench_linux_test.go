package fleet

import (
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/test/lib/testcluster"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// BenchmarkAllHostsFail reports how long a person waits for a voter after all 20 own jobs of each worker have failed at once.
func BenchmarkAllHostsFail(b *testing.B) { forEachSize(b, (*fleet).measureFailure) }

func (f *fleet) measureFailure() {
	f.join()
	f.top = time.Now().UTC().Add(time.Minute/2 + time.Duration(f.size())*warmUpPerWorker).Truncate(time.Minute).Add(time.Minute)
	f.startWorkersWith(f.failingJobs())
	require.Positive(f.b, time.Until(f.top), "the time left after the start: this machine needs a smaller FLEET")
	testcluster.SleepUntil(f.top)

	leader, failures := f.voters[0], f.size()*len(f.failingJobs())
	f.report("all-listed-s", f.timeOf("failing", func() { f.awaitFailures(leader, failures) }).Seconds(), 0)
	cpu := leader.CPU()
	f.timeOf("alerting", func() { testcluster.SleepUntil(time.Now().Add(time.Minute)) })
	f.report("alerting-cpu-s", (leader.CPU() - cpu).Seconds(), 0)

	f.reportWait("status", func() { leader.Command("status") })
	f.reportWait("job-list", func() { leader.MustCommand("job", "list") })
	f.reportWait("repair-plan", func() { leader.MustCommand("repair", "-dry-run") })
	f.reportWait("problems-route", func() { leader.MustGet("/problems") })
	f.reportWait("jobs-route", func() { leader.MustGet("/jobs?scope=cluster") })
	f.report("peak-rss-MB", float64(leader.PeakRSS())/1e6, 0)
	f.b.ReportMetric(0, "ns/op")
}

// failingJobs returns the own jobs of a worker, all of which fail at the top of the hour.
func (w workload) failingJobs() []testcluster.Job {
	jobs := w.ownJobs()
	for i := range jobs {
		jobs[i].Schedule, jobs[i].Command = w.daily(0), failingCommand
	}
	return jobs
}

func (f *fleet) awaitFailures(voter *testcluster.Node, want int) {
	testutil.Within(patience, testutil.Every(2*time.Second)).Eventually(f.b, "all failures", func() error {
		problems, err := voter.Client.Problems(f.b.Context(), api.ConditionFailing)
		if err != nil {
			return err
		}
		return testcluster.Expect("the number of failing jobs", len(problems), want)
	})
}

// reportWait reports the median time of a request.
func (f *fleet) reportWait(name string, request func()) {
	var times []time.Duration
	for range 3 {
		began := time.Now()
		request()
		times = append(times, time.Since(began))
	}
	slices.Sort(times)
	f.report(name+"-ms", times[1].Seconds()*1000, 0)
}
