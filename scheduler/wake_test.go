package scheduler

import (
	"testing"
	"time"

	"github.com/yacron2/yacron2/core"
	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/jobspec"
)

// These tests have work that must continue without the help of a next firing.

const everyMonth = "0 1 1 * *"

// behindARunOnC starts a round whose step waits for a manual run on node c. merge takes in further batches of c.
func (h *harness) behindARunOnC(view *election.View) (merge func(history.Batch)) {
	merge = func(b history.Batch) {
		b.ReplicaID, b.Node = "00000000000000cc", "c"
		news, _ := h.history.Replica.Merge(b)
		h.OnRemoteRecords(news)
	}
	h.co = newFakeCoordinator(view)
	h.co.heard = map[core.Holder]string{0xcc: "c"}
	h.begin(true, h.co, testJob(h.t, "first", everyMonth, prefer), testJob(h.t, "step", everyMonth, prefer, after("first")))
	run := &history.Run{ID: "r", Job: "step", Node: "c", Trigger: "manual", Attempt: 1, StartedAt: time.Now(), AloneSince: time.Now()}
	merge(history.Batch{Upto: 1, Entries: []history.Entry{{Number: 1, Run: run}}})
	wait(61 * time.Minute)
	equal(h.t, "starts", append(h.firings("first"), h.firings("step")...), []string{"01:00/1"})
	return merge
}

func TestStepContinuesIfTheEndOfARunWasMissed(t *testing.T) {
	bubble(t, func(t *testing.T, h *harness) {
		h.behindARunOnC(leading())(history.Batch{After: 1, Upto: 2, Whole: true})
		wait(time.Minute)
		equal(t, "step", h.firings("step"), []string{"01:00/1"})
	})
}

func TestStepContinuesWhenAPeerLeavesTheMinority(t *testing.T) {
	bubble(t, func(t *testing.T, h *harness) {
		c := leading().Peers()[1]
		c.DeclaredSize, c.QuorateVouched = 5, nil
		h.behindARunOnC(election.NewView(election.State{Backend: "gossip", NodeName: me, InstanceID: "ib", JobSetID: "v1:x", ElectLeader: true,
			Distribution: election.SingleLeader, ConfiguredSize: 5, Rounds: 10, Peers: []election.Peer{c,
				{Host: "a:1", Status: election.StatusUnreachable}, {Host: "d:1", Status: election.StatusUnreachable}, {Host: "e:1", Status: election.StatusUnreachable}}}))
		h.co.set(cutOff())
		wait(time.Minute)
		equal(t, "step", h.firings("step"), []string{"01:00/1"})
	})
}

func TestFollowerEndsTheStateOfAJobThatBecameAStep(t *testing.T) {
	for _, here := range [][]func(*jobspec.Job){nil, {leader, onNodes(me)}} {
		s := newSharedStore()
		agents(t, 2*time.Hour, func(h *harness) {
			h.begin(true, s.connect(following()), testJob(t, "j", everyHour, here...))
			wait(time.Minute)
		}, func(h *harness) {
			h.cfg.Synced = func() bool { return false }
			h.begin(true, s.connect(following()), testJob(t, "first", everyHour, here...), testJob(t, "j", everyHour, append(here, after("first"))...))
			wait(time.Minute)
			if missed := h.history.Missed("j", 9); len(missed) != 1 || !missed[0].Covers(oneOClock) {
				t.Errorf("missed: %+v", missed)
			}
		})
	}
}

func TestNewStoreIsUsedAfterOneThatStalled(t *testing.T) {
	bubble(t, func(t *testing.T, h *harness) {
		co, jobs := newFakeCoordinator(leading()), []*jobspec.Job{testJob(t, "j", everyMonth, prefer)}
		co.stalled = true
		h.begin(true, co, jobs...)
		for _, next := range []Coordinator{nil, newFakeCoordinator(leading())} {
			wait(time.Minute)
			h.Apply(Plan{Jobs: jobs, Elect: next != nil})
			h.SetCoordinator(next)
		}
		wait(time.Hour)
		if r, ok := h.history.LastRun("j"); !ok || !r.AloneSince.IsZero() {
			t.Errorf("run: %+v", r)
		}
	})
}

func TestRewriteThatIsAskedForDuringAWrite(t *testing.T) {
	bubble(t, func(t *testing.T, h *harness) {
		co := newFakeCoordinator(leading())
		co.wait = 100 * time.Millisecond
		h.begin(true, co, testJob(t, "j", everyHour, leader))
		wait(time.Minute)
		before := co.writes
		for _, pause := range []time.Duration{co.wait / 2, time.Minute} {
			co.watcher.Rewrite("j")
			wait(pause)
		}
		if n := co.writes - before; n != 2 {
			t.Errorf("%d writes", n)
		}
	})
}
