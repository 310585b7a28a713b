package scheduler

import (
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/jobspec"
	"github.com/yacron2/yacron2/scheduler/run"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

func TestAdoptedRunHoldsItsJob(t *testing.T) {
	a := idleAgent(t)
	job := a.shell(t, "export", never, "echo again", concurrency(jobspec.Forbid))
	a.Apply(Plan{Jobs: []*jobspec.Job{job}})
	a.adopt(t,
		a.outlive("export", "until [ -e go ]; do sleep 0.01; done; exit 3"),
		a.outlive("removed", "sleep 600"),
	)
	if !a.IsRunning("export") || !a.IsRunning("removed") {
		t.Error("an adopted run does not count as running")
	}
	testutil.Await(t, "PID", func() bool { s, _ := a.Job("export"); return len(s.PIDs) == 1 })
	if _, err := a.Dispatcher.StartJob(t.Context(), "export", StartOptions{}); err == nil {
		t.Error("started in spite of Forbid")
	}
	if err := a.CancelJob(t.Context(), "removed"); err != nil {
		t.Error(err)
	}
	if r := a.lastRun(t, "removed"); r.Outcome != history.Cancelled || r.ID != "old-removed" {
		t.Errorf("cancelled run %+v", r)
	}
	must(t, os.WriteFile(filepath.Join(a.dir, "go"), nil, 0o600))
	testutil.Await(t, "the end", func() bool { return !a.IsRunning("export") })
	r := a.lastRun(t, "export")
	assert.Equal(t, "old-export", r.ID, "ID of the adopted run")
	assert.Equal(t, 2, r.Attempt, "attempt")
	assert.Equal(t, int64(1e9), r.Firing.Unix(), "firing")
	switch { // the exit code is known from Linux 6.15 on
	case r.Outcome == history.Failure && *r.ExitCode == 3:
	case r.Outcome == history.Lost && r.ExitCode == nil && r.FailReason != "":
	default:
		t.Errorf("run %+v", r)
	}
}

// outlive starts a script as an earlier agent would have done, and returns its run.
func (a *agent) outlive(job, script string) history.Run {
	p := run.Start(run.Spec{JobName: job, Argv: []string{"/bin/sh", "-c", script}, Dir: a.dir, Env: []string{"PATH=/bin:/usr/bin"}})
	id := p.Identity()
	return history.Run{ID: "old-" + job, Job: job, Trigger: string(TriggerRetry), Attempt: 2, Process: &id, Firing: time.Unix(1e9, 0).UTC()}
}

func TestAdoptedRunIsReplacedOrCancelled(t *testing.T) {
	a := idleAgent(t)
	a.Apply(Plan{Jobs: []*jobspec.Job{
		a.shell(t, "replaced", never, "echo again", concurrency(jobspec.Replace)),
		a.shell(t, "cancelled", never, "echo again", concurrency(jobspec.Forbid), retries(3, time.Hour, time.Hour)),
	}})
	replaced, cancelled := a.outlive("replaced", "sleep 600"), a.outlive("cancelled", "sleep 600")
	a.adopt(t, replaced, cancelled)
	id, err := a.Dispatcher.StartJob(t.Context(), "replaced", StartOptions{})
	must(t, err)
	if replaced.Process.Alive() {
		t.Error("the new run started while the old one went on")
	}
	// A replaced run leaves no record.
	if r := a.lastRun(t, "replaced"); r.ID != id || r.Outcome != history.Success {
		t.Errorf("run %+v, want %s", r, id)
	}
	if runs := a.history.of("replaced"); len(runs) != 1 {
		t.Errorf("runs %q", runs)
	}
	if err := a.CancelJob(t.Context(), "cancelled"); err != nil {
		t.Error(err)
	}
	s, _ := a.Job("cancelled")
	last := a.lastRun(t, "cancelled")
	assert.Equal(t, cancelled.ID, last.ID, "ID of the cancelled run")
	assert.Equal(t, history.Cancelled, last.Outcome, "outcome")
	assert.Nil(t, s.Retry, "pending retry")
	assert.False(t, cancelled.Process.Alive(), "the cancelled process should have ended")
}

// After a crash of the agent, a service that an @reboot job started is not started again
// beside itself.
func TestAdoptedRebootJobIsNotStartedAgain(t *testing.T) {
	a := idleAgent(t)
	const line = `echo "$YACRON2_JOB_NAME" >> out`
	a.Apply(Plan{Jobs: []*jobspec.Job{
		a.shell(t, "allow", "@reboot", line), a.shell(t, "forbid", "@reboot", line, concurrency(jobspec.Forbid)),
		a.shell(t, "replace", "@reboot", line, concurrency(jobspec.Replace)), a.shell(t, "ended", "@reboot", line),
	}})
	a.adopt(t, a.outlive("allow", "sleep 600"), a.outlive("forbid", "sleep 600"), a.outlive("replace", "sleep 600"))
	started := a.wrote(t, "out", 2)
	slices.Sort(started)
	if !slices.Equal(started, []string{"ended", "replace"}) {
		t.Errorf("started %q", started)
	}
	for _, name := range []string{"allow", "forbid"} {
		decisions := a.Decisions(name)
		require.Len(t, decisions, 1, "decisions of %s", name)
		assert.Equal(t, DecidedRetired, decisions[0].Outcome, "decision of %s", name)
		assert.Equal(t, CodeRunning, decisions[0].Code, "code of the decision of %s", name)
		if err := a.CancelJob(t.Context(), name); err != nil {
			t.Error(err)
		}
	}
}

func TestUnknownExitIsNoFailure(t *testing.T) {
	a := idleAgent(t)
	a.Apply(Plan{Jobs: []*jobspec.Job{a.shell(t, "j", never, "", func(j *jobspec.Job) {
		j.FailsWhen = jobspec.FailsWhen{NonzeroReturn: true}
		j.Retry = jobspec.Retry{Maximum: 3, InitialDelay: time.Hour, MaximumDelay: time.Hour, Multiplier: 1}
	})}})
	a.adopt(t, history.Run{ID: "old", Job: "j", Trigger: string(TriggerSchedule), Attempt: 1, Process: &run.Identity{PID: 1 << 30}})
	r := a.lastRun(t, "j")
	testutil.Await(t, "the end", func() bool { return !a.IsRunning("j") })
	assert.Equal(t, history.Lost, r.Outcome, "outcome")
	assert.Nil(t, r.ExitCode, "exit code")
	assert.NotEmpty(t, r.FailReason, "reason")
	assert.Empty(t, r.Notes, "notes")
	status, _ := a.Job("j")
	assert.Nil(t, status.Retry, "pending retry")
	for {
		if e := <-a.events; e.Kind == RunFinished {
			if e.Permanent || !e.RetryAt.IsZero() {
				t.Errorf("event %+v", e)
			}
			return
		}
	}
}

// adopt starts the agent with runs in its history that no state knows.
func (a *agent) adopt(t *testing.T, runs ...history.Run) {
	for _, r := range runs {
		must(t, a.history.AddStarted(r))
	}
	a.Resume(nil)
	must(t, a.Start(t.Context()))
}

// The next agent goes on with a run that is in the journal: it ends its step, and the round continues.
func TestHandoverDuringARound(t *testing.T) {
	old := idleAgent(t)
	plan := Plan{Jobs: []*jobspec.Job{old.shell(t, "first", never, "echo $YACRON2_ATTEMPT >> out; until [ -e go ]; do sleep 0.01; done; test $YACRON2_ATTEMPT = 2", retries(1, 0, 0)),
		old.shell(t, "step", never, "echo step >> out", after("first"))}}
	old.Apply(plan)
	must(t, old.Start(t.Context()))
	at, _, err := old.Chains.NewRound("first")
	must(t, err)
	_, err = old.Chains.StartRound(t.Context(), "first", at, StartOptions{})
	must(t, err)
	old.Suspend(t.Context())
	handover := old.HandOver()
	must(t, old.Stop(t.Context()))
	dump, err := old.history.Dump()
	must(t, err)

	cfg := old.cfg
	cfg.History, err = history.Restore(dump)
	must(t, err)
	next, err := NewDispatcher(cfg)
	must(t, err)
	next.Apply(plan)
	next.Resume(handover)
	must(t, next.Start(t.Context()))
	defer next.Stop(t.Context())
	must(t, os.WriteFile(filepath.Join(old.dir, "go"), nil, 0o600))
	equal(t, "lines", old.wrote(t, "out", 3), []string{"1", "2", "step"})
}

// The journal has the run's limits, and the next agent counts them from the last contact. That time is measured with
// the machine's clock, which does not advance with the time of this test.
func TestNextAgentContinuesLostAfter(t *testing.T) {
	for name, c := range map[string]struct {
		lastContact *run.Moment // replaces what the first agent has saved
		want        time.Duration
	}{
		"a recent contact":   {want: time.Hour},
		"an earlier contact": {lastContact: new(run.Ago(20 * time.Minute)), want: 40 * time.Minute},
		"an earlier boot":    {lastContact: &run.Moment{Boot: "other"}, want: 10 * time.Second},
	} {
		t.Run(name, func(t *testing.T) {
			bubble(t, func(t *testing.T, h *harness) {
				h.lasts("j", 24*time.Hour)
				job := testJob(t, "j", minuteOne, survivesItsHost, func(j *jobspec.Job) { j.LostAfter = time.Hour })
				h.begin(true, newFakeCoordinator(leading()), job)
				wait(65 * time.Second)
				if c.lastContact != nil {
					value, err := json.Marshal(c.lastContact)
					require.NoError(t, err)
					h.history.LocalKV.Set(lastContactValue, value)
				}

				next := newHarness(t, me, h.history.DB)
				untilEnd := durationOf(next.loop.Ready(next.clock.reading()).Sleep)
				assert.InEpsilon(t, c.want, untilEnd, 0.2, "time until the next agent ends the run")
			})
		})
	}
}

// The earlier agent may have found processes that this agent cannot find any more.
func TestRunThatAnEarlierAgentWasEndingIsNotSeenToEnd(t *testing.T) {
	for name, wasBeingEnded := range map[string]bool{"ended by this agent": false, "ended by both agents": true} {
		t.Run(name, func(t *testing.T) {
			a := idleAgent(t)
			a.Apply(Plan{Jobs: []*jobspec.Job{a.shell(t, "j", never, "true")}})
			left := a.outlive("j", "sleep 600")
			left.Holder = 1
			if wasBeingEnded {
				a.runs.left[left.ID] = journaled{JournalRun: history.JournalRun{Cancellation: history.Cancellation(errOutOfContact)}}
			}
			a.adopt(t, left)
			if !wasBeingEnded {
				require.NoError(t, a.CancelJob(t.Context(), "j"))
			}
			testutil.Await(t, "the end of the run", func() bool { return !a.IsRunning("j") })
			assert.Equal(t, !wasBeingEnded, a.lastRun(t, "j").SeenToEnd, "whether the record proves the end")
		})
	}
}
