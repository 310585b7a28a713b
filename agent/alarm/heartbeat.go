package alarm

import (
	"context"
	"slices"
	"time"

	"github.com/yacron2/yacron2/agent/health"
	"github.com/yacron2/yacron2/scheduler/history"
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

func (w *Watcher) hasUnnotifiedProblem() bool {
	if w.ProblemSender() != "" {
		return slices.ContainsFunc(w.cfg.Store.Alarms.Select(isUnfinishedProblem), func(r history.Alarm) bool { return r.Open() && !isNotified(r) })
	}
	// Without a sender, the records are not kept up to date.
	return slices.ContainsFunc(w.cfg.Problems(context.Background()).Problems, func(p health.Problem) bool {
		r := w.problemRecord(p.Key)
		return !p.Quiet() && (!r.Open() || !isNotified(r))
	})
}
