package archive

import (
	"fmt"
	"runtime"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/yacron2/yacron2/core"
	"github.com/yacron2/yacron2/internal/lists"
	"github.com/yacron2/yacron2/scheduler/history"
)

// withRenames returns an archive with one run of each of the jobs old-0, old-1 and so on, which are now new-0, new-1 and so on.
func withRenames(t *testing.T, count int) *Archive {
	a := open(t, Config{})
	var jobs []core.NamedJob
	var records []history.Record
	for n := range count {
		jobs = append(jobs, core.NamedJob{Name: fmt.Sprint("new-", n), RenamedFrom: fmt.Sprint("old-", n)})
		records = append(records, ran(jobs[n].RenamedFrom, n, history.Success))
	}
	fill(t, a, records...)
	a.cfg.Recent.SetNames(core.Names{}.Resolve(jobs, nil, func(string) bool { return false }, core.TimeOf(today)), "")
	return a
}

// allocatedBy returns the bytes that the second call of a function allocates.
func allocatedBy(do func()) uint64 {
	do()
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	do()
	runtime.ReadMemStats(&after)
	return after.TotalAlloc - before.TotalAlloc
}

func TestQueryOfSeveralRenamedJobs(t *testing.T) {
	a := withRenames(t, 12)
	for _, c := range []struct{ patterns, want []string }{
		{[]string{"new-1"}, []string{"old-1"}},
		{[]string{"new-1", "old-2", "old-1"}, []string{"old-2", "old-1"}},
		{[]string{"new-10", "old-1*"}, []string{"old-11", "old-10", "old-1"}},
		{[]string{"old-3", "*w-0"}, []string{"old-3", "old-0"}},
	} {
		records := all(t, a, Query{Job: c.patterns[0], MoreJobs: c.patterns[1:]})
		assert.Equal(t, c.want, lists.Map(records, history.Record.Job), "records for %q", c.patterns)
	}
}

func TestQueryOfOneJobIgnoresOtherRenames(t *testing.T) {
	cost := func(renames int) uint64 {
		a := withRenames(t, renames)
		return allocatedBy(func() { assert.Len(t, all(t, a, Query{Job: "new-1"}), 1, "records") })
	}
	assert.Less(t, cost(1000), 3*cost(10), "bytes allocated with 1,000 renames, against three times those with 10")
}

func TestCoverageDecodesOnlyChangedMarks(t *testing.T) {
	const jobs = 1000
	a := openOld(t)
	markAll := func(until int) {
		check(t, a.file.update(func(t *txn) error {
			for n := range jobs {
				t.markAbsent(fmt.Sprint("job-", n), minute(until))
			}
			return nil
		}))
	}
	for _, until := range []int{1, 2} {
		markAll(until)
		assert.WithinDuration(t, minute(until), must(a.Coverage()).Since("job-7"), 0, "start of the coverage")
	}
	assert.Less(t, allocatedBy(func() { must(a.Coverage()) }), uint64(20*jobs), "bytes allocated for unchanged marks")
}

func TestQueryOfADeletedJobWhoseNameWasTaken(t *testing.T) {
	a := open(t, Config{})
	fill(t, a, ran("a", 0, history.Success), ran("b", 1, history.Failure))
	renamed := []core.NamedJob{{Name: "b", RenamedFrom: "a", HasRecords: func() bool { return true }}}
	a.cfg.Recent.SetNames(core.Names{}.Resolve(renamed, nil, func(string) bool { return false }, core.TimeOf(today.AddDate(1, 0, 0))), "")
	for pattern, want := range map[string]string{"b": "a", "b~old": "b", "*~old": "b"} {
		assert.Equal(t, []string{want}, lists.Map(all(t, a, Query{Job: pattern}), history.Record.Job), "records for %q", pattern)
	}
}
