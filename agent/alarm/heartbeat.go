package alarm

import (
	"context"
	"slices"
	"time"

	"github.com/yacron2/yacron2/agent/health"
	"github.com/yacron2/yacron2/scheduler/history"
)

// beatIfDelivered sends the heartbeat unless an open problem has not reached any receiver. If the heartbeat is
// withheld, the check is repeated soon, so that a message in transit does not delay the heartbeat by a whole period.
func (w *Watcher) beatIfDelivered(now time.Time) {
	if !w.hasUnnotifiedProblem() {
		w.cfg.Beat()
		return
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	w.beat = now.Add(listInterval - beatEvery)
}

// hasUnnotifiedProblem reports whether there is an open, unsilenced problem that has not reached a receiver of any
// route.
func (w *Watcher) hasUnnotifiedProblem() bool {
	notified := w.notifiedProblems()
	if w.ProblemSender() == "" { // Without a sender, the records are not kept up to date.
		listed := w.cfg.Problems(context.Background()).Problems
		return slices.ContainsFunc(listed, func(p health.Problem) bool { return !notified[p.Key] && !p.Quiet() })
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	return slices.ContainsFunc(w.cfg.Store.Alarms.Select(hasUnsentMessages), func(r history.Alarm) bool {
		return r.Open() && !notified[recordedProblem(r).Key] && !w.isSilenced(r)
	})
}

// notifiedProblems returns the keys of the open problems that have reached a receiver.
func (w *Watcher) notifiedProblems() map[string]bool {
	keys := make(map[string]bool)
	for _, r := range w.cfg.Store.Alarms.Select(isOpenProblem) {
		if m, unsent := newestMessage(r); !unsent || m.hasArrived() {
			keys[recordedProblem(r).Key] = true
		}
	}
	return keys
}
