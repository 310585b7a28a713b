package archive

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"go.uber.org/goleak"
	"pgregory.net/rapid"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/internal/jobset"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// epoch is the time of the first record, and today the clock of the archives.
var (
	epoch = time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)
	today = epoch.AddDate(0, 1, 0)
)

func minute(n int) time.Time { return epoch.Add(time.Duration(n) * time.Minute) }

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func check(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// ran returns the record of a job's nth firing.
func ran(job string, n int, outcome history.Outcome) history.Record {
	at := minute(n)
	return history.Record{Run: &history.Run{
		ID: fmt.Sprintf("%012x%x", at.UnixMilli(), appendHash(appendHash(nil, job), job)[:10]), Job: job, Firing: at, Trigger: "schedule", Attempt: 1, Node: "node-a",
		Outcome: outcome, ExitCode: new(0), StartedAt: at.Add(1234567), FinishedAt: at.Add(time.Second + 1234567), UserCPU: 1234000, SystemCPU: 567000,
	}}
}

func missed(job string, n int) history.Record {
	return history.Record{Missed: &history.Missed{Job: job, Firing: minute(n), At: minute(n + 1), Code: "late", Node: "node-a", Once: true}}
}

func annotation(kind, job string, n int, standing bool) history.Record {
	return history.Record{Annotation: &history.Annotation{ID: fmt.Sprint(kind, job, n), Kind: kind, Job: job, At: minute(n), Standing: standing, Data: json.RawMessage(`{"a":1}`)}}
}

// with returns a changed copy of a run.
func with(r history.Record, change func(*history.Run)) history.Record {
	r.Run = new(*r.Run)
	change(r.Run)
	return r
}

// open returns an archive that is not started. Its records are added with fill.
func open(t testing.TB, cfg Config) *Archive {
	if cfg.Dir == "" {
		cfg.Dir = t.TempDir()
	}
	if cfg.Now == nil {
		cfg.Now = func() time.Time { return today }
	}
	if cfg.Recent == nil {
		cfg.Recent = history.NewMemoryWith(history.DefaultLimits(), cfg.Now)
	}
	a := Open(cfg)
	if !a.hasFile() {
		t.Fatal("the archive has no file")
	}
	a.file.db.NoSync, a.file.db.NoGrowSync = true, true
	t.Cleanup(func() { check(t, a.Close()) })
	return a
}

// openOld is open for an archive that was created at epoch.
func openOld(t testing.TB) *Archive {
	now := epoch.Add(-time.Second)
	a := open(t, Config{Now: func() time.Time { return now }})
	now = today
	return a
}

func fill(t testing.TB, a *Archive, records ...history.Record) {
	t.Helper()
	for _, r := range records {
		a.Keep(r)
	}
	check(t, a.flush())
}

func runs(job string, from, to int, outcome history.Outcome) (all []history.Record) {
	for n := from; n < to; n++ {
		all = append(all, ran(job, n, outcome))
	}
	return all
}

func all(t testing.TB, a *Archive, q Query) (records []history.Record) {
	t.Helper()
	for r, err := range a.All(q) {
		check(t, err)
		records = append(records, r)
	}
	return records
}

func texts(records []history.Record) (list []string) {
	for _, r := range records {
		list = append(list, string(must(json.Marshal(r))))
	}
	return list
}

func newestFirst(records []history.Record) []history.Record {
	return slices.SortedFunc(slices.Values(records), func(a, b history.Record) int { return comparePositions(positionOf(b), positionOf(a)) })
}

func wantRecords(t testing.TB, got []history.Record, want ...history.Record) {
	t.Helper()
	if got, want := texts(got), texts(newestFirst(want)); !slices.Equal(got, want) {
		t.Fatalf("got %d records, want %d:\n%.2000s\n%.2000s", len(got), len(want), fmt.Sprint(got), fmt.Sprint(want))
	}
}

// Files and other nodes have positions and packed records, so these must not change.
func TestFormat(t *testing.T) {
	at := time.Unix(1, 0).UTC()
	for _, c := range []struct {
		history.Record
		position, packed string
	}{
		{history.Record{Run: &history.Run{ID: "r", Job: "j", Trigger: "manual", Outcome: history.Lost, FinishedAt: at, Token: 1}},
			"000000003b9aca00489be471bc0a11cd", "\x00r\x01j\rmanual\x0e0" + `,"outcome":"lost","finished":"1970-01-01T00:00:01Z"}}`},
		{history.Record{Missed: &history.Missed{Job: "j", Firing: at, At: at, Code: "late"}},
			"000000003b9aca006081984a812e7d5b", "\x0f" + `j","firing":"1970-01-01T00:00:01Z","at":"1970-01-01T00:00:01Z` + "\x11late\x12\"}}"},
	} {
		packed := must(pack(c.Record))
		text := string(must(marshal(c.Record)))
		assert.Equal(t, c.position, CursorAfter(c.Record), "position of %s", text)
		assert.Equal(t, c.packed, string(packed), "packed record")
		assert.Equal(t, text, string(unpack(nil, packed)), "unpacked record")
	}
}

// The pages of any query have the same records as a filter over a list.
func TestPagesAgreeWithFilter(t *testing.T) {
	var records []history.Record
	for n := range 4000 {
		job := fmt.Sprint("job-", n%300)
		if n >= 1000 && n%10 > 0 { // so many that a query for job-* gives up skipping them
			job = "other"
		}
		r := ran(job, n/2, history.Success)
		r.Run.ID += fmt.Sprint(n)
		switch n % 7 {
		case 1:
			r.Run.Outcome, r.Run.Node = history.Failure, "node-b"
		case 2:
			r.Run.Trigger, r.Run.Firing = "manual", time.Time{}
		case 3:
			r = missed(job+"-missed", n/2)
		}
		records = append(records, r)
	}
	records = append(records, runs("other", 2000, 9000, history.Success)...)
	file := open(t, Config{})
	fill(t, file, append(records, annotation("action", "", 5, false))...)
	recent := history.NewMemoryWith(history.Limits{RunsPerJob: 10_000, Runs: 20_000, MissedPerJob: 1000, Missed: 10_000}, time.Now)
	few := records[:600]
	for _, r := range few {
		if r.Run != nil {
			check(t, recent.AddRun(*r.Run))
		} else {
			recent.AddMissed(*r.Missed)
		}
	}
	sorted := map[*Archive][]history.Record{file: newestFirst(records), Open(Config{Recent: recent}): newestFirst(few)}
	rapid.Check(t, func(r *rapid.T) {
		q := Query{
			Job:     rapid.SampledFrom([]string{"", "*", "job-*", "job-1", "job-1*", "*-missed", "other", "job", "none*"}).Draw(r, "job"),
			Node:    rapid.SampledFrom([]string{"", "", "node-b", "node"}).Draw(r, "node"),
			Status:  rapid.SampledFrom([][]string{nil, nil, {"failure"}, {"missed", "success"}, {"lost"}}).Draw(r, "status"),
			Trigger: rapid.SampledFrom([][]string{nil, nil, {"manual"}}).Draw(r, "trigger"),
		}
		if rapid.Bool().Draw(r, "period") {
			q.From = minute(rapid.IntRange(0, 400).Draw(r, "from"))
			q.To = q.From.Add(time.Duration(rapid.IntRange(0, 500).Draw(r, "length")) * time.Minute)
		}
		limit := rapid.IntRange(1, 60).Draw(r, "limit")
		for a, records := range sorted {
			want := slices.DeleteFunc(slices.Clone(records), func(x history.Record) bool {
				return q.Job != "" && !jobset.Match(q.Job, x.Job()) || q.Node != "" && x.Node() != q.Node ||
					q.Status != nil && !slices.Contains(q.Status, x.Status()) || q.Trigger != nil && (x.Run == nil || x.Run.Trigger != "manual") ||
					x.Time().Before(q.From) || !q.To.IsZero() && !x.Time().Before(q.To)
			})
			for page, cursor := 0, ""; page == 0 || cursor != "" && page < 3; page++ {
				got, next, err := a.Page(q, cursor, limit)
				n := min(limit, len(want))
				require.NoError(r, err, "page %d", page)
				require.Equal(r, texts(want[:n]), texts(got), "records of page %d", page)
				require.Equal(r, n == len(want), next == "", "whether page %d is the last", page)
				cursor, want = next, want[n:]
			}
		}
	})
	if _, _, err := file.Page(Query{}, "abc", 1); !errors.Is(err, ErrCursor) {
		t.Errorf("a bad cursor gives %v", err)
	}
}

func TestBetterRecordWinsInAnyOrder(t *testing.T) {
	own := ran("a", 1, history.Success)
	second := with(own, func(r *history.Run) { r.ID, r.Node = "second", "node-b" })
	lost := with(ran("a", 2, history.Lost), func(r *history.Run) { r.FinishedAt = minute(3) })
	elsewhere := missed("a", 3)
	elsewhere.Missed.Node, elsewhere.Missed.At = "node-b", minute(9)
	want := []history.Record{own, second, lost, missed("a", 3), missed("b", 1)}
	obsolete := []history.Record{
		own, missed("a", 1), elsewhere,
		with(own, func(r *history.Run) { r.Outcome, r.FinishedAt = history.Lost, r.StartedAt }),
		with(own, func(r *history.Run) { r.ID, r.Inferred, r.StartedAt = "inferred", true, time.Time{} }),
		with(lost, func(r *history.Run) { r.FinishedAt = r.StartedAt }),
		with(lost, func(r *history.Run) { r.ID, r.Inferred, r.StartedAt = "granted", true, time.Time{} }),
	}
	a, round := open(t, Config{}), 0
	rapid.Check(t, func(r *rapid.T) {
		round++
		rename := func(records []history.Record) (renamed []history.Record) {
			for _, x := range records {
				if job := fmt.Sprint(round, "-", x.Job()); x.Run != nil {
					x = with(x, func(r *history.Run) { r.Job = job })
				} else {
					x.Missed = new(*x.Missed)
					x.Missed.Job = job
				}
				renamed = append(renamed, x)
			}
			return renamed
		}
		fill(t, a, rename(rapid.Permutation(slices.Concat(want, obsolete)).Draw(r, "order"))...)
		wantRecords(t, all(t, a, Query{Job: fmt.Sprint(round, "-*")}), rename(want)...)
	})
	if got := len(all(t, a, Query{})); got != round*len(want) {
		t.Errorf("the index of all jobs has %d records, want %d", got, round*len(want))
	}
}

func TestRunAndSummary(t *testing.T) {
	a := open(t, Config{})
	slow := with(ran("a", 3, history.Failure), func(r *history.Run) { r.FinishedAt = r.StartedAt.Add(5 * time.Second) })
	several := missed("a", 15)
	several.Missed.First, several.Missed.Count = minute(12), 4
	fill(t, a, ran("a", 1, history.Success), slow, ran("a", 4, history.Lost), several, ran("b", 1, history.Success))
	if got, ok := a.Run("a", slow.Run.ID); !ok || got.Outcome != history.Failure {
		t.Errorf("got %+v, %v", got, ok)
	}
	if _, ok := a.Run("b", slow.Run.ID); ok {
		t.Error("found the run of another job")
	}
	sums := must(a.Summary(Query{Job: "a", From: epoch, To: minute(30)}, 10*time.Minute, 3))
	if got, want := fmt.Sprint(sums), "[{map[failure:1 lost:1 success:1] 2 1s 5s 6s} {map[missed:4] 0 0s 0s 0s} {map[] 0 0s 0s 0s}]"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

// A crash loses the pending records, as does a version without an archive. The next start adds them.
func TestStartAddsWhatHistoryHas(t *testing.T) {
	dir, recent := t.TempDir(), history.NewMemoryWith(history.DefaultLimits(), func() time.Time { return today })
	want := append(runs("a", 0, 40, history.Success), missed("a", 50))
	a := open(t, Config{Dir: dir})
	fill(t, a, want[:10]...)
	check(t, a.Close())
	for _, r := range want[5:40] {
		check(t, recent.AddRun(*r.Run))
	}
	recent.AddMissed(*want[40].Missed)
	check(t, recent.AddAnnotation(*annotation("action", "", 1, false).Annotation))

	a = open(t, Config{Dir: dir, Recent: recent})
	wantRecords(t, all(t, a, Query{}), want...)
	wantRecords(t, all(t, a, Query{Kind: "action"}), annotation("action", "", 1, false))
}

func TestKeepsMoreThanHistory(t *testing.T) {
	a, want := open(t, Config{}), runs("a", 0, 200, history.Success)
	for _, r := range want {
		check(t, a.cfg.Recent.AddRun(*r.Run))
	}
	wantRecords(t, all(t, a, Query{}), want...)
	if c := must(Open(Config{Recent: a.cfg.Recent}).Coverage()); !c.Pruned["a"].Equal(want[150].Run.FinishedAt) {
		t.Errorf("without a file, the records are complete since %v", c.Pruned)
	}
}

func TestDamagedFileIsReplaced(t *testing.T) {
	good := open(t, Config{})
	check(t, good.Close())
	data, page := must(os.ReadFile(good.file.path)), os.Getpagesize()
	for name, content := range map[string][]byte{
		"text": slices.Repeat([]byte("damaged "), 4096), "one page": data[:page], "headers only": data[:2*page],
	} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			path := filepath.Join(dir, "archive.db")
			check(t, os.WriteFile(path, content, 0o600))
			fill(t, open(t, Config{Dir: dir}), ran("a", 1, history.Success))
			if kept, err := os.ReadFile(path + ".damaged"); !slices.Equal(kept, content) {
				t.Errorf("the damaged file was not kept: %v", err)
			}
		})
	}
}

