package alarm

import (
	"context"
	"slices"
	"time"

	"github.com/yacron2/yacron2/agent/health"
)

// beatIfDelivered sends the heartbeat unless an open problem has not reached any receiver. In that case it checks
// again soon, so that a message which is merely on its way does not cost a whole period.
func (w *Watcher) beatIfDelivered(now time.Time) {
	// A command that has timed out is not repeated, so the records show its message as finished.
	if !w.hasUnnotifiedProblem() && !w.cfg.NoReceiverWorks() {
		w.cfg.Beat()
		return
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	w.beat = now.Add(listInterval - beatEvery)
}

// hasUnnotifiedProblem reports whether an open problem has not reached a receiver of any route.
func (w *Watcher) hasUnnotifiedProblem() bool {
	var open []health.Problem
	notified := make(map[string]bool) // by key
	for _, r := range w.cfg.Store.Alarms.Select(isOpenProblem) {
		if p := recordedProblem(r); isNotified(r) {
			notified[p.Key] = true
		} else {
			open = append(open, p)
		}
	}
	if w.ProblemSender() == "" { // Without a sender, the records are not kept up to date.
		open = w.cfg.Problems(context.Background()).Problems
	}
	return slices.ContainsFunc(open, func(p health.Problem) bool { return !notified[p.Key] && !p.Quiet() })
}
