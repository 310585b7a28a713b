package scheduler

import (
	"slices"
	"testing"
	"time"

	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/scheduler/history"
)

// heldBy is the verdict on a firing for which an instance has a majority; "": it is granted.
func heldBy(instance string) election.Verdict {
	if instance == "" {
		return election.Verdict{Outcome: election.Granted}
	}
	return election.Verdict{Outcome: election.Denied, Code: string(election.RefusedTaken), Holder: instance[1:],
		HolderID: instance, Held: true, Reason: "votes are taken"}
}

// another returns a view in which another process answers for node a.
func another(v *election.View) *election.View {
	s := v.State()
	s.Peers = slices.Clone(s.Peers)
	s.Peers[0].InstanceID = "ia2"
	return election.NewView(s)
}

// A firing that did not start is recorded once the cluster has granted this node to do so, or
// when no node can be asked for too long.
func TestMissedFiringsAreClaimed(t *testing.T) {
	none := func() *election.View { return alone(time.Now()) }
	lead := func() *election.View { return leading(time.Now()) }
	for name, c := range map[string]struct {
		due, then func() *election.View // when it is due, and 40 seconds later
		verdict   election.Verdict
		asked     []string
		missed    []string
	}{
		"no quorum, then this node leads":   {none, lead, heldBy(""), []string{"00:01:00"}, []string{"00:01:00 no-quorum"}},
		"no quorum, then another leads":     {none, following, heldBy(""), []string{"00:01:00"}, []string{"00:01:00 no-quorum"}},
		"a node that goes on had it":        {none, following, heldBy("ic"), []string{"00:01:00"}, nil},
		"no quorum for long":                {none, none, heldBy(""), nil, []string{"00:01:00 no-quorum"}},
		"nobody can win the claim":          {none, lead, election.Verdict{Outcome: election.Denied, Code: "fenced"}, []string{"00:01:00"}, []string{"00:01:00 no-quorum"}},
		"voters do not answer":              {none, lead, election.Verdict{Code: election.CodeUnanswered}, nil, []string{"00:01:00 no-quorum"}},
		"the owner goes on and has told it": {following, following, heldBy("ia"), []string{"00:01:00"}, nil},
	} {
		t.Run(name, func(t *testing.T) {
			bubble(t, func(t *testing.T, h *harness) {
				co := newFakeCoordinator(c.due())
				co.answers(func(election.Firing) election.Verdict { return c.verdict })
				h.begin(true, co, testJob(t, "j", "1 0 * * *", policy(election.Leader), startsWithin(20*time.Second)))
				wait(time.Minute + 40*time.Second)
				co.set(c.then())
				wait(5 * time.Minute)
				if c.asked != nil {
					equal(t, "asked", co.askedFor("j"), c.asked)
				}
				equal(t, "missed", h.history.missedOf("j"), c.missed)
				equal(t, "starts", h.runner.of("j"), nil)
			})
		})
	}
}

// A firing is missed if the process that was granted it ended without a record of it. It gets
// the next number, since the holder keeps its claim.
func TestFiringsOfAHolderThatDied(t *testing.T) {
	for name, c := range map[string]struct {
		then   func() *election.View
		within time.Duration // after the deadline
		told   bool          // its node has a record of the run
		missed []string
	}{
		"another process came":  {func() *election.View { return another(following()) }, 20 * time.Second, false, []string{"00:01:00 untold"}},
		"its node has a record": {func() *election.View { return another(following()) }, 20 * time.Second, true, nil},
		"it is out of reach":    {func() *election.View { return leading(time.Now()) }, 3 * time.Minute, false, []string{"00:01:00 untold"}},
		"it is back":            {following, 3 * time.Minute, false, nil},
	} {
		t.Run(name, func(t *testing.T) {
			bubble(t, func(t *testing.T, h *harness) {
				co := newFakeCoordinator(following())
				co.answers(func(f election.Firing) election.Verdict {
					if f.At.Nanosecond() == 0 {
						return heldBy("ia")
					}
					return heldBy("")
				})
				h.begin(true, co, testJob(t, "j", "1 0 * * *", policy(election.Leader), startsWithin(20*time.Second)))
				wait(time.Minute + time.Second)
				co.set(leading(time.Now())) // and asks for it
				wait(5 * time.Second)
				co.set(c.then())
				if c.told {
					h.OnRemoteRecords([]history.Entry{{Run: &history.Run{ID: "r", Job: "j", Firing: time.Date(2000, 1, 1, 0, 1, 0, 0, time.UTC)}}})
				}
				wait(14*time.Second + c.within)
				equal(t, "missed", h.history.missedOf("j"), c.missed)
				equal(t, "starts", h.runner.of("j"), nil)
			})
		})
	}
}

