//go:build unix

package agentsim

import (
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// The job is due every minute. After the rename it selects the spare, so that its first run is on a different node.
func TestRenameDuringARunAndBackfill(t *testing.T) {
	for _, p := range places {
		t.Run(p.name, func(t *testing.T) {
			if p.size > 1 {
				testutil.Long(t, "a cluster takes seconds")
			}
			term := newTerminal(t)
			term.pause = 100 * time.Millisecond
			playJobs(t, p, []object{}, func(f *fleet) { f.renameAndBackfill(term) })
		})
	}
}

func (f *fleet) renameAndBackfill(term *terminal) {
	before := object{"name": "warm", "schedule": everyMinute, "command": "90000", "concurrencyPolicy": "Forbid"}
	after := edited(before, object{"name": "web-warm", "renamedFrom": "warm", "command": "1000"})
	if f.spare != nil {
		before["nodes"], after["nodes"] = []string{ownTag}, []string{safeTag}
	}
	desk := f.voters()[len(f.voters())-1]
	f.loadOnAll(object{"jobs": []object{before}})
	first := nextMinute()
	minute := func(n int) time.Time { return first.Add(time.Duration(n) * time.Minute) }
	backfill := "yacron2 run web-warm -node owner -from " + first.UTC().Format(time.RFC3339) + " -to "
	if f.leases {
		desk = f.spare
	}

	sleep(time.Until(first.Add(20 * time.Second)))
	f.loadOnAll(object{"jobs": []object{after}})
	sleep(15 * time.Second)
	for _, n := range f.voters() {
		assert.Len(f.t, get[api.Job](n, "/jobs/web-warm?scope=cluster").RunningOn, 1, "runs in progress according to %s", n)
		assert.Empty(f.t, get[[]api.RemovedRun](n, "/removed-runs"), "runs of removed jobs according to %s", n)
	}
	term.run(desk, backfill+first.UTC().Format(time.RFC3339))

	sleep(time.Until(minute(2).Add(10 * time.Second)))
	assert.Equal(f.t, []string{clock(minute(2))}, f.firingsOf("web-warm"), "firings of the new name, with Forbid")
	result := term.run(desk, backfill+minute(2).UTC().Format(time.RFC3339))
	assert.Equal(f.t, []string{clock(minute(1)), clock(minute(2))}, f.firingsOf("web-warm"), "firings of the new name after:\n%s", result.output)

	old := f.processesOf("warm")
	require.Len(f.t, old, 1, "runs of the former name")
	assert.False(f.t, old[0].cancelled.Load(), "the run of the former name should not be cancelled")
	f.expectOpen(15 * time.Second)
	for _, n := range f.voters() {
		runs := get[api.Runs](n, "/jobs/web-warm/runs?scope=cluster").Runs
		assert.True(f.t, slices.ContainsFunc(runs, func(r api.Run) bool { return r.ID == old[0].id }), "%s should show the run of the former name", n)
	}

	result = term.run(desk, backfill+first.UTC().Format(time.RFC3339)+" -again")
	assert.Contains(f.t, f.firingsOf("web-warm"), clock(first), "firings of the new name after:\n%s", result.output)
}

// firingsOf returns the sorted firings of a job's processes.
func (w *world) firingsOf(job string) (firings []string) {
	for _, p := range w.processesOf(job) {
		firings = append(firings, clock(p.firing))
	}
	slices.Sort(firings)
	return firings
}
