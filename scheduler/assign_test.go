package scheduler

import (
	"testing"
	"time"

	"github.com/yacron2/yacron2/scheduler/jobspec"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// The job moves when its firing is older than core.Retention.
func TestLateBackfillRepeatsNoMovedStep(t *testing.T) {
	testutil.Costly(t)
	withAndWithoutElection(t, func(t *testing.T, h *harness, begin, reload func(...*jobspec.Job)) {
		const monthly = "0 1 1 * *"
		a, b := testJob(t, "a", monthly, leader), testJob(t, "b", monthly, leader)
		begin(a, testJob(t, "j", monthly, leader, after("a")))
		wait(2 * time.Hour)
		reload(a, b, testJob(t, "j", monthly, leader, after("a")))
		wait(8 * 24 * time.Hour)
		reload(a, b, testJob(t, "j", monthly, leader, after("b")))
		wait(time.Minute)
		_, err := h.StartFiring(t.Context(), "b", oneOClock, false, StartOptions{})
		must(t, err)
		wait(time.Minute)
		equal(t, "j", h.firings("j"), []string{"01:00/1"})
	})
}

// The step ran under another policy, so in another store.
func TestBackfillRepeatsNoStepOfAnotherLane(t *testing.T) {
	bubble(t, func(t *testing.T, h *harness) {
		b := testJob(t, "b", atOne, leader)
		h.begin(true, newFakeCoordinator(leading()), testJob(t, "j", atOne))
		wait(2 * time.Hour)
		h.Apply(Plan{Elect: true, Jobs: []*jobspec.Job{testJob(t, "j", atOne), b}})
		wait(time.Minute)
		h.Apply(Plan{Elect: true, Jobs: []*jobspec.Job{testJob(t, "j", atOne, leader, after("b")), b}})
		wait(time.Minute)
		_, err := h.StartFiring(t.Context(), "b", oneOClock, false, StartOptions{})
		must(t, err)
		wait(time.Minute)
		equal(t, "j", h.firings("j"), []string{"01:00/1"})
	})
}

func TestWaitingBackfillOfAStepSurvivesAHandover(t *testing.T) {
	bubble(t, func(t *testing.T, h *harness) {
		h.runner.behave = func(job string, _ int) behaviour {
			return map[string]behaviour{"hog": {lasts: 10 * time.Minute}, "a": {code: 1}}[job]
		}
		jobs := []*jobspec.Job{testJob(t, "hog", "0 2 * * *", uses("db", 1)), testJob(t, "a", atOne), testJob(t, "j", atOne, after("a"), uses("db", 1))}
		h.begin(false, nil, jobs...)
		wait(125 * time.Minute)
		_, err := h.StartFiring(t.Context(), "j", oneOClock, false, StartOptions{})
		wantWaiting(t, err)
		wait(time.Minute)
		next := upgradeInPlace(h, Plan{Jobs: jobs})
		must(t, next.Start(t.Context()))
		wait(time.Hour)
		equal(t, "j", next.firings("j"), []string{"01:00/1"})
	})
}

func TestBlockedStepIsBackfilledAfterItsChainGotAnotherName(t *testing.T) {
	withAndWithoutElection(t, func(t *testing.T, h *harness, begin, reload func(...*jobspec.Job)) {
		h.runner.behave = func(job string, _ int) behaviour { return map[string]behaviour{"dump": {code: 1}}[job] }
		dump := testJob(t, "dump", atOne, leader)
		begin(dump, testJob(t, "upload", atOne, leader, after("dump")))
		wait(2 * time.Hour)
		reload(dump, testJob(t, "assets", atOne, leader), testJob(t, "upload", atOne, leader, after("dump", "assets")))
		wait(time.Minute)
		_, err := h.StartFiring(t.Context(), "upload", oneOClock, false, StartOptions{})
		must(t, err)
	})
}

func TestBlockedStepRunsAfterItsNewParent(t *testing.T) {
	withAndWithoutElection(t, func(t *testing.T, h *harness, begin, reload func(...*jobspec.Job)) {
		h.runner.behave = func(job string, _ int) behaviour { return map[string]behaviour{"dump": {code: 1}}[job] }
		begin(testJob(t, "dump", atOne, leader), testJob(t, "upload", atOne, leader, after("dump")))
		wait(2 * time.Hour)
		reload(testJob(t, "dump2", atOne, leader), testJob(t, "upload", atOne, leader, after("dump2")))
		wait(time.Minute)
		_, err := h.StartFiring(t.Context(), "dump2", oneOClock, false, StartOptions{})
		must(t, err)
		wait(time.Minute)
		equal(t, "upload", h.firings("upload"), []string{"01:00/1"})
	})
}

func TestSecondFirstJobOnASlowStore(t *testing.T) {
	bubble(t, func(t *testing.T, h *harness) {
		co, short := newFakeCoordinator(leading()), startsWithin(time.Second)
		co.wait = 400 * time.Millisecond
		h.begin(true, co, testJob(t, "a", atOne, leader, short), testJob(t, "b", atOne, leader, short), testJob(t, "s", atOne, leader, after("a", "b")))
		wait(61 * time.Minute)
		equal(t, "a", h.firings("a"), []string{"01:00/1"})
		equal(t, "b", h.firings("b"), []string{"01:00/1"})
		equal(t, "missed", h.history.missedOf("b"), nil)
	})
}

// Chain b waits for a slot for longer than core.Retention after j has joined it.
func TestOldBacklogRepeatsNoMovedJob(t *testing.T) {
	testutil.Costly(t)
	bubble(t, func(t *testing.T, h *harness) {
		hog, b := testJob(t, "hog", "1 0 1 1 *", uses("db", 1)), testJob(t, "b", everyHour, uses("db", 1))
		h.lasts("hog", 11*24*time.Hour)
		h.begin(false, nil, hog, b, testJob(t, "j", everyHour))
		wait(80*time.Hour + time.Minute)
		h.Apply(Plan{Jobs: []*jobspec.Job{hog, b, testJob(t, "j", everyHour, after("b"))}})
		wait(8 * 24 * time.Hour)
		seen, twice := map[string]bool{}, 0
		for _, s := range h.runner.all() {
			if s.job == "j" {
				if seen[s.firing] {
					twice++
				}
				seen[s.firing] = true
			}
		}
		if twice > 0 {
			t.Errorf("%d of %d firings ran twice", twice, len(seen))
		}
	})
}