// Votes that were split for good are a loss for a Leader job. The firing of a PreferLeader job is
// claimed under the next number.
func TestSplitVotes(t *testing.T) {
	bubble(t, func(t *testing.T, h *harness) {
		co := newFakeCoordinator(leading(time.Now()))
		co.answers(func(f election.Firing) election.Verdict {
			if f.At.Nanosecond() < 2 {
				return election.Verdict{Outcome: election.Denied, Code: election.CodeSplit, HolderID: "ic", Unclaimable: true}
			}
			return heldBy("")
		})
		h.begin(true, co, testJob(t, "l", "1 0 * * *", policy(election.Leader)), testJob(t, "j", "1 0 * * *", policy(election.PreferLeader)))
		wait(time.Minute + time.Second)
		if starts := h.runner.all(); len(starts) != 1 || starts[0].job != "j" || starts[0].firing != "2000-01-01T00:01:00Z" {
			t.Errorf("started %+v", starts)
		}
		wait(time.Minute)
		equal(t, "missed", h.history.missedOf("j"), nil)
		equal(t, "missed", h.history.missedOf("l"), []string{"00:01:00 split"})
	})
}

// A record of another node settles a firing, also if it arrives before the firing is due here.
func TestRecordsSettleFirings(t *testing.T) {
	for name, at := range map[string]time.Duration{"after it was due": time.Minute + time.Second/10, "before": time.Minute - time.Second} {
		t.Run(name, func(t *testing.T) {
			bubble(t, func(t *testing.T, h *harness) {
				co := newFakeCoordinator(following())
				h.begin(true, co, testJob(t, "j", "1 0 * * *", policy(election.Leader)))
				wait(at)
				h.OnRemoteRecords([]history.Entry{{Run: &history.Run{ID: "r", Job: "j", Firing: time.Date(2000, 1, 1, 0, 1, 0, 0, time.UTC)}}})
				wait(2 * time.Second)
				co.set(leading(time.Now()))
				wait(10 * time.Minute)
				equal(t, "asked", co.askedFor("j"), nil)
				equal(t, "missed", h.history.missedOf("j"), nil)
				equal(t, "told", h.history.told, nil)
			})
		})
	}
}

// A leader that was started after a firing was due is notified of it, and starts it.
func TestLeaderStartedAfterTheFiring(t *testing.T) {
	due := time.Date(2000, 1, 1, 0, 0, 0, 0, time.UTC)
	bubble(t, func(t *testing.T, h *harness) {
		co := newFakeCoordinator(leading(time.Now()))
		h.begin(true, co, testJob(t, "j", "0 0 * * *", policy(election.Leader), startsWithin(20*time.Second)), testJob(t, "k", "5 0 * * *", policy(election.Leader)))
		wait(time.Second)
		h.OnRemoteRecords([]history.Entry{{Open: &history.Missed{Job: "j", Firing: due.Add(-24 * time.Hour)}}, {Open: &history.Missed{Job: "k", Firing: due}}})
		wait(time.Second)
		equal(t, "starts", h.runner.of("j"), nil) // a day is too late
		h.OnRemoteRecords([]history.Entry{{Open: &history.Missed{Job: "j", Firing: due.Add(-time.Hour)}}})
		wait(time.Second)
		equal(t, "asked for k, which was not due then", co.askedFor("k"), nil)
	})
	bubble(t, func(t *testing.T, h *harness) {
		wait(5 * time.Second)
		co := newFakeCoordinator(leading(time.Now()))
		h.begin(true, co, testJob(t, "j", "0 0 * * *", policy(election.Leader), startsWithin(20*time.Second)))
		wait(time.Second)
		h.OnRemoteRecords([]history.Entry{{Open: &history.Missed{Job: "j", Firing: due}}})
		wait(2 * time.Second)
		equal(t, "starts", h.runner.of("j"), []string{"00:00:07"})
	})
	bubble(t, func(t *testing.T, h *harness) { // the follower that sends the reminder
		h.begin(true, newFakeCoordinator(following()), testJob(t, "j", "1 0 * * *", policy(election.Leader)))
		wait(time.Minute + time.Second)
		equal(t, "told", h.history.told, []string{"j 00:01:00 open"})
	})
}

