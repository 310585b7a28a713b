package scheduler

import (
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/scheduler/history"
)

// due is when the job of most histories fires.
var due = time.Date(2000, 1, 1, 0, 1, 0, 0, time.UTC)

func prefer() func(*Job) { return policy(election.PreferLeader) }

// firstTaken: node a has won the first claim, the next number is free.
func firstTaken(f election.Firing) election.Verdict {
	if f.At.Nanosecond() == 0 {
		return heldBy("ia")
	}
	return heldBy("")
}

func pendingWith(code string) func(election.Firing) election.Verdict {
	return func(election.Firing) election.Verdict { return election.Verdict{Code: code} }
}

// What must not happen to a firing although records, reminders or answers are late or lost, nodes run
// an earlier version, or configurations and clocks change at the wrong moment.
func TestFiringsInOddHistories(t *testing.T) {
	run := func(name string, view *election.View, then func(t *testing.T, h *harness, co *fakeCoordinator)) {
		t.Run(name, func(t *testing.T) { bubble(t, func(t *testing.T, h *harness) { then(t, h, newFakeCoordinator(view)) }) })
	}
	run("a released leader runs it and tells nothing", following(), func(t *testing.T, h *harness, co *fakeCoordinator) {
		h.cfg.Silent = func(node string) bool { return node == "a" }
		h.begin(true, co, testJob(t, "j", "1 0 * * *", prefer()), testJob(t, "l", "1 0 * * *", policy(election.Leader)))
		wait(3 * time.Minute)
		equal(t, "missed", h.history.missedOf("l"), nil)
		equal(t, "missed", h.history.missedOf("j"), nil)
	})
	run("a released leader ran it, and stops 25 s later", following(), func(t *testing.T, h *harness, co *fakeCoordinator) {
		h.cfg.Silent = func(node string) bool { return node == "a" }
		h.begin(true, co, testJob(t, "j", "1 0 * * *", prefer()))
		wait(time.Minute + 25*time.Second)
		co.set(clusterOf(time.Now(), nil, []string{"a"}))
		wait(time.Minute)
		equal(t, "starts", h.runner.of("j"), nil)
	})
	run("a released leader ran it while this node started, and stops 3 s later", election.NewView(election.State{
		Backend: "gossip", NodeName: me, InstanceID: "i" + me, ElectLeader: true, Distribution: election.SingleLeader, ConfiguredSize: 3,
		Peers: []election.Peer{{Host: "a:1", Status: election.StatusUnknown}, {Host: "c:1", Status: election.StatusUnknown}},
	}), func(t *testing.T, h *harness, co *fakeCoordinator) {
		h.cfg.Silent = func(node string) bool { return node == "a" }
		h.begin(true, co, testJob(t, "j", "1 0 * * *", prefer()))
		wait(time.Minute + 100*time.Millisecond)
		co.set(following())
		wait(3 * time.Second)
		co.set(clusterOf(time.Now(), nil, []string{"a"}))
		wait(time.Minute)
		equal(t, "starts", h.runner.of("j"), nil)
	})
	run("startingDeadline 0 and no majority", leading(due), func(t *testing.T, h *harness, co *fakeCoordinator) {
		co.answers(pendingWith("not-leader"))
		h.begin(true, co, testJob(t, "j", "1 0 * * *", prefer(), startsWithin(0)))
		wait(3 * time.Minute)
		if len(h.runner.of("j")) != 1 {
			t.Error("not started; missed", h.history.missedOf("j"))
		}
	})
	run("the former holder of a lease ran it, its record did not fit", leased(election.Lease{Holder: "a", HolderID: "7"}), func(t *testing.T, h *harness, co *fakeCoordinator) {
		co.answers(func(f election.Firing) election.Verdict {
			if f.At.Nanosecond() == 0 {
				return heldBy("a7")
			}
			return heldBy("")
		})
		h.begin(true, co, testJob(t, "j", "1 0 * * *", prefer()))
		wait(time.Minute + 5*time.Second)
		co.set(leased(election.Lease{Holder: "b", HolderID: "9"}))
		wait(time.Minute)
		equal(t, "starts", h.runner.of("j"), nil)
	})
	run("a record arrives during the claim", leading(due), func(t *testing.T, h *harness, co *fakeCoordinator) {
		co.answers(firstTaken)
		co.wait = 300 * time.Millisecond
		h.begin(true, co, testJob(t, "j", "1 0 * * *", prefer()))
		wait(time.Minute + 100*time.Millisecond)
		r := history.Run{ID: "r", Job: "j", Firing: due, Outcome: history.Success}
		_ = h.history.AddRun(r)
		h.OnRemoteRecords([]history.Entry{{Run: &r}})
		wait(time.Minute)
		equal(t, "starts", h.runner.of("j"), nil)
	})
	run("a skip arrives 5 ms after the instant, before the tick", following(), func(t *testing.T, h *harness, co *fakeCoordinator) {
		late := &lateView{fakeCoordinator: co, gate: make(chan struct{}, 1)}
		h.begin(true, late, testJob(t, "j", "1 0 * * *", policy(election.Leader)))
		wait(59 * time.Second)
		late.gate <- struct{}{}
		wait(time.Second + 5*time.Millisecond)
		h.OnRemoteRecords([]history.Entry{{Skipped: &history.Missed{Job: "j", Firing: due}}})
		<-late.gate
		wait(time.Minute)
		equal(t, "missed", h.history.missedOf("j"), nil)
	})
	run("a reminder reaches the node that has skipped the firing", leading(due), func(t *testing.T, h *harness, co *fakeCoordinator) {
		h.runner.behave = func(string, int) behaviour { return behaviour{lasts: time.Minute + 800*time.Millisecond} }
		h.begin(true, co, testJob(t, "j", "1,2 0 * * *", policy(election.Leader), concurrency(Forbid)))
		wait(2*time.Minute + 600*time.Millisecond)
		equal(t, "told", h.history.told, []string{"j 00:02:00 skipped"})
		h.OnRemoteRecords([]history.Entry{{Open: &history.Missed{Job: "j", Firing: due.Add(time.Minute)}}}) // the skip was lost
		wait(30 * time.Second)
		equal(t, "starts", h.runner.of("j"), []string{"00:01:00"})
	})
	run("nobody holds the lease for 1.5 s", leased(election.Lease{Holder: "a", HolderID: "7"}), func(t *testing.T, h *harness, co *fakeCoordinator) {
		co.answers(pendingWith("not-holder"))
		h.begin(true, co, testJob(t, "j", "1 0 * * *", prefer()))
		wait(time.Minute + 10*time.Second)
		co.set(leased(election.Lease{Fresh: true}))
		wait(1500 * time.Millisecond)
		co.set(leased(election.Lease{Holder: "c", HolderID: "9"}))
		wait(time.Minute)
		equal(t, "starts beside the new leader", h.runner.of("j"), nil)
	})
	run("the holder told that it stops, and was killed", following(), func(t *testing.T, h *harness, co *fakeCoordinator) {
		co.answers(firstTaken)
		h.begin(true, co, testJob(t, "j", "1 0 * * *", policy(election.Leader)))
		wait(time.Minute + time.Second)
		co.set(clusterOf(time.Now(), nil, []string{"a"}))
		wait(5 * time.Second)
		s := leading(time.Now()).State()
		s.Peers = slices.Clone(s.Peers)
		s.Peers[0].Stopping = true // election.Observe keeps it for a process that is gone
		co.set(election.NewView(s))
		wait(10 * time.Minute)
		equal(t, "missed", h.history.missedOf("j"), []string{"00:01:00 untold"})
	})
	run("nobody answers in time, and then it was granted to another node", leading(due), func(t *testing.T, h *harness, co *fakeCoordinator) {
		co.answers(pendingWith("unsettled"))
		h.begin(true, co, testJob(t, "j", "1 0 * * *", policy(election.Leader), startsWithin(10*time.Second)))
		wait(time.Minute + 11*time.Second)
		asked := len(co.askedFor("j"))
		co.answers(func(election.Firing) election.Verdict { return heldBy("ic") })
		wait(10 * time.Minute)
		if len(co.askedFor("j")) == asked {
			t.Error("the cluster was not asked whether it may be recorded")
		}
		equal(t, "missed", h.history.missedOf("j"), nil)
		equal(t, "starts", h.runner.of("j"), nil)
	})
	run("claims that wait", leading(due), func(t *testing.T, h *harness, co *fakeCoordinator) {
		var pauses atomic.Int64
		h.cfg.Random = func() float64 { pauses.Add(1); return 0.5 }
		co.answers(pendingWith("size"))
		h.begin(true, co, testJob(t, "j", "1 0 * * *", policy(election.Leader)))
		wait(time.Minute + 20*time.Millisecond)
		co.set(conflicted())
		wait(time.Second)
		pauses.Store(0)
		if wait(10 * time.Second); pauses.Load() > 100 {
			t.Error(pauses.Load(), "passes in 10 s")
		}
	})
	run("an old reminder reaches a node that was restarted", following(), func(t *testing.T, h *harness, co *fakeCoordinator) {
		h.begin(true, co, testJob(t, "j", "* * * * *", policy(election.Leader)))
		wait(time.Second)
		h.OnRemoteRecords([]history.Entry{{Open: &history.Missed{Job: "j", Firing: due.Add(-48 * time.Hour)}}})
		wait(30 * time.Second)
		equal(t, "missed", h.history.missedOf("j"), nil)
	})
	run("a reload changes the schedule before a loss is recorded", alone(due), func(t *testing.T, h *harness, co *fakeCoordinator) {
		h.begin(true, co, testJob(t, "j", "1 0 * * *", policy(election.Leader)))
		wait(time.Minute + 50*time.Second)
		h.Apply(Plan{Jobs: []*Job{testJob(t, "j", "2 3 * * *", policy(election.Leader))}, Elect: true})
		wait(10 * time.Minute)
		equal(t, "missed", h.history.missedOf("j"), []string{"00:01:00 no-quorum"})
	})
	run("the clock is set back by 1.5 s after a claim has failed", leading(due), func(t *testing.T, h *harness, co *fakeCoordinator) {
		co.answers(pendingWith(""))
		h.begin(true, co, testJob(t, "j", "1 0 * * *", policy(election.Leader)))
		wait(time.Minute + 31*time.Second)
		h.offset.Store(int64(-1500 * time.Millisecond))
		co.set(leading(due))
		wait(10 * time.Minute)
		if len(h.history.missedOf("j")) != 1 {
			t.Error("no record:", h.verdicts("j"))
		}
	})
}

// lateView delays the loop while gate is full.
type lateView struct {
	*fakeCoordinator
	gate chan struct{}
}

func (c *lateView) View() *election.View {
	c.gate <- struct{}{}
	<-c.gate
	return c.fakeCoordinator.View()
}
