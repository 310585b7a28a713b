package archive

import (
	"fmt"
	"os"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

const year = 365 * 24 * time.Hour

// limit applies limits as the background does in its first rounds.
func limit(t testing.TB, a *Archive, l Limits) {
	t.Helper()
	a.SetLimits(l)
	for range 3 {
		check(t, a.pruner.check())
	}
}

func fileSize(a *Archive) int64 { return must(os.Stat(a.file.path)).Size() }

func TestPruneByAge(t *testing.T) {
	a := openOld(t)
	rare := ran("rare", 1, history.Success)
	check(t, a.cfg.Recent.AddRun(*rare.Run))
	fill(t, a, runs("a", 0, 200, history.Failure)...)
	fill(t, a, missed("gone", 3), annotation("action", "", 5, false), annotation("action", "", 150, false))
	fill(t, a, annotation("plan", "a", 1, true), annotation("plan", "a", 2, true), annotation("plan", "a", 160, true), annotation("plan", "gone", 1, true), annotation("plan", "gone", 2, false))

	limit(t, a, Limits{MaxAge: today.Sub(minute(100))})
	wantRecords(t, all(t, a, Query{}), append(runs("a", 100, 200, history.Failure), rare)...)
	wantRecords(t, all(t, a, Query{Kind: "action"}), annotation("action", "", 150, false))
	wantRecords(t, all(t, a, Query{Kind: "plan"}), annotation("plan", "a", 2, true), annotation("plan", "a", 160, true))

	limit(t, a, Limits{MaxAge: year})
	if since := must(a.Coverage()).Since("a"); !since.Equal(minute(100)) {
		t.Errorf("complete since %v", since)
	}
}

func TestPruneBySizeInOrder(t *testing.T) {
	testutil.Costly(t)
	a := openOld(t)
	fill(t, a, slices.Concat(runs("noisy", 0, 9000, history.Success), runs("rare", 0, 200, history.Success),
		runs("failing", 0, 4000, history.Failure), runs("rarely-failing", 0, 100, history.Failure))...)
	fill(t, a, annotation("action", "", 0, false))
	check(t, a.cfg.Recent.AddRun(*ran("noisy", 0, history.Success).Run))
	count := func(job string) int { return len(all(t, a, Query{Job: job})) }

	size := fileSize(a) * 3 / 4
	limit(t, a, Limits{MaxAge: year, MaxSize: size})
	noisy := count("noisy")
	require.LessOrEqual(t, noisy, 7000, "runs of the noisy job")
	require.GreaterOrEqual(t, noisy, 1000, "runs of the noisy job")
	require.Equal(t, 200, count("rare"), "runs of the rare job")
	require.Equal(t, 4000, count("failing"), "runs of the failing job")
	require.LessOrEqual(t, fileSize(a), size, "file size")
	first := 9000 - (noisy - 1)
	wantRecords(t, all(t, a, Query{Job: "noisy"}), append(runs("noisy", first, 9000, history.Success), ran("noisy", 0, history.Success))...)
	if c := must(a.Coverage()); !c.Since("noisy").Equal(ran("noisy", first-1, history.Success).Time()) || !c.Since("rare").Before(epoch) {
		t.Errorf("coverage: %+v", c)
	}

	limit(t, a, Limits{MaxAge: year, MaxSize: 1 << 20})
	failing := count("failing")
	require.Equal(t, 1, count("noisy"), "runs of the noisy job")
	require.Zero(t, count("rare"), "runs of the rare job")
	require.Less(t, failing, 4000, "runs of the failing job")
	require.GreaterOrEqual(t, failing, 500, "runs of the failing job")
	require.Equal(t, 100, count("rarely-failing"), "runs of the job that rarely fails")
	require.LessOrEqual(t, fileSize(a), int64(1<<20), "file size")
	wantRecords(t, all(t, a, Query{Kind: "action"}), annotation("action", "", 0, false))
}

func TestFileStaysWithinLimit(t *testing.T) {
	testutil.Long(t, "it writes and prunes 20,000 records")
	const size = 2 << 20
	a := openOld(t)
	a.SetLimits(Limits{MaxAge: year, MaxSize: size})
	for n := range 1000 {
		for job := range 20 {
			a.Keep(ran(fmt.Sprint("job-", job), n, history.Success))
		}
		if n%10 > 0 {
			continue
		}
		check(t, a.flush())
		check(t, a.pruner.check())
		if got := fileSize(a); got > size*11/10 {
			t.Fatalf("%d bytes after %d minutes", got, n)
		}
	}
	if n := len(all(t, a, Query{})); n < 2000 {
		t.Errorf("only %d records are left", n)
	}
}

// files are Outputs in memory.
type files struct {
	ended   []Output
	running int64
}

func (f *files) List() ([]Output, error) { return slices.Clone(f.ended), nil }

func (f *files) Size() int64 {
	size := f.running
	for _, o := range f.ended {
		size += o.Size
	}
	return size
}

func (f *files) Remove(o Output) error {
	f.ended = slices.DeleteFunc(f.ended, func(other Output) bool { return other == o })
	return nil
}

func (f *files) Expire(time.Time) error { return nil }

// Shrink frees a megabyte at most, as if the runs kept printing.
func (f *files) Shrink(excess int64) error {
	f.running -= min(excess, 1<<20)
	return nil
}

func TestOutputGoesFirstAndInOrder(t *testing.T) {
	a, f := openOld(t), new(files)
	a.SetOutputs(f)
	fill(t, a, runs("a", 100, 1100, history.Success)...)
	for n, job := range []string{"old", "failing", "failing", "rare", "noisy", "noisy", "noisy"} {
		f.ended = append(f.ended, Output{Job: job, Run: fmt.Sprint(job, n), At: minute(10 * n), Size: 10 << 20, Failed: job == "failing" || job == "old"})
	}
	for _, step := range []struct {
		megabytes int64
		want      string
	}{
		{100, "[failing1 failing2 rare3 noisy4 noisy5 noisy6]"},
		{50, "[failing1 failing2 rare3 noisy6]"},
		{25, "[failing1 failing2]"},
		{15, "[failing2]"},
		{5, "[]"},
	} {
		limit(t, a, Limits{MaxAge: today.Sub(minute(5)), MaxSize: step.megabytes << 20})
		var left []string
		for _, o := range f.ended {
			left = append(left, o.Run)
		}
		if fmt.Sprint(left) != step.want || a.pruner.outputFull.Load() {
			t.Errorf("with %d MB: got %v, want %s", step.megabytes, left, step.want)
		}
	}
	if n := len(all(t, a, Query{})); n != 1000 {
		t.Errorf("%d records are left", n)
	}
	f.running = 6 << 20
	check(t, a.pruner.check())
	if a.HasRoom() {
		t.Error("there is room although a running job has filled it")
	}
	check(t, a.pruner.check())
	check(t, a.pruner.check())
	if !a.HasRoom() {
		t.Errorf("the running job keeps %d bytes", f.running)
	}
}

func TestClockThatLeapsAheadRemovesNothingAtOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const day = 24 * time.Hour
		now := today
		recent := history.NewMemoryWith(history.DefaultLimits(), func() time.Time { return now })
		a := open(t, Config{Now: func() time.Time { return now }, RetentionTime: recent.RetentionTime})
		fill(t, a, runs("j", 0, 100, history.Success)...)
		a.SetLimits(Limits{MaxAge: 90 * day})
		check(t, a.pruner.check())
		now = today.AddDate(1, 0, 0)
		for _, step := range []struct {
			wait time.Duration
			want int
		}{{time.Second, 100}, {day, 100}, {10 * day, 0}} {
			<-time.After(step.wait)
			now = now.Add(step.wait)
			check(t, a.pruner.check())
			if n := len(all(t, a, Query{})); n != step.want {
				t.Errorf("%d records at %s, want %d", n, now, step.want)
			}
		}
	})
}