// A PreferLeader job whose claim is not answered does not start if another node reports meanwhile
// that it ran the firing: that node was stopped, and its vote is out of reach.
func TestPreferLeaderRanElsewhere(t *testing.T) {
	bubble(t, func(t *testing.T, h *harness) {
		co := newFakeCoordinator(leading(time.Now()))
		co.answers(func(election.Firing) election.Verdict { return election.Verdict{} })
		h.begin(true, co, testJob(t, "j", "1 0 * * *", policy(election.PreferLeader)))
		wait(time.Minute + preferWait/2)
		if err := h.history.AddRun(history.Run{Job: "j", Firing: time.Date(2000, 1, 1, 0, 1, 0, 0, time.UTC), Outcome: history.Success}); err != nil {
			t.Fatal(err)
		}
		wait(time.Minute)
		equal(t, "starts", h.runner.of("j"), nil)
		equal(t, "missed", h.history.missedOf("j"), nil)
	})
}

// A PreferLeader job is claimed like a Leader job. It starts anyway if no majority answers
// within a second, and if the process that had claimed it is gone.
func TestPreferLeaderClaims(t *testing.T) {
	for name, c := range map[string]struct {
		view    func() *election.View
		verdict election.Verdict
		starts  []string
	}{
		"granted":                  {func() *election.View { return leading(time.Now()) }, heldBy(""), []string{"00:01:00"}},
		"another node has it":      {func() *election.View { return leading(time.Now()) }, heldBy("ic"), nil},
		"its holder is gone":       {func() *election.View { return leading(time.Now()) }, heldBy("ia"), []string{"00:01:03"}},
		"no answers":               {func() *election.View { return leading(time.Now()) }, election.Verdict{}, []string{"00:01:01"}},
		"no majority can be asked": {func() *election.View { return alone(time.Now()) }, election.Verdict{}, []string{"00:01:00"}},
		"refused for good":         {func() *election.View { return leading(time.Now()) }, election.Verdict{Outcome: election.Denied, Code: "fenced"}, []string{"00:01:00"}},
	} {
		t.Run(name, func(t *testing.T) {
			bubble(t, func(t *testing.T, h *harness) {
				co := newFakeCoordinator(c.view())
				co.answers(func(f election.Firing) election.Verdict {
					if f.At.Nanosecond() > 0 {
						return heldBy("")
					}
					return c.verdict
				})
				h.begin(true, co, testJob(t, "j", "1 0 * * *", policy(election.PreferLeader)))
				wait(2 * time.Minute)
				equal(t, "starts", h.runner.of("j"), c.starts)
				equal(t, "missed", h.history.missedOf("j"), nil)
			})
		})
	}
}

// A job can be removed while the firing that another process holds is being claimed.
func TestRemovedWhileClaimed(t *testing.T) {
	bubble(t, func(t *testing.T, h *harness) {
		co := newFakeCoordinator(leading(time.Now()))
		co.wait = 2 * time.Second
		co.answers(func(election.Firing) election.Verdict { return heldBy("ic") })
		h.begin(true, co, testJob(t, "j", "1 0 * * *", policy(election.Leader)))
		wait(time.Minute + time.Second)
		h.Apply(Plan{Elect: true})
		wait(5 * time.Minute)
		equal(t, "asked", co.askedFor("j"), []string{"00:01:00"})
		equal(t, "missed", h.history.missedOf("j"), nil)
	})
}

