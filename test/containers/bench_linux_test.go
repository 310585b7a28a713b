package containers

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/test/lib/testcluster"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// BenchmarkStartsInOneContainer starts many jobs at once in a container of Docker, and waits until all have succeeded.
func BenchmarkStartsInOneContainer(b *testing.B) {
	e := startDocker(b)
	e.deploy(b, service{name: "app"})
	for _, count := range []int{20, 200} {
		b.Run(fmt.Sprint("jobs=", count), func(b *testing.B) {
			var jobs strings.Builder
			for i := range count {
				fmt.Fprintf(&jobs, "\n  - name: job-%d\n    container: app\n    command: echo done", i)
			}
			a := startAgent(b, e, jobs.String())
			pid := a.process.Process.Pid
			cpu, runs := testcluster.CPU(b, pid), 0
			for b.Loop() {
				runs += count
				a.must("run", "-y", "job-*")
				testutil.Within(5*time.Minute, testutil.Every(250*time.Millisecond)).Eventually(b, "the end of the runs", func() error {
					return testcluster.Expect("records", strings.Count(a.must("runs", "-format=csv"), "\n")-1, runs)
				})
			}
			b.ReportMetric((testcluster.CPU(b, pid)-cpu).Seconds()*1000/float64(runs), "agent-cpu-ms/run")
			require.Equal(b, "no runs\n", a.must("runs", "-failed"), "failed runs")
		})
	}
}
