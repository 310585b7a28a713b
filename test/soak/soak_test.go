//go:build linux

package soak

import (
	"cmp"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/yacron2/yacron2/test/netcluster"
	"github.com/yacron2/yacron2/test/testcluster"
	"github.com/yacron2/yacron2/test/testutil"
)

const (
	// round is the time between checks of all firings. Votes are kept for ten minutes, so it must be
	// shorter.
	round = 3 * time.Minute
	// watchEvery is the polling interval per job.
	watchEvery = 4 * time.Second
)

func TestSoak(t *testing.T) {
	if os.Getenv("YACRON2_SOAK") == "" {
		t.Skip("only with YACRON2_SOAK=TIME, as make soak sets it: it takes minutes")
	}
	chaos := testcluster.NewChaos(t, "YACRON2_SOAK", "YACRON2_SOAK_SEED", 0)
	var timings []netcluster.Timing
	var all []testcluster.Job
	c := testcluster.New(t, testcluster.Options{Durable: true, Jobs: func(j testcluster.Journal) []testcluster.Job {
		all, timings = plan(j)
		return changed(all, 0)
	}})
	c.Start()
	c.AwaitAgreement(c.Nodes[0].NodeName)

	var watched []string
	for _, timing := range timings {
		watched = append(watched, timing.Job)
	}
	w := netcluster.NewWatch(c, watchEvery, watched...)
	defer w.Stop()
	m := &monkey{Chaos: chaos, watch: w, nodes: c.Nodes, steady: c.Nodes[1], jobs: all}
	samples := newSamples(c)
	defer func() { t.Logf("resource usage:\n%s", samples) }()
	sum := &total{causes: map[string]int{}}
	end := time.Now().Add(m.Duration)
	// Comparing resource usage needs two rounds. The first can overrun while it waits for jobs.
	for rounds := 0; (rounds < 2 || time.Now().Before(end)) && !t.Failed(); rounds++ {
		from := nextFiring()
		m.play(min(round, m.Duration/2, time.Until(end)))
		c.AwaitAgreement(c.Nodes[0].NodeName)
		// Firings are settled a few seconds after their deadlines. After one cycle, every agent has
		// reached its steady number of concurrent runs.
		to := time.Now().UTC()
		samples.take(t, c, to.Add(cycle), to.Add(max(2*cycle, deadline+15*time.Second)))
		audit(t, w, timings, from, to, sum)
		t.Logf("faults so far %v; firings %s", m.Count, sum)
	}
	samples.mustBeFlat(t)
	mustHaveRun(t, c, all)
}

// nextFiring returns the next instant at which all jobs fire, at least a few seconds away: new nodes do not
// vote on firings right after their start.
func nextFiring() time.Time {
	return time.Now().Add(5 * time.Second).Truncate(cycle).Add(cycle).UTC()
}

// total sums the results of all rounds.
type total struct {
	firings, ran, lost int
	causes             map[string]int
}

func (s *total) String() string {
	var b strings.Builder
	fmt.Fprintf(&b, "%d: %d ran, %d did not", s.firings, s.ran, s.lost)
	for _, cause := range slices.Sorted(maps.Keys(s.causes)) {
		fmt.Fprintf(&b, "\n\t%5d  %s", s.causes[cause], cause)
	}
	return b.String()
}

// audit checks all firings in a time range. None may have run twice, and each one that did not run
// must be explained.
func audit(t *testing.T, w *netcluster.Watch, timings []netcluster.Timing, from, to time.Time, sum *total) {
	t.Helper()
	audits, err := w.Audits(from, to, timings...)
	testutil.Must(t, err)
	for i, a := range audits {
		b := a.Report()
		sum.firings += b.Firings
		sum.ran += b.Ran
		sum.lost += len(b.Lost)
		for _, l := range b.Lost {
			sum.causes[cmp.Or(l.Kind(), "unexplained")]++
		}
		if len(b.Duplicates) > 0 {
			t.Errorf("%s ran more than once: %v", timings[i].Job, b.Duplicates)
		}
		if lost := b.Unexplained(); len(lost) > 0 {
			t.Errorf("%s: %d firings were lost without an explanation: %v", timings[i].Job, len(lost), lost)
		}
	}
}

// mustHaveRun fails the test unless every job has run, and those of policy EveryNode on
// all nodes.
func mustHaveRun(t *testing.T, c *testcluster.Cluster, all []testcluster.Job) {
	t.Helper()
	entries := c.Entries()
	byJob := map[string]map[string]int{}
	for _, e := range entries {
		if byJob[e.Job] == nil {
			byJob[e.Job] = map[string]int{}
		}
		byJob[e.Job][e.Node]++
	}
	for _, j := range all {
		nodes := len(byJob[j.Name])
		if nodes == 0 || j.Policy == "EveryNode" && nodes != len(c.Nodes) {
			t.Errorf("%s has run on %d nodes", j.Name, nodes)
		}
	}
	t.Logf("%d runs in all", len(entries))
}
