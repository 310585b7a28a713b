package chaos

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"text/tabwriter"
	"time"

	"github.com/yacron2/yacron2/test/lib/testcluster"
)

const (
	// sampleEvery is the sampling interval.
	sampleEvery = time.Second
	// minSamples is the number of samples that each round needs per agent.
	minSamples = int(soakCycle/sampleEvery) / 2
)

// samples holds the resource usage by node. It is sampled between rounds, with all agents up and the
// same leader, because usage depends on which jobs an agent runs. Each series covers one cycle of the
// workload.
type samples struct {
	names []string
	taken map[string][][]testcluster.Usage
}

func newSamples(c *testcluster.Cluster) *samples {
	n := &samples{taken: map[string][][]testcluster.Usage{}}
	for _, node := range c.Nodes {
		n.names = append(n.names, node.NodeName)
	}
	return n
}

// take samples all agents during a time range, and longer if a busy machine yielded too few samples.
func (n *samples) take(t *testing.T, c *testcluster.Cluster, from, to time.Time) {
	t.Helper()
	for _, name := range n.names {
		n.taken[name] = append(n.taken[name], nil)
	}
	tick := time.NewTicker(sampleEvery)
	defer tick.Stop()
	for now, count := time.Now(), 0; now.Before(to) || count < 2*minSamples; now = <-tick.C {
		if now.Before(from) {
			continue
		}
		count++
		for _, node := range c.Nodes {
			if usage, err := node.Usage(); err == nil {
				rounds := n.taken[node.NodeName]
				rounds[len(rounds)-1] = append(rounds[len(rounds)-1], usage)
			}
		}
	}
}

// quarter returns a node's usage in quarter 0 to 3 of the series, or in the first or last series if there
// are few. It takes the median of memory, and the minimum of the values that vary with running jobs.
func (n *samples) quarter(name string, i int) testcluster.Usage {
	rounds := n.taken[name]
	from := len(rounds) * i / 4
	part := slices.Concat(rounds[from:max(from+1, len(rounds)*(i+1)/4)]...)
	median := func(of func(testcluster.Usage) int64) int64 {
		var values []int64
		for _, h := range part {
			values = append(values, of(h))
		}
		slices.Sort(values)
		return values[len(values)/2]
	}
	least := func(of func(testcluster.Usage) int) int {
		value := of(part[0])
		for _, h := range part {
			value = min(value, of(h))
		}
		return value
	}
	return testcluster.Usage{
		DataRSS:     median(func(h testcluster.Usage) int64 { return h.DataRSS }),
		Descriptors: least(func(h testcluster.Usage) int { return h.Descriptors }),
		Threads:     least(func(h testcluster.Usage) int { return h.Threads }),
		Goroutines:  least(func(h testcluster.Usage) int { return h.Goroutines }),
	}
}

// enough reports whether a node has enough samples to compare quarters.
func (n *samples) enough(name string) bool {
	return len(n.taken[name]) >= 2 && !slices.ContainsFunc(n.taken[name], func(series []testcluster.Usage) bool {
		return len(series) < minSamples
	})
}

// String returns a table of all quarters.
func (n *samples) String() string {
	var b strings.Builder
	w := tabwriter.NewWriter(&b, 0, 0, 2, ' ', tabwriter.AlignRight)
	fmt.Fprintln(w, "node\tquarter\tmemory, MB\tdescriptors\tthreads\tgoroutines\t")
	for _, name := range n.names {
		if !n.enough(name) {
			continue
		}
		for i := range 4 {
			q := n.quarter(name, i)
			fmt.Fprintf(w, "%s\t%d\t%.1f\t%d\t%d\t%d\t\n", name, i+1, float64(q.DataRSS)/(1<<20), q.Descriptors, q.Threads, q.Goroutines)
		}
	}
	_ = w.Flush() // writing to memory cannot fail
	return b.String()
}

// mustBeFlat fails the test if usage grew from the first quarter to the last, beyond an allowance for
// history.
func (n *samples) mustBeFlat(t *testing.T) {
	t.Helper()
	const moreMemory = 24 << 20
	for _, name := range n.names {
		if !n.enough(name) {
			t.Errorf("%s has too few samples: %v", name, n.taken[name])
			continue
		}
		first, last := n.quarter(name, 0), n.quarter(name, 3)
		if last.DataRSS > first.DataRSS+moreMemory {
			t.Errorf("the memory of %s grew from %d to %d MB", name, first.DataRSS>>20, last.DataRSS>>20)
		}
		for _, c := range []struct {
			what        string
			first, last int
			more        int // tolerated growth
		}{
			{"descriptors", first.Descriptors, last.Descriptors, 10},
			// Go keeps idle threads, so one burst of system calls raises this permanently. A leak would
			// add one for each of about a thousand runs, and a blocked thread also keeps a goroutine.
			{"threads", first.Threads, last.Threads, 100},
			{"goroutines", first.Goroutines, last.Goroutines, 20},
		} {
			if c.last > c.first+c.more {
				t.Errorf("the %s of %s grew from %d to %d", c.what, name, c.first, c.last)
			}
		}
	}
}
