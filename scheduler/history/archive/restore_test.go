package archive

import (
	"bytes"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// restore adds a snapshot of records to an archive.
func restore(t *testing.T, to *Archive, records ...history.Record) Restored {
	from := openOld(t)
	fill(t, from, records...)
	before, announced := len(all(t, to, Query{})), 0
	n := must(to.Restore(t.Context(), bytes.NewReader(saved(t, from)), func(records int) {
		announced = records
		if len(all(t, to, Query{})) != before {
			t.Error("records were added before the restore was announced")
		}
	}))
	if announced != len(records) {
		t.Errorf("%d of %d records were announced", announced, len(records))
	}
	return n
}

func TestRestoreReplacesNothing(t *testing.T) {
	a := openOld(t)
	failed, action := ran("a", 1, history.Failure), annotation("action", "", 5, false)
	fill(t, a, failed, missed("a", 2), action)
	check(t, a.cfg.Recent.AddStarted(*ran("a", 3, "").Run))

	edited := *action.Annotation
	edited.At = edited.At.Add(-time.Second)
	edited.Data = []byte(`"edited"`)
	n := restore(t, a, history.Record{Annotation: &edited}, ran("a", 2, history.Success), ran("a", 3, history.Success),
		with(failed, func(r *history.Run) { r.Outcome, r.FinishedAt = history.Success, r.FinishedAt.Add(time.Second) }),
		with(ran("a", 4, history.Success), func(r *history.Run) { r.Firing = today.Add(24 * time.Hour) }))
	if n != (Restored{Records: 5, Conflicting: 4, Future: 1}) {
		t.Errorf("got %+v", n)
	}
	wantRecords(t, all(t, a, Query{}), failed, missed("a", 2))
	wantRecords(t, all(t, a, Query{Kind: "action"}), action)
}

func TestRestoreFindsNoConflictInAnEqualAnnotation(t *testing.T) {
	a := openOld(t)
	own := annotation("schedules", "", 5, false)
	fill(t, a, own)

	saved := *own.Annotation
	saved.At = saved.At.Add(-time.Minute)
	saved.Node = "lost"
	if n := restore(t, a, history.Record{Annotation: &saved}); n != (Restored{Records: 1}) {
		t.Errorf("got %+v", n)
	}
	wantRecords(t, all(t, a, Query{Kind: "schedules"}), own)
}

func TestRestoreShortensRecords(t *testing.T) {
	a, long := openOld(t), strings.Repeat("x", 1<<20)
	n := restore(t, a, with(ran("a", 1, history.Failure), func(r *history.Run) {
		r.FailReason, r.By, r.Notes, r.Uses = long, long, []string{long}, []history.Limit{{Name: long}}
	}))
	size := sizeOf(all(t, a, Query{}))
	if n != (Restored{Records: 1, Added: 1, Shortened: 1}) || size > 4*history.MaxText {
		t.Errorf("got %+v in %d bytes", n, size)
	}
}

func TestRestoreStopsBeforeItCausesPruning(t *testing.T) {
	const limit = 512 << 10
	a := open(t, Config{})
	a.SetLimits(Limits{MaxAge: 2 * today.Sub(epoch), MaxSize: limit})
	began := must(a.Coverage()).Began
	n := restore(t, a, runs("a", 0, 5000, history.Success)...)
	kept := len(all(t, a, Query{}))
	assert.NotZero(t, kept, "kept records")
	assert.NotZero(t, n.NoRoom, "records that did not fit")
	assert.Equal(t, Restored{Records: 5000, Added: kept, NoRoom: 5000 - kept}, n, "result of the restore")
	if used, _ := a.file.usage(); used > limit/100*pruneAbove {
		t.Errorf("%d of %d bytes are used", used, limit)
	}
	if c := must(a.Coverage()); !c.Began.Equal(began) {
		t.Errorf("the records count as complete since %v", c.Began)
	}
}

func TestRestoreWithoutRoomKeepsTheNewest(t *testing.T) {
	testutil.Costly(t)
	records := runs("a", 0, 6000, history.Success)
	for name, snapshot := range map[string][]history.Record{
		"in the order of time":      records,
		"old records arrived later": slices.Concat(records[3000:], records[:3000]),
	} {
		t.Run(name, func(t *testing.T) {
			a := open(t, Config{})
			a.SetLimits(Limits{MaxAge: 2 * today.Sub(epoch), MaxSize: 2560 << 10})
			n := restore(t, a, snapshot...)
			if n.Added <= chunk || n.NoRoom == 0 {
				t.Fatalf("got %+v", n)
			}
			wantRecords(t, all(t, a, Query{}), asRestored(records[n.NoRoom:]...)...)
		})
	}
}

// asRestored returns records with the mark of a restore.
func asRestored(records ...history.Record) (marked []history.Record) {
	for _, r := range records {
		r.Restored = true
		marked = append(marked, r)
	}
	return marked
}

// An edited snapshot is restored on a node that lacks the originals.
func TestRestoredRecordsLoseToTheirOriginalsOnAllNodes(t *testing.T) {
	voter, worker := openOld(t), openOld(t)
	failed, reworded, action := ran("a", 1, history.Failure), ran("a", 2, history.Failure), annotation("action", "", 5, false)
	fill(t, voter, failed, reworded, missed("a", 3), action)
	edited := *action.Annotation
	edited.At = edited.At.Add(-time.Second)
	invented := ran("a", 3, history.Success)
	restore(t, worker, history.Record{Annotation: &edited}, invented,
		with(failed, func(r *history.Run) { r.Outcome, r.FinishedAt = history.Success, r.FinishedAt.Add(time.Second) }),
		with(reworded, func(r *history.Run) { r.FailReason = "another reason" }))

	pull(t, voter, worker)
	pull(t, worker, voter)
	for _, a := range []*Archive{voter, worker} {
		wantRecords(t, all(t, a, Query{}), append(asRestored(invented), failed, reworded, missed("a", 3))...)
		wantRecords(t, all(t, a, Query{Kind: "action"}), action)
	}
}
