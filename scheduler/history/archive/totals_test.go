package archive

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/scheduler/history"
)

// lasted returns the record of a job's nth firing, which ran on a node for some minutes.
func lasted(job, node string, n, minutes int, outcome history.Outcome) history.Record {
	return with(ran(job, n, outcome), func(r *history.Run) {
		r.Node = node
		r.StartedAt = minute(n)
		r.FinishedAt = minute(n + minutes)
	})
}

func TestTotals(t *testing.T) {
	threeMissed := missed("idle", 9)
	threeMissed.Missed.First = minute(7)
	threeMissed.Missed.Count = 3
	a := open(t, Config{})
	fill(t, a,
		lasted("spiky", "node-a", 1, 1, history.Success),
		lasted("spiky", "node-b", 2, 50, history.Failure),
		lasted("spiky", "node-a", 3, 2, history.Success),
		lasted("slow", "node-b", 4, 10, history.Success),
		lasted("slow", "node-b", 5, 20, history.Success),
		with(ran("slow", 6, history.Cancelled), func(r *history.Run) { r.StartedAt = time.Time{} }),
		threeMissed,
		annotation("action", "slow", 7, false),
	)
	for name, tt := range map[string]struct {
		query  Query
		byNode bool
		want   []string
	}{
		"by job": {Query{}, false, []string{
			"slow map[cancelled:1 success:2] 15m0s 20m0s, newest 00:06",
			"spiky map[failure:1 success:2] 2m0s 50m0s, newest 00:03",
			"idle map[missed:3] 0s 0s",
		}},
		"by node": {Query{Job: "spiky"}, true, []string{
			"node-b map[failure:1] 50m0s 50m0s, newest 00:02",
			"node-a map[success:2] 1m30s 2m0s, newest 00:03",
		}},
		"a period": {Query{From: minute(3), To: minute(5)}, false, []string{
			"slow map[success:1] 10m0s 10m0s, newest 00:04",
			"spiky map[success:1] 2m0s 2m0s, newest 00:03",
		}},
		"no match": {Query{Node: "node-c"}, false, nil},
	} {
		t.Run(name, func(t *testing.T) {
			var got []string
			for _, total := range must(a.Totals(tt.query, tt.byNode)) {
				text := fmt.Sprint(total.Name, " ", total.Count, total.Median, total.Max)
				if total.Newest != nil {
					text += ", newest " + total.Newest.Firing.Format("15:04")
				}
				got = append(got, text)
			}
			if !slices.Equal(got, tt.want) {
				t.Errorf("got %q, want %q", got, tt.want)
			}
		})
	}
}

func TestLostPollIsAPoll(t *testing.T) {
	poll := func(r *history.Run) { r.PollUntil = minute(60) }
	a := open(t, Config{})
	fill(t, a,
		with(lasted("await", "node-a", 1, 1, history.NotYet), poll),
		lasted("await", "node-a", 2, 2, history.Lost),
		with(lasted("await", "node-a", 3, 3, history.Lost), poll),
	)
	for status, want := range map[string]int{"not-yet": 2, "lost": 1} {
		records, _, err := a.Page(Query{Status: []string{status}}, "", 10)
		require.NoError(t, err)
		assert.Len(t, records, want, "records with the status %s", status)
	}

	onlyTheRun := map[string]int64{"lost": 1}
	assert.Equal(t, onlyTheRun, must(a.Totals(Query{}, false))[0].Count, "totals")
	assert.Equal(t, onlyTheRun, must(a.Summary(Query{From: minute(0)}, time.Hour, 1))[0].Count, "summary")
}

func TestPageFoldsConsecutivePolls(t *testing.T) {
	attempt := func(job string, firing, at int, outcome history.Outcome) history.Record {
		return with(lasted(job, "node-a", at, 0, outcome), func(r *history.Run) {
			r.Firing, r.Attempt = minute(firing), 1+at-firing
			if outcome == history.NotYet {
				r.PollUntil = minute(60)
			}
		})
	}
	a := open(t, Config{})
	fill(t, a,
		attempt("await", 0, 0, history.NotYet),
		attempt("await", 1, 1, history.NotYet), attempt("await", 1, 2, history.NotYet), attempt("await", 1, 3, history.Success),
		attempt("await", 4, 4, history.NotYet), attempt("other", 5, 5, history.Success), attempt("await", 4, 6, history.NotYet),
	)
	var pages [][]int
	for cursor := ""; cursor != "" || pages == nil; {
		records, next, err := a.Page(Query{FoldPolls: true}, cursor, 2)
		require.NoError(t, err)
		var minutes []int
		for _, r := range records {
			minutes = append(minutes, r.Time().Minute())
		}
		pages, cursor = append(pages, minutes), next
	}
	assert.Equal(t, [][]int{{6, 5}, {3, 2}, {0}}, pages, "the minutes of the records on each page")
}

func TestTimelineJoinsCloseRunsOfOneStatus(t *testing.T) {
	a := open(t, Config{})
	fill(t, a,
		lasted("brief", "node-a", 0, 1, history.Success),
		lasted("long", "node-a", 0, 30, history.Success),
		lasted("long", "node-b", 10, 1, history.Success),
		lasted("long", "node-b", 20, 1, history.Success),
		lasted("poll", "node-a", 0, 1, history.Success),
		lasted("poll", "node-a", 2, 1, history.Failure),
		lasted("poll", "node-a", 3, 1, history.Success),
		lasted("poll", "node-a", 7, 1, history.Success),
		missed("poll", 9),
	)
	var got []string
	for _, lane := range must(a.Timeline(Query{}, 2*time.Minute)) {
		for _, s := range lane.Spans {
			got = append(got, fmt.Sprintf("%s %d-%d: %d %s", lane.Job, s.From.Minute(), s.To.Minute(), s.Count, s.Status))
		}
	}
	want := []string{
		"poll 0-4: 2 success", "poll 2-3: 1 failure", "poll 7-8: 1 success", "poll 9-9: 1 missed",
		"long 0-30: 3 success",
		"brief 0-1: 1 success",
	}
	if !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestHostJobIsNotCountedUnderASharedJob(t *testing.T) {
	a := open(t, Config{})
	fill(t, a, lasted("backup", "node-a", 1, 1, history.Success),
		with(lasted("backup", "web", 2, 50, history.Success), func(r *history.Run) { r.HostJob = true }))
	for node, want := range map[string]time.Duration{"": time.Minute, "web": 50 * time.Minute} {
		q := Query{Node: node, From: epoch, Shared: func(string) bool { return true }}
		total, sum := must(a.Totals(q, false))[0], must(a.Summary(q, time.Hour, 1))[0]
		assert.Equal(t, want, total.Median, "median duration on node %q", node)
		assert.Equal(t, want, sum.Total, "total duration on node %q", node)
		assert.Equal(t, want, a.LongestSuccess("backup", node, epoch), "longest success on node %q", node)
	}
}
