package archive

import (
	"context"
	"encoding/json"
	"fmt"
	"math"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/internal/timing"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// pull lets a copy the records of another archive, and returns how many were sent.
func pull(t *testing.T, a, from *Archive) (sent int) {
	t.Helper()
	a.cfg.Ask = func(_ context.Context, _ string, q Request) (r Reply, err error) {
		var received Request
		check(t, json.Unmarshal(must(json.Marshal(q)), &received))
		data := must(json.Marshal(must(from.Answer(received))))
		if len(data) > 2*maxReply {
			t.Errorf("a reply has %d bytes", len(data))
		}
		err = json.Unmarshal(data, &r)
		sent += len(r.Records)
		return r, err
	}
	check(t, a.puller.pull(from.cfg.Dir))
	return sent
}

func TestNewNodeCatchesUp(t *testing.T) {
	testutil.Costly(t)
	old, fresh := openOld(t), open(t, Config{})
	want := append(runs("a", 0, 3000, history.Success), missed("b", 1))
	fill(t, old, append(want, annotation("action", "", 1, false))...)
	fill(t, fresh, want[2950:]...)
	old.SetGap(history.Gap{ID: "x", Node: "node-c", From: minute(1), To: minute(2)})
	check(t, old.file.update(func(t *txn) error {
		for n := range 6000 { // more than one reply
			t.putJSON(bucketMarks, fmt.Append(nil, "pruned-", n), mark{Pruned: [2]time.Time{minute(7)}})
		}
		return nil
	}))

	if sent := pull(t, fresh, old); sent != 2951 {
		t.Errorf("%d records were sent", sent)
	}
	wantRecords(t, all(t, fresh, Query{}), want...)
	wantRecords(t, all(t, fresh, Query{Kind: "action"}), annotation("action", "", 1, false))
	coverage := must(fresh.Coverage())
	assert.Less(t, coverage.Since("a"), epoch, "start of the coverage of job a")
	assert.Len(t, coverage.Pruned, 6000, "pruning marks")
	assert.WithinDuration(t, minute(7), coverage.Since("pruned-999"), 0, "start of the coverage of a pruned job")
	assert.Len(t, coverage.Gaps, 1, "gaps")
	if back, again := pull(t, old, fresh), pull(t, fresh, old); back+again != 0 {
		t.Errorf("%d and %d records were sent again", back, again)
	}
}

func TestPrunedRecordsAreNotFetched(t *testing.T) {
	testutil.Costly(t)
	large, small, away := openOld(t), openOld(t), openOld(t)
	pull(t, large, small)
	records := runs("noisy", 0, 5000, history.Success)
	fill(t, large, records...)
	fill(t, small, records...)
	limit(t, small, Limits{MaxAge: today.Sub(minute(10)), MaxSize: 1 << 20})
	kept := all(t, small, Query{})
	failure := with(ran("noisy", 20, history.Failure), func(r *history.Run) { r.ID, r.Attempt = "retry", 2 })
	fill(t, large, failure, ran("other", 5, history.Failure), annotation("plan", "a", 1, true))

	if sent := pull(t, small, large); sent != 2 || len(kept) == len(records) {
		t.Errorf("%d records were sent to a node that has kept %d", sent, len(kept))
	}
	wantRecords(t, all(t, small, Query{}), append(kept, failure)...)
	pull(t, large, small)
	if !must(large.Coverage()).Since("noisy").Before(epoch) {
		t.Error("the node with all records has adopted the mark")
	}
	pull(t, away, small)
	if !must(away.Coverage()).Since("noisy").Equal(must(small.Coverage()).Since("noisy")) {
		t.Error("the node that was away claims to have the pruned records")
	}
}

func TestRecordsThatExpiredDuringADowntimeAreAGap(t *testing.T) {
	away, alsoAway, running, joined := openOld(t), openOld(t), openOld(t), open(t, Config{})
	away.puller.synced = minute(3)
	limit(t, running, Limits{MaxAge: today.Sub(minute(10))})

	pull(t, away, alsoAway)
	pull(t, away, joined)
	assert.Empty(t, must(away.Coverage()).Gaps, "gaps after reading nodes whose records have not expired")

	pull(t, away, running)
	gaps := must(away.Coverage()).Gaps
	require.Len(t, gaps, 1, "gaps")
	assert.WithinDuration(t, minute(3), gaps[0].From, 0, "start of the gap")
	assert.WithinDuration(t, minute(10), gaps[0].To, 0, "end of the gap")
}

func TestRecordsWithLongTextsAreShortened(t *testing.T) {
	a, b := openOld(t), openOld(t)
	fill(t, a, with(ran("a", 1, history.Failure), func(r *history.Run) { r.FailReason = strings.Repeat("x", 1<<20) }))
	pull(t, b, a)
	got := all(t, b, Query{})
	require.Len(t, got, 1, "copied records")
	assert.LessOrEqual(t, len(got[0].Run.FailReason), history.MaxText, "length of the reason")
	assert.Zero(t, pull(t, a, b), "records that were sent back")
}

// On a lease backend, a node has only the pages of the others.
func TestGapsBetweenPages(t *testing.T) {
	now := epoch
	clock := func() time.Time { return now }
	writer, a := history.NewMemoryWith(history.DefaultLimits(), clock), open(t, Config{Now: clock})
	replicaID, _ := writer.ReplicaID()
	unwritten := t.TempDir()
	check(t, open(t, Config{Dir: unwritten, Now: clock}).Close())
	write := func(from, to int) {
		for _, r := range runs("a", from, to, history.Success) {
			check(t, writer.AddRun(*r.Run))
		}
		now = minute(to)
	}
	// read merges a page with the last n changes, or a whole one. The page is a minute old.
	read := func(n int) (gaps []string) {
		now = now.Add(time.Minute)
		page := writer.Replica.Page(replicaID, history.Range{Upto: math.MaxUint64}, 1<<20, 1<<20)
		page.Node, page.Paged, page.After = "node-a", true, 0
		if n > 0 {
			page.Entries = page.Entries[len(page.Entries)-n:]
			page.After = page.Entries[0].Number - 1
		}
		a.cfg.Recent.Replica.Merge(page)
		for _, gap := range must(a.Coverage()).Gaps {
			gaps = append(gaps, fmt.Sprint(gap.Node, " ", int(gap.From.Sub(epoch).Minutes()), "-", int(gap.To.Sub(epoch).Minutes())))
		}
		return gaps
	}
	for _, step := range []struct {
		name           string
		from, to, last int
		want           []string
	}{
		{"the first page", 0, 10, 0, nil},
		{"the next page", 10, 12, 2, nil},
		{"a page was missed", 12, 20, 2, []string{"node-a 11-18"}},
		{"a whole page has its records", 20, 21, 0, nil},
		{"more were missed than a whole page has", 21, 100, 0, []string{"node-a 20-50"}},
		{"later pages", 100, 101, 1, []string{"node-a 20-50"}},
	} {
		write(step.from, step.to)
		if !slices.Equal(read(step.last), step.want) {
			t.Fatalf("%s: got %v, want %v", step.name, read(step.last), step.want)
		}
	}
	// The writer keeps 50 runs of the job, so it has none of those to give.
	older := writer.Replica.Page(replicaID, a.cfg.Recent.Replica.Missing(replicaID)[0], 1<<20, 1<<20)
	older.Paged, older.Asked = true, true
	a.cfg.Recent.Replica.Merge(older)
	if len(a.cfg.Recent.Replica.Missing(replicaID)) > 0 {
		t.Error("it still asks for records that are gone")
	}
	wantRecords(t, all(t, a, Query{}), slices.Concat(runs("a", 0, 21, history.Success), runs("a", 50, 101, history.Success))...)
	check(t, a.Close())
	if c := must(open(t, Config{Dir: a.cfg.Dir, Now: clock}).Coverage()); len(c.Gaps) != 1 {
		t.Errorf("gaps after a restart: %v", c.Gaps)
	}
	if c := must(open(t, Config{Dir: unwritten, Recent: a.cfg.Recent, Now: clock}).Coverage()); len(c.Gaps) != 1 {
		t.Errorf("gaps after a crash before the archive was written: %v", c.Gaps)
	}
}

func TestSlowWorkerSendsItsArchiveInSeveralTurns(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const perByte = time.Second / 6000
		worker, voter := openOld(t), open(t, Config{})
		want := runs("a", 0, 500, history.Success)
		fill(t, worker, want...)
		voter.cfg.Ask = func(ctx context.Context, _ string, q Request) (Reply, error) {
			r := must(worker.Answer(q))
			return r, timing.Sleep(ctx, time.Duration(sizeOf(r))*perByte)
		}
		for more := true; more; {
			more, _ = voter.puller.pullPage("worker")
		}
		wantRecords(t, all(t, voter, Query{}), want...)
	})
}
