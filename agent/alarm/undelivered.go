package alarm

import (
	"context"
	"slices"

	"github.com/yacron2/yacron2/agent/health"
	"github.com/yacron2/yacron2/scheduler/history"
)

// withholdsHeartbeat implements Settings.BeatsNeedDelivery. needsReceiver is Settings.BeatsNeedReceiver.
func (w *problemWatcher) withholdsHeartbeat(needsReceiver bool) bool {
	switch _, section := w.findSection(); {
	case section == health.SectionWithReceivers:
		return w.hasUnnotifiedProblem()
	case needsReceiver: // The heartbeat may be the only alert that anyone reads, so the default mail does not count.
		return slices.ContainsFunc(w.cfg.Problems(context.Background()).Problems, func(p health.Problem) bool { return !p.Quiet() })
	}
	return w.sender() != "" && w.hasUnnotifiedProblem()
}

// hasUnnotifiedProblem reports whether there is an open, unsilenced problem that has not reached a receiver of any
// route.
func (w *problemWatcher) hasUnnotifiedProblem() bool {
	notified := w.notifiedProblems()
	if w.sender() == "" { // Without a sender, the records are not kept up to date.
		listed := w.cfg.Problems(context.Background()).Problems
		return slices.ContainsFunc(listed, func(p health.Problem) bool { return !notified[p.Key] && !p.Quiet() })
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	return slices.ContainsFunc(w.cfg.History.Alarms.Select(hasUnsentMessages), func(r history.Alarm) bool {
		return r.Open() && !notified[recordedProblem(r).Key] && !w.isSilenced(r)
	})
}

// notifiedProblems returns the keys of the open problems that have reached a receiver.
func (w *problemWatcher) notifiedProblems() map[string]bool {
	keys := make(map[string]bool)
	for _, r := range w.cfg.History.Alarms.Select(isOpenProblem) {
		if m, unsent := newestMessage(r); !unsent || m.hasArrived() {
			keys[recordedProblem(r).Key] = true
		}
	}
	return keys
}
