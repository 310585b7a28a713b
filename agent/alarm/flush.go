package alarm

import (
	"context"
	"time"

	"github.com/yacron2/yacron2/agent/health"
	"github.com/yacron2/yacron2/api"
)

// Flush sends the failures and missed firings that onProblem has not reported yet, without the usual delays, and
// retries the undelivered messages. An agent whose records end with its process calls Flush after Stop, once its runs
// have ended. Flush does nothing if a different node can send the messages. It reports whether it queued any message.
func (w *Watcher) Flush(ctx context.Context) bool {
	settings, _ := w.watching()
	if settings.Problems == nil || w.began.IsZero() || w.ProblemSender() != "" {
		return false
	}
	notices := w.finalNotices(w.cfg.Problems(ctx), time.Now())
	w.cfg.ReportProblems(notices)
	return len(notices) > 0
}

func (w *Watcher) finalNotices(list health.List, now time.Time) []Notice {
	role := w.cfg.Role()
	w.mu.Lock()
	defer w.mu.Unlock()
	w.role = role
	w.updateAlerts(list, now)
	folded := w.loadFolds()
	for _, a := range w.problems.alerts {
		if a.problem == nil || !w.isDueAtExit(*a.problem) {
			continue
		}
		if r := w.currentRecord(a.problem); !r.Open() {
			w.record(folded, problemChange{a, r}, now)
		}
	}
	w.recordFolds(folded, true, now)
	w.restartTransfers()
	return w.startTransfers(0, now)
}

// isDueAtExit reports whether a problem is the result of a run or a firing, which the next process could not detect.
// mu is held.
func (w *Watcher) isDueAtExit(p health.Problem) bool {
	if w.role.Alone {
		p.RetryAhead = false // the retry ends with this process
	}
	isResult := p.Kind == api.ConditionFailing || p.Kind == api.ConditionMissed
	isCertain := p.Grace == 0 && (p.Node == w.cfg.Node() || w.canEvaluate(&p))
	return isResult && isCertain && w.settings.Problems.sends(&p)
}
