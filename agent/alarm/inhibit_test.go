package alarm

import (
	"testing"
	"time"

	"github.com/yacron2/yacron2/agent/health"
)

func (w *problemWorld) setSilenced(silenced bool) {
	w.silenced = silenced
	for i := range w.list.Problems {
		w.list.Problems[i].Silenced = silenced
	}
}

func TestSilenceStopsRemindersButNotTheRecovery(t *testing.T) {
	w := newProblemWorld(t, "ab", ProblemSettings{RemindAfter: 2 * time.Minute})
	w.fail("x")
	w.expect(time.Minute, "a +x")
	w.fail("new")
	w.setSilenced(true)
	w.expect(5 * time.Minute)
	w.list.Problems = nil
	w.expect(time.Minute, "a -x")
}

func TestOpenProblemsAreSentOnceWhenTheSilenceEnds(t *testing.T) {
	w := newProblemWorld(t, "ab", ProblemSettings{})
	w.fail("known")
	w.expect(time.Minute, "a +known")
	w.fail("new")
	w.setSilenced(true)
	w.expect(time.Minute)
	w.nodes[0].kill()
	w.setSilenced(false)
	w.expect(5*time.Minute, "b *known +new")
}

func TestFailureThatHasEndedDuringASilenceIsNotSent(t *testing.T) {
	w := newProblemWorld(t, "ab", ProblemSettings{})
	failure := w.fail("x")
	w.setSilenced(true)
	w.expect(20 * time.Second)
	failure.Past, failure.RecordedAt = true, w.now
	w.setSilenced(false)
	w.expect(time.Minute)

	failure.RecordedAt = w.now // The job has failed and recovered again.
	w.expect(30*time.Second, "a +x")
}

func TestSilenceInhibitsAQueuedMessage(t *testing.T) {
	for name, then := range map[string]func(*problemWorld){
		"the silence ends": func(w *problemWorld) {
			w.setSilenced(false)
			w.expect(3*time.Minute, "a +x")
		},
		"the problem ends": func(w *problemWorld) {
			w.list.Problems = nil
			w.expect(time.Minute)
			w.setSilenced(false)
			w.expect(3 * time.Minute)
		},
		"one receiver had accepted": func(w *problemWorld) {
			w.notifications[0].Tracker.Accepted("mail")
			w.list.Problems = nil
			w.expect(3*time.Minute, "a -x")
		},
		"the state of the job becomes unknown": func(w *problemWorld) {
			w.list = health.List{Partial: true}
			w.expect(3 * time.Minute)
		},
	} {
		t.Run(name, func(t *testing.T) {
			w := newProblemWorld(t, "ab", ProblemSettings{})
			a := w.nodes[0]
			a.slow = true
			w.fail("x")
			w.expect(time.Minute, "a +x")
			a.slow, a.pending = false, nil
			w.setSilenced(true)
			if w.notifications[0].Tracker.Needs("chat") || a.watcher.problems.hasUnnotifiedProblem() {
				t.Error("the silenced message is still retried, or withholds the heartbeat")
			}
			w.notifications[0].Done()
			w.expect(3 * time.Minute)
			then(w)
		})
	}
}
