package scheduler

import (
	"errors"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/scheduler/history"
)

// awaitingApproval returns a node on which the round of 01:00 waits for the approval "ask".
func awaitingApproval(t *testing.T, co *fakeCoordinator) *harness {
	h, store := newHarness(t), history.NewMemory()
	store.OnChange(func() {})
	h.cfg.History = store
	h.offset.Store(int64(time.Until(oneOClock) - time.Second/2))
	h.begin(true, co, testJob(t, "prepare", "0 5 * * *", policy(election.Leader)),
		testJob(t, "ask", "0 5 * * *", policy(election.Leader), after("prepare"), func(j *Job) { j.Approval = true }))
	t.Cleanup(h.stop)
	h.receive("c", history.Run{ID: "1", Job: "prepare", Firing: oneOClock, Outcome: history.Success})
	return h
}

// readPage merges the newest changes of another node.
func (h *harness) readPage(other *harness) {
	page := other.cfg.History.(*history.DB).Page(1<<20, 1<<20)
	news, _ := h.cfg.History.(*history.DB).Merge(page)
	h.OnRemoteRecords(news)
}

func TestOneOfTwoDecisionsWins(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		co := newFakeCoordinator(leading(time.Now()))
		co.wait = time.Second
		owner := awaitingApproval(t, co)
		nodes := []*harness{awaitingApproval(t, newFakeCoordinator(following())), awaitingApproval(t, newFakeCoordinator(following()))}
		results := []chan error{make(chan error), make(chan error)}
		for i, a := range []Approval{{Job: "ask", By: "anna"}, {Job: "ask", Granted: true}} {
			go func() {
				_, err := nodes[i].Decide(t.Context(), a)
				results[i] <- err
			}()
			wait(time.Millisecond)
			owner.readPage(nodes[i])
		}
		wait(2 * time.Second)
		for _, h := range nodes {
			h.readPage(owner)
		}
		if err := <-results[0]; err != nil {
			t.Errorf("the first decision: %v", err)
		}
		_, late := owner.Decide(t.Context(), Approval{Job: "ask", At: oneOClock, Granted: true})
		for _, err := range []error{<-results[1], late} {
			if !errors.Is(err, ErrNotWaiting) || !strings.HasSuffix(err.Error(), "rejected by anna") {
				t.Errorf("a later decision: %v", err)
			}
		}
		if runs := owner.cfg.History.ClusterRuns("ask", 9); len(runs) != 1 {
			t.Errorf("records: %+v", runs)
		}
	})
}

func TestDecisionThatThePreviousOwnerClaimed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		co := newFakeCoordinator(leading(time.Now()))
		co.answers(func(f election.Firing) election.Verdict {
			if f.At.Equal(oneOClock) {
				return heldBy("ia")
			}
			return heldBy("")
		})
		h := awaitingApproval(t, co)
		if _, err := h.Decide(t.Context(), Approval{Job: "ask", Granted: true}); !errors.Is(err, ErrUnconfirmed) {
			t.Errorf("without Again: %v", err)
		}
		h.wantState("ask", StepWaiting)
		if _, err := h.Decide(t.Context(), Approval{Job: "ask", Granted: true, Again: true}); err != nil {
			t.Errorf("with Again: %v", err)
		}
		h.wantState("ask", StepSucceeded)
	})
}

func TestExpiredProposalIsIgnored(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		owner := awaitingApproval(t, newFakeCoordinator(leading(time.Now())))
		cutOff := awaitingApproval(t, newFakeCoordinator(alone(time.Now())))
		if _, err := cutOff.Decide(t.Context(), Approval{Job: "ask", Granted: true}); !errors.Is(err, ErrUnconfirmed) {
			t.Errorf("without a majority: %v", err)
		}
		owner.readPage(cutOff)
		wait(time.Second)
		owner.wantState("ask", StepWaiting)
	})
}