func TestNewerFormatIsLeftAlone(t *testing.T) {
	a := open(t, Config{})
	check(t, a.file.update(func(t *txn) error {
		t.put(bucketMeta, keyFormat, []byte("99"))
		return nil
	}))
	check(t, a.Close())
	path := filepath.Join(a.cfg.Dir, "archive.db")
	before := must(os.ReadFile(path))
	b := Open(a.cfg)
	check(t, b.cfg.Recent.AddRun(*ran("a", 1, history.Success).Run))
	wantRecords(t, all(t, b, Query{}), ran("a", 1, history.Success))
	check(t, b.Close())
	if !slices.Equal(before, must(os.ReadFile(path))) {
		t.Error("the file has changed")
	}
}

func TestFailedWriteIsRepeatedAndShownAsGap(t *testing.T) {
	a, want := openOld(t), runs("a", 1, 3000, history.Success)
	a.file.db.MaxSize = 1 // no growth
	for _, r := range want {
		a.Keep(r)
	}
	if c := must(a.Coverage()); len(c.Gaps) != 1 || !c.Gaps[0].From.Equal(want[0].Time()) {
		t.Errorf("gaps: %v", c.Gaps)
	}
	a.file.db.MaxSize = 0
	check(t, a.flush())
	wantRecords(t, all(t, a, Query{}), want...)
	if c := must(a.Coverage()); len(c.Gaps) != 0 {
		t.Errorf("gaps: %v", c.Gaps)
	}
}

