package alarm

import (
	"testing"
	"time"

	"github.com/stretchr/testify/assert"

	"github.com/yacron2/yacron2/agent/health"
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/scheduler"
	"github.com/yacron2/yacron2/scheduler/jobspec"
	"github.com/yacron2/yacron2/scheduler/schedule"
)

// define adds a healthy job to the list, so that the job does not count as removed.
func (w *problemWorld) define(job string) {
	timeline := health.Timeline{Entry: &api.Job{Name: job, Enabled: true}, Status: &scheduler.JobStatus{Job: &jobspec.Job{Name: job}}}
	var policy health.Policy
	policy.Definition.Schedule, _ = schedule.Parse("@yearly", schedule.DayMatchAnd) // a valid constant
	policy.Definition.Location = time.UTC
	w.list.AddJob(health.Evaluate(policy, timeline, time.Time{}).Checks())
}

func TestNodesTakeTurnsWhenTheSenderCannotDeliver(t *testing.T) {
	w := newProblemWorld(t, "abc", ProblemSettings{})
	w.nodes[0].slow, w.nodes[1].slow = true, true
	w.fail("x")
	w.expect(80*time.Second, "a +x")
	first := w.notifications[0]
	w.expect(time.Minute, "b +x", "c +x")
	last := w.notifications[0]
	assert.Equal(t, first.Alarm, last.Alarm, "c should send the same alarm as a")
	assert.Equal(t, first.List, last.List, "c should send the same list as a")
	assert.False(t, first.Tracker.Needs("chat"), "a should stop trying after c has delivered the message")
	w.list.Problems = nil
	w.expect(30*time.Second, "c -x")
}

func TestReceiverThatHasAcceptedGetsNoDuplicate(t *testing.T) {
	w := newProblemWorld(t, "ab", ProblemSettings{RemindAfter: 10 * time.Minute})
	a := w.nodes[0]
	a.slow, w.nodes[1].slow = true, true
	w.fail("x")
	w.expect(30*time.Second, "a +x")
	if !a.watcher.problems.hasUnnotifiedProblem() {
		t.Error("the problem counts as reported before any receiver has accepted it")
	}
	w.notifications[0].Tracker.Accepted("mail")
	w.expect(2*time.Minute, "b +x")
	tracker := w.notifications[0].Tracker
	assert.False(t, tracker.Needs("mail"), "b should skip the receiver that has accepted the message")
	assert.True(t, tracker.Needs("chat"), "b should send to the receiver that has not accepted the message")
	assert.False(t, a.watcher.problems.hasUnnotifiedProblem(), "the problem should count as reported: %+v", a.db.Alarms.Select(isProblem))
	w.expect(9*time.Minute, "a *x", "b *x") // the broken receiver does not prevent reminders
}

func TestCommandThatTimedOutWithholdsTheHeartbeat(t *testing.T) {
	w := newProblemWorld(t, "b", ProblemSettings{})
	leader, sender := w.nodes[0], w.nodes[1]
	w.enable(leader)
	leader.watcher.Apply(Settings{Beats: true, BeatsNeedDelivery: true})
	sender.slow = true
	w.fail("x")
	w.expect(time.Minute, "b +x")
	w.notifications[0].Tracker.TimedOut("shell")
	w.notifications[0].Done()
	w.beats = nil
	w.expect(5 * time.Minute)
	if repeated := w.notifications[0].Tracker.Needs("shell"); repeated || len(w.beats) > 0 {
		t.Errorf("repeated: %t; heartbeats at %v", repeated, w.beats)
	}
	sender.slow, sender.pending = false, nil
	w.fail("y")
	w.expect(time.Minute, "b +y")
	if len(w.beats) == 0 {
		t.Error("the heartbeat has not resumed")
	}
}

func TestPartlyAcceptedMailDoesNotWithholdTheHeartbeat(t *testing.T) {
	w := newProblemWorld(t, "a", ProblemSettings{})
	a := w.nodes[0]
	a.slow = true
	w.fail("x")
	w.expect(time.Minute, "a +x")
	w.notifications[0].Tracker.PartlyAccepted()
	if a.watcher.problems.hasUnnotifiedProblem() || !w.notifications[0].Tracker.Needs("mail") {
		t.Errorf("the record is %+v", a.db.Alarms.Select(isProblem))
	}
}

func TestRecoveryReplacesARefusedProblem(t *testing.T) {
	w := newProblemWorld(t, "a", ProblemSettings{})
	w.nodes[0].slow = true
	w.fail("x")
	w.expect(time.Minute, "a +x")
	refused := w.notifications[0].Tracker
	w.list.Problems = nil
	w.expect(time.Minute, "a -x")
	w.notifications[0].Tracker.Accepted("chat")
	assert.True(t, refused.Superseded(), "the recovery should supersede the problem: %+v", w.nodes[0].db.Alarms.Select(isProblem))
	assert.False(t, refused.Needs("chat"), "a receiver that has accepted the recovery should not get the problem")
	assert.True(t, refused.Needs("mail"), "a receiver that has not accepted the recovery should still get the problem")
}

func TestRecoveryAfterARelapseIsHeldBack(t *testing.T) {
	w := newProblemWorld(t, "ab", ProblemSettings{HoldBack: 15 * time.Minute})
	w.define("x")
	flap := func(begins, ends []string) {
		t.Helper()
		w.fail("x")
		w.expect(time.Minute, begins...)
		w.list.Problems = nil
		w.expect(time.Minute, ends...)
	}
	flap([]string{"a +x"}, []string{"a -x"})
	flap([]string{"a +x"}, nil)
	w.nodes[0].kill()
	for range 35 {
		flap(nil, nil)
	}
	w.expect(14 * time.Minute)
	w.expect(time.Minute, "b -x")
	w.expect(relapseWindow)
	flap([]string{"b +x"}, []string{"b -x"})
}

func TestRecordFromTheFutureDoesNotDelayMessages(t *testing.T) {
	w := newProblemWorld(t, "a", ProblemSettings{RemindAfter: 10 * time.Minute, HoldBack: time.Hour})
	w.define("x")
	a, key := w.nodes[0], w.fail("x").Key
	rewriteInTheFuture := func(over bool) {
		r, now := a.watcher.problems.problemRecord(key, defaultRoute), w.now
		r.Resolved = over
		w.now = now.AddDate(0, 1, 0)
		a.db.Alarms.Set(r)
		w.now = now
	}
	w.expect(time.Minute, "a +x")
	rewriteInTheFuture(false)
	w.expect(11*time.Minute, "a *x")
	rewriteInTheFuture(true)
	w.expect(time.Minute, "a +x")
	w.list.Problems = nil
	w.expect(time.Minute, "a -x")
}

func TestLeaderWithoutOnProblemWithholdsTheHeartbeatForAFoldedAlert(t *testing.T) {
	w := newProblemWorld(t, "b", ProblemSettings{Fold: true})
	leader, sender := w.nodes[0], w.nodes[1]
	w.enable(leader)
	leader.watcher.Apply(Settings{Beats: true, BeatsNeedDelivery: true})
	sender.slow = true
	w.failOn("x", "h1", "h2")
	w.expect(time.Minute, "b +x")
	w.beats = nil
	w.expect(5 * time.Minute)
	assert.Empty(t, w.beats, "heartbeats while the alert is undelivered")

	sender.slow = false
	w.expect(time.Minute)
	assert.NotEmpty(t, w.beats, "heartbeats after the delivery")
}