// Nodes that are restarted in turn pass on what none of them has settled.
func TestOpenFiringIsPassedToANodeThatStarts(t *testing.T) {
	job := testJob(t, "j", "1 0 * * *", policy(election.Leader))
	var seen history.Seen
	agents(t, time.Second, func(h *harness) {
		h.begin(true, newFakeCoordinator(following()), job)
		wait(time.Minute + time.Second)
		seen = *h.Seen()
	}, func(h *harness) {
		h.cfg.Others = func(bool) (history.Seen, bool) { return seen, true }
		h.begin(true, newFakeCoordinator(leading(time.Now())), job)
		wait(time.Minute)
		equal(t, "firings", h.firings("j"), []string{"00:01/1"})
	})
}

// A restarted leader starts all firings that it is reminded of, although it has claimed a newer one.
func TestRemindersAfterANewerClaim(t *testing.T) {
	bubble(t, func(t *testing.T, h *harness) {
		began := time.Now()
		wait(35 * time.Second)
		h.begin(true, newFakeCoordinator(leading(time.Now())), testJob(t, "j", "*/10 * * * * * *", policy(election.Leader), startsWithin(time.Minute)))
		wait(6 * time.Second)
		for range 2 { // repeated reminders start nothing
			for _, second := range []time.Duration{10, 20, 30} {
				h.OnRemoteRecords([]history.Entry{{Open: &history.Missed{Job: "j", Firing: began.Add(second * time.Second)}}})
			}
			wait(2 * time.Second)
		}
		equal(t, "starts", h.runner.of("j"), []string{"00:00:40", "00:00:42", "00:00:42", "00:00:42"})
	})
}

// A node that leads only until it learns of another node's quorum leaves firings to that node.
func TestClaimYieldsToAReturningLeader(t *testing.T) {
	for _, c := range []struct{ onTime, takesOver bool }{{true, true}, {true, false}, {false, true}, {false, false}} {
		bubble(t, func(t *testing.T, h *harness) {
			co := newFakeCoordinator(alone(time.Now()))
			h.begin(true, co, testJob(t, "j", "1 0 * * *", policy(election.Leader), startsWithin(20*time.Second)))
			wait(time.Minute - time.Millisecond)
			if !c.onTime {
				wait(2 * time.Second)
			}
			co.set(leaderReturning())
			wait(contestWait / 2)
			equal(t, "claims", co.askedFor("j"), nil)
			want := []string{"00:01:00"}
			if c.takesOver {
				co.set(following())
				want = nil
			}
			wait(contestWait)
			equal(t, "claims", co.askedFor("j"), want)
		})
	}
}

// leaderReturning is a view in which node a is up, but is not yet known to have a quorum.
func leaderReturning() *election.View {
	s := clusterOf(time.Now(), []string{"c"}, nil).State()
	s.Peers = slices.Clone(s.Peers)
	s.Peers[0].MutualAgreeing = []string{}
	return election.NewView(s)
}

func TestCatchUpAndRetryYieldToAReturningLeader(t *testing.T) {
	agents(t, 0, func(h *harness) {
		co := newFakeCoordinator(following())
		h.begin(true, co, testJob(t, "owed", "1 0 * * *", policy(election.Leader), onMissed(MissedRunAll)),
			testJob(t, "retried", "0 12 * * *", policy(election.Leader), retries(1, time.Minute, time.Minute)))
		h.receive("a", history.Run{ID: "1", Job: "retried", Firing: time.Now(), Outcome: history.Failure, RetryAt: time.Now().Add(time.Minute)})
		co.set(alone(time.Now()))
		wait(10 * time.Minute)
		co.set(leaderReturning())
		wait(contestWait / 2)
		h.started("")
		wait(contestWait)
		equal(t, "starts", append(h.firings("owed"), h.firings("retried")...), []string{"00:01/1", "00:00/2"})
	})
}
