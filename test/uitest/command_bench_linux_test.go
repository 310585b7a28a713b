package uitest

import (
	"fmt"
	"testing"
	"time"

	"github.com/yacron2/yacron2/test/lib/browser"
	"github.com/yacron2/yacron2/test/lib/testcluster"
)

// The time of a first visit through yacron2 dashboard, until the list is usable. Each job has a script and ten files. The
// limit is a visit to the agent's own port.
func BenchmarkDashboardCommand(b *testing.B) {
	browser.Require(b)
	for _, size := range []int{1000, 10_000} {
		b.Run(fmt.Sprint("jobs=", size), func(b *testing.B) {
			n := testcluster.New(b, testcluster.Options{Names: []string{"solo"}, OmitLogs: true}).Nodes[0]
			testcluster.WriteScriptJobs(b, n.ConfigDir(), size)
			n.Start()
			defer n.StopWithoutCopies()
			awaitReady(b, n)
			n.AwaitIdle()
			var goal time.Duration
			if size == 1000 {
				goal = 300 * time.Millisecond
			}
			b.Run("bare", func(b *testing.B) { measureVisits(b, n.API()+"/", 0) })
			b.Run("command", func(b *testing.B) { measureVisits(b, dashboardLink(b, n), goal) })
		})
	}
}

// measureVisits also reports how long the definition of a job then takes to appear.
func measureVisits(b *testing.B, link string, goal time.Duration) {
	var times []time.Duration
	var definition time.Duration
	for b.Loop() {
		p := browser.Open(b, browser.Options{})
		p.Inject(stopwatch)
		p.Visit(link)
		p.Await("it is usable", "window.yacron2TestUsable > 0")
		times = append(times, time.Duration(browser.Eval[float64](p, "window.yacron2TestUsable")*float64(time.Millisecond)))

		began := time.Now()
		browser.Eval[string](p, "location.hash = '#job/job-0/definition'")
		p.SeeText("job-definition", "bin/0.sh")
		definition += time.Since(began)
	}
	testcluster.Report(b, times, goal)
	b.ReportMetric(definition.Seconds()*1000/float64(b.N), "ms-to-definition")
}
