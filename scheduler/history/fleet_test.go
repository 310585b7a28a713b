package history

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// fleet feeds a DB with the records of many hosts.
type fleet struct {
	reader *DB
	now    time.Time
	sent   map[string]uint64 // the number of each host's last change
}

func newFleet(reader *DB) *fleet {
	return &fleet{reader: reader, now: reader.Replica.now().Add(-time.Hour), sent: make(map[string]uint64)}
}

func (f *fleet) send(node string, entry Entry) {
	entry.Number = f.sent[node] + 1
	f.reader.Replica.Merge(Batch{ReplicaID: "origin-" + node, Node: node, After: f.sent[node], Upto: entry.Number, Entries: []Entry{entry}})
	f.sent[node] = entry.Number
}

// finish sends a run that has just ended, and returns its ID.
func (f *fleet) finish(run Run) string {
	f.now = f.now.Add(time.Millisecond)
	run.ID = fmt.Sprint(run.Node, "-", f.sent[run.Node])
	run.Firing, run.StartedAt, run.FinishedAt = f.now, f.now, f.now
	f.send(run.Node, Entry{Run: &run})
	return run.ID
}

func (f *fleet) succeedOnOtherHosts(job string) {
	for i := range 2 * DefaultLimits().RunsPerJob {
		f.finish(Run{Job: job, Node: fmt.Sprint("web", i), Outcome: Success})
	}
}

func (f *fleet) knows(id string) bool {
	return slices.ContainsFunc(f.reader.Records(), func(r Record) bool { return r.Run != nil && r.Run.ID == id })
}

func TestNewestFailureOfEachHostOutlastsTheRunsOfOtherHosts(t *testing.T) {
	eachDB(t, DefaultLimits(), func(t *testing.T, db *DB, reopen func() *DB) {
		f := newFleet(db)
		older := f.finish(Run{Job: "updates", Node: "broken", Outcome: Failure})
		newest := f.finish(Run{Job: "updates", Node: "broken", Outcome: Failure})
		f.succeedOnOtherHosts("updates")
		f.reader = reopen()
		assert.False(t, f.knows(older), "the older failure should be evicted")
		require.True(t, f.knows(newest), "the newest failure should be kept")

		f.finish(Run{Job: "updates", Node: "broken", Outcome: Success})
		assert.False(t, f.knows(newest), "the host's success should replace the failure")
	})
}

func TestJobsOfHostsDoNotEvictTheRunsOfSharedJobs(t *testing.T) {
	limits := DefaultLimits()
	limits.Runs = 100
	f := newFleet(NewMemoryWith(limits, time.Now))
	var shared []string
	for range 20 {
		shared = append(shared, f.finish(Run{Job: "dump", Node: "voter", Holder: 1, Outcome: Success}))
	}
	for i := range 150 {
		f.finish(Run{Job: "own", Node: fmt.Sprint("web", i), HostJob: true, Outcome: Success})
	}
	assert.ElementsMatch(t, shared, ids(f.reader.ClusterRuns("dump", 50)), "the runs of the shared job")
	assert.Len(t, f.reader.HostJobs(), 150, "each host should keep its run")
}

func TestJobsOfMembersAreNeverForgotten(t *testing.T) {
	f := newFleet(NewMemory())
	describe := func(node, job string) {
		f.send(node, Entry{Annotation: &Annotation{ID: node + job, Kind: HostJobKind, Job: job, Node: node, HostJob: true, At: f.now}})
	}
	for i := range MaxHostJobs - 1 {
		describe(fmt.Sprint("web", i/100), fmt.Sprint("job", i%100))
	}
	assert.False(t, f.reader.HostJobsAreFull(), "there should be room for one more job")
	describe("last", "job")
	describe("refused", "job")

	jobs := f.reader.HostJobs()
	assert.True(t, f.reader.HostJobsAreFull(), "the limit should be reached")
	assert.Len(t, jobs, MaxHostJobs, "known jobs")
	assert.True(t, slices.Contains(jobs, HostJob{"web0", "job0"}), "the first job should still be known")
}

func TestWatermarksOfMembersAreKept(t *testing.T) {
	f := newFleet(NewMemory())
	var members []string
	for i := range 1024 {
		members = append(members, fmt.Sprint("web", i))
		f.finish(Run{Job: "updates", Node: members[i], Outcome: Success})
	}
	for i := range MarksKept + 1 {
		f.finish(Run{Job: "updates", Node: fmt.Sprint("pod", i), Outcome: Success})
	}
	dropped := f.reader.Replica.DropOldMarks(func() []string { return members })
	require.Len(t, dropped, 1, "dropped watermarks")
	assert.Contains(t, dropped[0], "pod", "the dropped watermark should belong to a former node")
}
