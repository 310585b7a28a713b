package history

import (
	"cmp"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// epoch is an instant on a whole second, as firings are.
var epoch = time.Date(2031, time.March, 1, 12, 0, 0, 0, time.UTC)

// opener opens one DB; reopen closes it and opens the same again.
type opener struct {
	limits Limits
	now    func() time.Time
	path   string // "": in memory
}

func (o *opener) open(t *testing.T) *DB {
	t.Helper()
	if o.path == "" {
		return NewMemoryWith(o.limits, o.now)
	}
	cfg := DefaultFileConfig(o.path)
	cfg.Limits, cfg.Now = o.limits, o.now
	f, err := OpenFile(cfg)
	if err != nil {
		t.Fatal(err)
	}
	return f
}

// eachDB runs a test with and without a file. Without one, reopen does nothing.
func eachDB(t *testing.T, limits Limits, test func(t *testing.T, s *DB, reopen func() *DB)) {
	now := func() time.Time { return epoch.Add(time.Hour) }
	t.Run("memory", func(t *testing.T) {
		s := NewMemoryWith(limits, now)
		defer s.Close()
		test(t, s, func() *DB { return s })
	})
	t.Run("file", func(t *testing.T) {
		o := opener{limits: limits, now: now, path: filepath.Join(t.TempDir(), "history.db")}
		s := o.open(t)
		defer func() {
			if err := s.Close(); err != nil {
				t.Error(err)
			}
		}()
		test(t, s, func() *DB {
			if err := s.Close(); err != nil {
				t.Fatal(err)
			}
			s = o.open(t)
			return s
		})
	})
}

func finished(job string, n int) Run {
	code := n % 3
	outcome := Success
	reason := ""
	if code != 0 {
		outcome, reason = Failure, fmt.Sprintf("failsWhen=nonzeroReturn and retcode=%d", code)
	}
	at := epoch.Add(time.Duration(n) * time.Second)
	return Run{
		ID: fmt.Sprintf("%s-%d", job, n), Job: job, Firing: at, Trigger: "schedule", Attempt: 1, Node: "a",
		Outcome: outcome, ExitCode: &code, StartedAt: at.Add(1500 * time.Microsecond), FinishedAt: at.Add(time.Duration(n+1) * 100 * time.Millisecond),
		FailReason: reason, Notes: []string{"note"}, UserCPU: 3 * time.Millisecond, SystemCPU: time.Millisecond, MaxRSS: 1 << 20,
	}
}

func ids(runs []Run) []string {
	all := make([]string, len(runs))
	for i, r := range runs {
		all[i] = r.ID
	}
	return all
}

func wantIDs(job string, from, to int) []string {
	all := []string{}
	for i := from; i < to; i++ {
		all = append(all, fmt.Sprintf("%s-%d", job, i))
	}
	return all
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// equalRuns compares times and pointers by value.
func equalRuns(a, b Run) bool {
	code := func(r Run) int {
		if r.ExitCode == nil {
			return 1 << 20
		}
		return *r.ExitCode
	}
	return a.ID == b.ID && a.Job == b.Job && a.Firing.Equal(b.Firing) && a.Trigger == b.Trigger &&
		a.Attempt == b.Attempt && a.Node == b.Node && a.Outcome == b.Outcome && code(a) == code(b) &&
		a.StartedAt.Equal(b.StartedAt) && a.FinishedAt.Equal(b.FinishedAt) && a.FailReason == b.FailReason &&
		slices.Equal(a.Notes, b.Notes) && a.UserCPU == b.UserCPU && a.SystemCPU == b.SystemCPU && a.MaxRSS == b.MaxRSS
}

func TestRuns(t *testing.T) {
	eachDB(t, DefaultLimits(), func(t *testing.T, s *DB, reopen func() *DB) {
		if _, ok := s.LastRun("j"); ok || len(s.Runs("j")) != 0 {
			t.Error("runs of a job that never ran")
		}
		for i := range 60 {
			must(t, s.AddRun(finished("j", i)))
		}
		must(t, s.AddRun(finished("other", 0)))
		abandoned := Run{ID: "x", Job: "other", Trigger: "retry", Attempt: 2, Outcome: Cancelled, FinishedAt: epoch, FailReason: "retry abandoned"}
		must(t, s.AddRun(abandoned))
		for range 2 {
			if got := ids(s.Runs("j")); !slices.Equal(got, wantIDs("j", 10, 60)) {
				t.Errorf("runs %v", got)
			}
			if got := ids(s.RecentRuns("j", 3)); !slices.Equal(got, wantIDs("j", 57, 60)) {
				t.Errorf("recent runs %v", got)
			}
			if got, ok := s.LastRun("j"); !ok || !equalRuns(got, finished("j", 59)) {
				t.Errorf("last run %+v", got)
			}
			other := s.Runs("other")
			if want := []Run{finished("other", 0), abandoned}; !slices.EqualFunc(other, want, equalRuns) {
				t.Errorf("runs of the other job: got %+v, want %+v", other, want)
			}
			s = reopen()
		}
		must(t, s.AddRun(finished("j", 60)))
		if got := ids(s.Runs("j")); !slices.Equal(got, wantIDs("j", 11, 61)) {
			t.Errorf("after reopening: runs %v", got)
		}
	})
}

func TestReturnedRunsAreCopies(t *testing.T) {
	eachDB(t, DefaultLimits(), func(t *testing.T, s *DB, _ func() *DB) {
		must(t, s.AddRun(finished("j", 0)))
		s.Runs("j")[0].ID = "changed"
		if r, _ := s.LastRun("j"); r.ID != "j-0" {
			t.Errorf("id %q", r.ID)
		}
	})
}

func TestMissedFirings(t *testing.T) {
	limits := DefaultLimits()
	limits.MissedPerJob = 5
	eachDB(t, limits, func(t *testing.T, s *DB, reopen func() *DB) {
		for i := range 8 {
			s.AddMissed(Missed{Job: "j", Firing: epoch.Add(time.Duration(i) * time.Second), At: epoch.Add(30 * time.Second), Code: "no-quorum", Reason: "2 of 3 nodes are away"})
		}
		for range 2 {
			got := s.Missed("j", 3)
			require.Len(t, got, 3, "missed firings")
			assert.WithinDuration(t, epoch.Add(5*time.Second), got[0].Firing, 0, "oldest firing")
			assert.Equal(t, "no-quorum", got[2].Code, "code")
			assert.Equal(t, "2 of 3 nodes are away", got[2].Reason, "reason")
			assert.WithinDuration(t, epoch.Add(30*time.Second), got[2].At, 0, "time of the record")
			if n := len(s.Missed("j", 100)); n != 5 {
				t.Errorf("%d missed firings kept", n)
			}
			if len(s.Missed("other", 10)) != 0 {
				t.Error("missed firings of another job")
			}
			s = reopen()
		}
	})
}

func TestBusyJobsMakeRoom(t *testing.T) {
	limits := DefaultLimits()
	limits.RunsPerJob, limits.Runs = 10, 20
	eachDB(t, limits, func(t *testing.T, s *DB, reopen func() *DB) {
		must(t, s.AddRun(finished("monthly", 0)))
		for i := range 100 {
			must(t, s.AddRun(finished("busy", i)))
			must(t, s.AddRun(finished("bee", i)))
		}
		for i := range 5 {
			must(t, s.AddRun(finished(fmt.Sprint("once", i), 0)))
		}
		for range 2 {
			total := 0
			for _, job := range []string{"monthly", "busy", "bee", "once0", "once1", "once2", "once3", "once4"} {
				n := len(s.Runs(job))
				if n == 0 {
					t.Errorf("%s lost its only run", job)
				}
				total += n
			}
			if total != 20 {
				t.Errorf("%d runs kept, the limit is 20", total)
			}
			if r, _ := s.LastRun("busy"); r.ID != "busy-99" {
				t.Errorf("last run %q", r.ID)
			}
			s = reopen()
		}
	})
}

func TestManyNamesAreBounded(t *testing.T) {
	limits := DefaultLimits()
	limits.Runs = 100
	eachDB(t, limits, func(t *testing.T, s *DB, _ func() *DB) {
		for i := range 1000 {
			must(t, s.AddRun(finished(fmt.Sprint("line:", i), 0)))
		}
		kept := 0
		for i := range 1000 {
			kept += len(s.Runs(fmt.Sprint("line:", i)))
		}
		if _, ok := s.LastRun("line:999"); kept != 100 || !ok {
			t.Errorf("%d runs kept, the newest among them: %v", kept, ok)
		}
	})
}

func TestOutput(t *testing.T) {
	limits := DefaultLimits()
	limits.RunsPerJob, limits.Output = 3, 4096
	eachDB(t, limits, func(t *testing.T, s *DB, reopen func() *DB) {
		for i := range 4 {
			r := finished("j", i)
			for n := range 150 {
				r.Output = append(r.Output, Line{Stream: "stdout", Text: fmt.Sprintf("run %d line %d", i, n)})
			}
			must(t, s.AddRun(r))
			if r.Output[0].Text == "" {
				t.Error("the caller's lines were changed")
			}
		}
		big := finished("j", 4)
		big.Output = []Line{{Stream: "stdout", Text: "lost"}, {Stream: "stdout", Text: string(make([]byte, OutputBytes-20))}, {Stream: "stderr", Text: "end"}}
		must(t, s.AddRun(big))
		for range 2 {
			if r, _ := s.LastRun("j"); r.Output != nil {
				t.Error("a run carries its output")
			}
			if got, err := s.Output("j", "j-0"); err != nil || len(got) != 0 {
				t.Errorf("output of a forgotten run: %v, %v", got, err)
			}
			if got, err := s.Output("j", "no-such-run"); err != nil || len(got) != 0 {
				t.Errorf("output of no run: %v, %v", got, err)
			}
			if durable := s.writer != nil; durable {
				got, err := s.Output("j", "j-3")
				require.NoError(t, err)
				require.Len(t, got, OutputLines, "output of j-3")
				assert.Equal(t, Line{Stream: "stdout", Text: "run 3 line 149"}, got[OutputLines-1], "last line of j-3")

				got, err = s.Output("j", "j-4")
				require.NoError(t, err)
				require.Len(t, got, 2, "output of j-4")
				assert.Equal(t, Line{Stream: "stderr", Text: "end"}, got[1], "last line of j-4")
			}
			s = reopen()
		}
	})
}

func TestOutputInMemoryIsBounded(t *testing.T) {
	limits := DefaultLimits()
	limits.Output = 10_000
	s := NewMemoryWith(limits, time.Now)
	for i := range 100 {
		r := finished(fmt.Sprint("j", i), 0)
		r.Output = []Line{{Stream: "stdout", Text: string(make([]byte, 1000))}}
		must(t, s.AddRun(r))
	}
	kept := 0
	for i := range 100 {
		got, err := s.Output(fmt.Sprint("j", i), fmt.Sprintf("j%d-0", i))
		must(t, err)
		kept += len(got)
	}
	if kept != 9 || s.records.outputs.size > 10_000 {
		t.Errorf("output of %d runs kept in %d bytes", kept, s.records.outputs.size)
	}
}

func TestPauses(t *testing.T) {
	eachDB(t, DefaultLimits(), func(t *testing.T, s *DB, reopen func() *DB) {
		for _, p := range []Pause{
			{Job: "b", Since: epoch, Until: epoch.Add(time.Hour), Note: "upgrade", By: "ops"},
			{Job: "a", Since: epoch},
			{Job: "c", Since: epoch, Note: "first"},
			{Job: "c", Since: epoch.Add(time.Minute), Note: "second"},
			{Job: "d", Since: epoch},
		} {
			must(t, s.Pauses.Set(p))
		}
		if found, err := s.Pauses.Clear("d", epoch.Add(time.Hour)); !found || err != nil {
			t.Errorf("found %v, %v", found, err)
		}
		if found, err := s.Pauses.Clear("d", epoch.Add(time.Hour)); found || err != nil {
			t.Errorf("found %v, %v", found, err)
		}
		for range 2 {
			all := s.Pauses.own
			assert.Len(t, all, 3, "pauses")
			assert.Equal(t, "a", all["a"].Job, "job of pause a")
			assert.Equal(t, "b", all["b"].Job, "job of pause b")
			assert.Equal(t, "second", all["c"].Note, "note of pause c")

			ended := s.Pauses.Ended("c")
			require.Len(t, ended, 1, "ended pauses of c")
			assert.WithinDuration(t, epoch.Add(time.Minute), ended[0].Last, 0, "end of the first pause of c")
			assert.Len(t, s.Pauses.Ended("d"), 1, "ended pauses of d")

			p, ok := s.Pause("b")
			require.True(t, ok, "b should be paused")
			assert.Equal(t, "upgrade", p.Note, "note")
			assert.Equal(t, "ops", p.By, "author")
			assert.WithinDuration(t, epoch, p.Since, 0, "start of the pause")
			assert.WithinDuration(t, epoch.Add(time.Hour), p.Until, 0, "end of the pause")
			if !p.Active(epoch.Add(time.Hour-1)) || p.Active(epoch.Add(time.Hour)) {
				t.Error("a pause ends at another instant than its own")
			}
			if p, ok := s.Pause("a"); !ok || !p.Active(epoch.Add(1e6*time.Hour)) {
				t.Error("a pause without an end ended")
			}
			if p, ok := s.Pause("d"); ok || p.Active(epoch) {
				t.Errorf("a cleared pause %+v", p)
			}
			s = reopen()
		}
	})
}

func TestStartedRunsThatEnd(t *testing.T) {
	eachDB(t, DefaultLimits(), func(t *testing.T, s *DB, reopen func() *DB) {
		for i := range 3 {
			must(t, s.AddStarted(finished("j", i)))
		}
		must(t, s.flush(t.Context())) // so that they are in the file
		must(t, s.AddRun(finished("j", 0)))
		must(t, s.DropStarted("j-1"))
		must(t, s.AddRun(finished("j", 2)))
		must(t, s.AddStarted(finished("j", 3))) // never in the file
		must(t, s.DropStarted("j-3"))
		must(t, s.DropStarted("unknown"))
		s = reopen()
		if got := ids(s.Runs("j")); !slices.Equal(got, []string{"j-0", "j-2"}) {
			t.Errorf("runs %v", got)
		}
	})
}

func TestClosedDB(t *testing.T) {
	eachDB(t, DefaultLimits(), func(t *testing.T, s *DB, _ func() *DB) {
		must(t, s.AddRun(finished("j", 0)))
		must(t, s.Close())
		must(t, s.Close())
		_, clearErr := s.Pauses.Clear("j", time.Now())
		for _, err := range []error{
			s.AddRun(finished("j", 1)), s.AddStarted(finished("j", 2)),
			s.DropStarted("x"), s.Pauses.Set(Pause{Job: "j"}), clearErr,
		} {
			if !errors.Is(err, ErrClosed) {
				t.Errorf("error %v, want %v", err, ErrClosed)
			}
		}
		if s.AddMissed(Missed{Job: "j"}) {
			t.Error("a missed firing was added")
		}
		if len(s.Runs("j")) != 1 {
			t.Error("what is in memory can be read no more")
		}
	})
}

func TestConcurrentUse(t *testing.T) {
	limits := DefaultLimits()
	limits.Runs = 60
	eachDB(t, limits, func(t *testing.T, s *DB, reopen func() *DB) {
		var wg sync.WaitGroup
		for w := range 4 {
			wg.Go(func() {
				job := fmt.Sprint("j", w)
				for i := range 200 {
					r := finished(job, i)
					r.Output = []Line{{Stream: "stdout", Text: "x"}}
					s.AddStarted(r)
					s.AddRun(r)
					s.AddMissed(Missed{Job: job, Firing: r.Firing.Add(time.Hour), At: epoch})
				}
			})
			wg.Go(func() {
				for range 200 {
					s.Runs("j0")
					s.LastRun("j1")
					s.Missed("j2", 5)
					s.Pause("j0")
					s.Output("j3", "j3-1")
				}
			})
		}
		wg.Wait()
		s = reopen()
		total := 0
		for w := range 4 {
			runs := s.Runs(fmt.Sprint("j", w))
			total += len(runs)
			if got := ids(runs); !slices.Equal(got, wantIDs(fmt.Sprint("j", w), 200-len(runs), 200)) {
				t.Errorf("runs %v", got)
			}
		}
		if total != limits.Runs {
			t.Errorf("%d runs, want %d", total, limits.Runs)
		}
	})
}

func TestLongLastLineKeepsItsEnd(t *testing.T) {
	got := LastOutput([]Line{{Stream: "stdout", Text: "first"}, {Stream: "stderr", Text: strings.Repeat("ü", OutputBytes) + "end"}})
	if want := []Line{{Stream: "stderr", Text: strings.Repeat("ü", (OutputBytes-len("stderr")-len("end"))/2) + "end", Shortened: true}}; !slices.Equal(got, want) {
		t.Errorf("%d lines: %.20v", len(got), got)
	}
}

// A record that was dropped for room is never within the time for which the records count as complete.
func TestDroppedRecordsAreNotCovered(t *testing.T) {
	limits := DefaultLimits()
	limits.RunsPerJob, limits.MissedPerJob = 2, 2
	now := func() time.Time { return epoch }
	h, other := NewMemoryWith(limits, now), NewMemoryWith(limits, now)

	slow, quick := finished("overlapping", 0), finished("overlapping", 1)
	slow.FinishedAt = quick.FinishedAt.Add(time.Millisecond)
	must(t, cmp.Or(h.AddRun(quick), h.AddRun(slow), h.AddRun(finished("overlapping", 9))))

	inferred := finished("inferred", 3)
	must(t, other.AddRun(inferred))
	inferred.Inferred = true
	must(t, cmp.Or(h.AddRun(finished("inferred", 1)), h.AddRun(finished("inferred", 2)), h.AddRun(inferred)))
	catchUp(t, h, other)

	for n := 1; n <= 3; n++ {
		h.AddMissed(Missed{Job: "backfilled", Firing: finished("", n).StartedAt, At: epoch, Once: true})
	}
	backfill := finished("backfilled", 9)
	backfill.Firing = finished("", 3).StartedAt
	must(t, h.AddRun(backfill))

	for _, job := range []string{"overlapping", "inferred", "backfilled"} {
		if since := h.Trimmed()[job]; since.Before(quick.StartedAt) {
			t.Errorf("the records of %s count as complete since %v", job, since)
		}
	}
	if since := h.RunsSince("inferred"); since.Before(quick.FinishedAt) {
		t.Errorf("the runs count as complete since %v", since)
	}
}
