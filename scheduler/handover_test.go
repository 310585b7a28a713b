package scheduler

import (
	"slices"
	"testing"
	"time"

	"github.com/yacron2/yacron2/scheduler/jobspec"
)

// upgradeInPlace hands over to a new agent with the same history, which has yet to begin.
func upgradeInPlace(h *harness, plan Plan) *harness {
	h.Suspend(h.t.Context())
	handover := h.HandOver()
	h.stop()
	next := newHarness(h.t, me, h.history.DB)
	next.Apply(plan)
	next.Resume(handover)
	return next
}

func TestFiringsDuringAnUpgradeInPlaceStartLate(t *testing.T) {
	bubble(t, func(t *testing.T, h *harness) {
		job := testJob(t, "j", "1-3 * * * *", func(j *jobspec.Job) { j.StartingDeadline = 10 * time.Minute })
		h.begin(false, nil, job)
		wait(time.Second)
		h.Suspend(t.Context())
		handover := h.HandOver()
		h.stop()
		wait(5 * time.Minute)
		next := newHarness(t, me, h.history.DB)
		next.Apply(Plan{Jobs: []*jobspec.Job{job}})
		next.Resume(handover)
		must(t, next.Start(t.Context()))
		wait(time.Minute)
		equal(t, "starts", slices.Sorted(slices.Values(next.firings("j"))), []string{"00:01/1", "00:02/1", "00:03/1"})
	})
}

func TestBackfillThatNeverStartedCanBeAskedForAgain(t *testing.T) {
	for name, drop := range map[string]func(h *harness, hog *jobspec.Job) *harness{
		"the next agent drops it": func(h *harness, hog *jobspec.Job) *harness {
			next := upgradeInPlace(h, Plan{Jobs: []*jobspec.Job{hog, testJob(t, "j", atOne, uses("db", 1), disabled)}})
			must(h.t, next.Start(h.t.Context()))
			return next
		},
		"it is cancelled": func(h *harness, _ *jobspec.Job) *harness {
			must(h.t, h.CancelJob(h.t.Context(), "j"))
			return h
		},
	} {
		t.Run(name, func(t *testing.T) {
			bubble(t, func(t *testing.T, h *harness) {
				h.lasts("hog", 10*time.Minute)
				hog, j := testJob(t, "hog", "0 2 * * *", uses("db", 1)), testJob(t, "j", atOne, uses("db", 1))
				wait(90 * time.Minute)
				h.begin(false, nil, hog, j)
				wait(35 * time.Minute)
				_, err := h.StartFiring(t.Context(), "j", oneOClock, false, StartOptions{})
				wantWaiting(t, err)
				h = drop(h, hog)
				h.Apply(Plan{Jobs: []*jobspec.Job{hog, j}})
				wait(time.Hour)
				_, err = h.StartFiring(t.Context(), "j", oneOClock, false, StartOptions{})
				wantError(t, err, nil)
			})
		})
	}
}

// The next agent needs a moment to reach the others.
func TestManualRoundThatWaitsForASlotSurvivesAnUpgradeInPlace(t *testing.T) {
	bubble(t, func(t *testing.T, h *harness) {
		h.lasts("hog", 10*time.Minute)
		db, store := uses("db", 1), newSharedStore()
		jobs := []*jobspec.Job{testJob(t, "hog", atOne, leader, db), testJob(t, "a", "0 9 * * *", leader, db), testJob(t, "b", "0 9 * * *", leader, db),
			testJob(t, "step", "0 9 * * *", leader, after("a", "b"))}
		h.begin(true, store.connect(leading()), jobs...)
		wait(65 * time.Minute)
		at, firsts, err := h.Chains.NewRound("a")
		must(t, err)
		for _, first := range firsts {
			_, err = h.Chains.StartRound(t.Context(), first.Name, at, StartOptions{})
			wantWaiting(t, err)
		}
		next, co := upgradeInPlace(h, Plan{Elect: true, Jobs: jobs}), store.connect(cutOff())
		next.SetCoordinator(co)
		must(t, next.Start(t.Context()))
		wait(100 * time.Millisecond)
		co.set(leading())
		co.tell()
		wait(time.Hour)
		equal(t, "step", next.firings("step"), []string{"01:05/1"})
	})
}

// A caller that is refused tries again, and the job then runs twice.
func TestStartThatIsHandedOverIsNotReportedAsRefused(t *testing.T) {
	bubble(t, func(t *testing.T, h *harness) {
		h.runner.behave = func(string, int) behaviour { return behaviour{lasts: time.Hour, stubborn: 20 * time.Second} }
		job, result := testJob(t, "j", atOne, concurrency(jobspec.Replace)), make(chan error, 1)
		h.begin(false, nil, job)
		wait(65 * time.Minute)
		go func() { result <- startJob(t.Context(), h.Dispatcher, "j") }()
		wait(time.Second)
		next := upgradeInPlace(h, Plan{Jobs: []*jobspec.Job{job}})
		must(t, next.Start(t.Context()))
		wait(time.Minute)
		wantWaiting(t, <-result)
		equal(t, "starts of the next agent", next.firings("j"), []string{"none/1"})
	})
}

func TestHandoverEndsNoDrain(t *testing.T) {
	bubble(t, func(t *testing.T, h *harness) {
		h.begin(false, nil, testJob(t, "j", everyHour))
		must(t, h.AwaitRuns(t.Context()))
		h.Suspend(t.Context())
		h.HandOver()
		wantError(t, h.AwaitRuns(t.Context()), ErrStopping)
	})
}
