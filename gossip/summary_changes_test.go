package gossip

import (
	"fmt"
	"reflect"
	"sync/atomic"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

func TestChangesRebuildTheSummaries(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		own, version := &snapshot{at: time.Now()}, uint64(0)
		var known peerSummaries
		for second := range 10 {
			next := &snapshot{at: own.at.Add(time.Second), jobs: map[string]api.JobSummary{}}
			for job, due := range rapid.MapOf(rapid.IntRange(0, 2), rapid.IntRange(20, 21)).Draw(t, "jobs") {
				next.jobs[fmt.Sprint(job)] = api.JobSummary{ScheduledIn: new(float64(due - second))}
			}
			next.compareWith(own)
			own = next
			if !rapid.Bool().Draw(t, "asks") {
				continue
			}
			changes := own.changesSince(version)
			version = changes.Version
			known = known.with(changes, own.at)
			if got := known.at(own.at); !reflect.DeepEqual(got, own.jobs) {
				t.Fatalf("the peer has %s, want %s", known.jobs, own.changesSince(0).Jobs)
			}
		}
	})
}

func TestCountdownIsNoChange(t *testing.T) {
	first := &snapshot{at: time.Now(), jobs: map[string]api.JobSummary{"job": {ScheduledIn: new(100.0)}}}
	first.compareWith(&snapshot{})
	second := &snapshot{at: first.at.Add(time.Minute), jobs: map[string]api.JobSummary{"job": {ScheduledIn: new(40.01)}}}
	second.compareWith(first)
	if got := second.changesSince(first.version).Jobs; got != nil {
		t.Errorf("changes: %s, want none", got)
	}
}

func TestFleetWithManyJobs(t *testing.T) {
	t.Parallel()
	var running atomic.Bool
	c := newTestCluster(t, often)
	a := c.node("a")
	c.node("b").config.Summaries = func() map[string]api.JobSummary {
		jobs := map[string]api.JobSummary{"busy": {Running: running.Load()}}
		for i := range maxInlineSummaries {
			jobs[fmt.Sprint(i)] = api.JobSummary{}
		}
		return jobs
	}
	c.startAll()
	testutil.Await(t, "the jobs of b", func() bool { return len(a.Fleet()[1].Jobs) > 0 })
	running.Store(true)
	testutil.Await(t, "the change", func() bool { return a.Fleet()[1].Jobs["busy"].Running })
	if got := len(a.Fleet()[1].Jobs); got != maxInlineSummaries+1 {
		t.Errorf("%d jobs after the change, want %d", got, maxInlineSummaries+1)
	}
}