func TestShrinkKeepsConcurrentChanges(t *testing.T) {
	testutil.Costly(t)
	a, want := open(t, Config{}), runs("a", 0, 6000, history.Lost)
	fill(t, a, want...)
	done := make(chan error)
	go func() { done <- a.file.shrink(context.Background()) }()
	for n, shrinking := 0, true; shrinking; n++ {
		want[n%6000] = ran("a", n%6000, history.Success) // replaces the lost one
		want = append(want, ran("b", n, history.Success))
		fill(t, a, want[n%6000], want[len(want)-1])
		select {
		case err := <-done:
			check(t, err)
			shrinking = false
		default:
		}
	}
	want = append(want, ran("c", 0, history.Success))
	fill(t, a, want[len(want)-1])
	wantRecords(t, all(t, a, Query{}), want...)
}

// A crash must not lose a record that has left the history before the next regular write.
func TestEvictionRequestsWrite(t *testing.T) {
	a := open(t, Config{})
	for n, r := range runs("a", 0, 51, history.Success) {
		check(t, a.cfg.Recent.AddRun(*r.Run))
		if (len(a.urgent) > 0) != (n == 50) {
			t.Fatalf("after %d runs, %d writes are requested", n+1, len(a.urgent))
		}
	}
}

func TestEndedFrom(t *testing.T) {
	a := openOld(t)
	long := with(ran("long", 1, history.Success), func(r *history.Run) { r.FinishedAt = minute(5) })
	lost := with(ran("lost", 2, history.Lost), func(r *history.Run) { r.FinishedAt = minute(9) })
	lostEarlier := with(ran("lost", 3, history.Lost), func(r *history.Run) { r.FinishedAt = minute(4) })
	fill(t, a, append(runs("short", 0, 10, history.Success), long, lost, lostEarlier, missed("short", 5))...)
	wantRecords(t, all(t, a, Query{EndedFrom: minute(5), To: minute(6)}), long, lost, ran("short", 5, history.Success))
}
