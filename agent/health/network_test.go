package health_test

import (
	"slices"
	"testing"
	"time"

	"github.com/yacron2/yacron2/agent/health"
)

func TestNetworkChecks(t *testing.T) {
	now := midnight
	minutesAgo := func(minutes ...time.Duration) (times []time.Time) {
		for _, m := range minutes {
			times = append(times, now.Add(-m*time.Minute))
		}
		return times
	}
	often := minutesAgo(5, 4, 3, 2, 1)
	for name, c := range map[string]struct {
		b, c, worker []time.Time
		want         []string
	}{
		"four timeouts":                {worker: often[1:]},
		"five timeouts":                {worker: often, want: []string{"worker"}},
		"never stable for ten minutes": {b: minutesAgo(45, 36, 27, 18, 9), want: []string{"b"}},
		"stable in between":            {b: minutesAgo(15, 14, 13, 3, 2, 1)},
		"stable again":                 {b: minutesAgo(14, 13, 12, 11, 10)},
		"this node's own link":         {b: often, c: often, worker: often, want: []string{"a"}},
		"two bad links":                {b: often, c: minutesAgo(10, 9, 8, 7, 6), want: []string{"b", "c"}},
	} {
		t.Run(name, func(t *testing.T) {
			links := []health.Link{{Node: "b", Voter: true, Timeouts: c.b}, {Node: "c", Voter: true, Timeouts: c.c}, {Node: "worker", Timeouts: c.worker}}
			var got []string
			for _, check := range health.NetworkChecks("a", links, now) {
				got = append(got, check.Problem.Node)
			}
			if !slices.Equal(got, c.want) {
				t.Errorf("the unstable nodes are %q, want %q", got, c.want)
			}
		})
	}
}
