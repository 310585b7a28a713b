package testcluster

import (
	"slices"
	"testing"
	"time"

	"github.com/yacron2/yacron2/test/lib/testutil"
)

// Measure is like Eventually, but polls more often and returns the time until check returned nil.
func Measure(tb testing.TB, what string, check func() error) time.Duration {
	tb.Helper()
	const limit = 2 * Patience // Consul can keep a session for twice its TTL
	start := time.Now()
	testutil.Within(limit, testutil.Every(measureEvery)).Eventually(tb, what, check)
	return time.Since(start)
}

// Report reports the median and the maximum of the samples as benchmark metrics. A goal above 0 is the upper
// target for the median.
func Report(b *testing.B, times []time.Duration, goal time.Duration) {
	b.Helper()
	slices.Sort(times)
	ms := func(d time.Duration) float64 { return float64(d.Microseconds()) / 1000 }
	b.ReportMetric(ms(times[len(times)/2]), "median-ms")
	b.ReportMetric(ms(times[len(times)-1]), "max-ms")
	if goal > 0 {
		b.ReportMetric(ms(goal), "goal:median-ms")
	}
	b.ReportMetric(0, "ns/op") // the total includes recovery, so it is meaningless
}
