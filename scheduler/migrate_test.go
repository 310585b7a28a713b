package scheduler

import (
	"encoding/json"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/jobspec"
)

// oldWork returns jobs, and records what version 0.2 on node a has left of them when it stopped at 03:00:30.
func oldWork(t *testing.T, db *history.DB) ([]*jobspec.Job, *history.Unfinished) {
	wait(3*time.Hour + 30*time.Second)
	job := func(name string, change ...func(*jobspec.Job)) *jobspec.Job {
		return testJob(t, name, everyHour, append(change, leader)...)
	}
	again := retries(3, time.Hour, time.Hour)
	jobs := []*jobspec.Job{
		job("done"), job("backlog", onMissed(jobspec.MissedRunAll)), job("retry later", again), job("retry now", again),
		job("first"), job("ready", after("first")),
		job("prepare"), job("ask", after("prepare"), func(j *jobspec.Job) { j.Approval = true }), job("send", after("ask")),
	}
	three := oneOClock.Add(2 * time.Hour)
	for _, r := range []history.Run{
		{Job: "done", Outcome: history.Success}, {Job: "first", Outcome: history.Success}, {Job: "prepare", Outcome: history.Success},
		{Job: "retry later", Outcome: history.Failure, RetryAt: three.Add(10 * time.Minute)},
		{Job: "retry now", Outcome: history.Failure, RetryAt: three.Add(40 * time.Second)},
	} {
		r.ID, r.Node, r.Firing, r.Attempt, r.Trigger, r.StartedAt, r.FinishedAt = r.Job, "a", three, 1, "schedule", three, three
		must(t, db.AddRun(r))
	}
	old := &history.Unfinished{Until: time.Now()}
	for _, j := range jobs {
		old.Jobs = append(old.Jobs, j.ScheduleSum())
		if first, owes := map[string]time.Time{"backlog": three.Add(-time.Hour), "ready": three, "ask": three, "send": three}[j.Name]; owes {
			old.Owed = append(old.Owed, history.Owed{Job: j.Name, Schedule: j.ScheduleSum(), Spans: []history.Span{{First: first, Last: three}}})
		}
	}
	return append(jobs, job("new", onMissed(jobspec.MissedRunAll))), old
}

// The work that version 0.2 has left gets records, and nothing starts because of it.
func TestUnfinishedWorkIsRecorded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		db := history.NewMemory()
		jobs, old := oldWork(t, db)
		text, err := json.Marshal(old)
		require.NoError(t, err)
		db.LocalKV.Set(history.UnfinishedValue, text) // as history.OpenFile does
		wait(2 * time.Hour)

		downtime := "05:00:00 down x2"
		missed := map[string][]string{
			"done": {downtime}, "retry later": {downtime}, "retry now": {downtime}, "first": {downtime}, "prepare": {downtime},
			"backlog": {"03:00:00 down x2", downtime},
			"ready":   {"03:00:00 down"}, "ask": {"03:00:00 down"}, "send": {"03:00:00 down"},
		}
		for range 2 { // A restart changes nothing.
			h := newHarness(t, "a", db)
			h.durable = true
			h.begin(false, nil, jobs...)
			wait(15 * time.Minute)
			for _, j := range jobs {
				assert.Empty(t, h.firings(j.Name), "starts of %s", j.Name)
				assert.Equal(t, missed[j.Name], h.history.missedOf(j.Name), "missed firings of %s", j.Name)
			}
			retries := db.Runs("retry later")
			require.Len(t, retries, 2, "records of the job with a pending retry")
			assert.True(t, retries[1].IsDroppedRetry(), "the retry should be recorded as dropped")
			h.stop()
		}
		assert.Nil(t, db.LocalKV.Get(history.UnfinishedValue), "the stored work")
	})
}
