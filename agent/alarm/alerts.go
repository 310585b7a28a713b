package alarm

import (
	"cmp"
	"strings"
	"time"

	"github.com/yacron2/yacron2/agent/health"
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/scheduler/history"
)

// alert is a problem as this node observes it. An alert is pending until it has lasted long enough for a notification.
type alert struct {
	problem *health.Problem // nil if the problem is resolved
	since   time.Time       // when this node first saw the problem, or its resolution
	ending  health.Ending   // why the problem is resolved
	routes  []string        // the routes whose records of a resolved problem are still open
	// postponed is set if only ProblemSettings.Group delays the alert's first message. The message is then sent even if
	// the problem is resolved in the meantime.
	postponed bool
}

// updateAlerts replaces the alerts with the problems of a list, and the recorded problems that are resolved. mu is held.
func (w *problemWatcher) updateAlerts(list health.List, now time.Time) {
	alerts := make(map[string]alert, len(list.Problems))
	for i := range list.Problems {
		p := &list.Problems[i]
		alerts[p.Key] = alert{problem: p, since: w.firstSeen(p.Key, now)}
	}
	for key, old := range w.alerts {
		// A postponed alert is kept for one more list, and postpone renews the mark.
		if old.postponed && alerts[key].problem == nil && !w.cfg.Silenced(old.problem) {
			alerts[key] = alert{problem: old.problem, since: old.since}
		}
	}
	if now.Sub(w.began) >= startGrace {
		w.addResolvedAlerts(alerts, list, now)
	}
	w.suspended = w.suspendedAlerts(list, alerts)
	w.inherited.Waited = nil
	w.alerts = alerts
}

// firstSeen returns since when this node has observed a current problem. mu is held.
func (w *problemWatcher) firstSeen(key string, now time.Time) time.Time {
	if old := w.alerts[key]; old.problem != nil {
		return old.since
	}
	if waited, ok := w.inherited.Waited[key]; ok {
		return w.began.Add(-waited)
	}
	return cmp.Or(w.suspended[key], now)
}

// addResolvedAlerts adds the problems that have an open record, but are resolved according to a list. mu is held.
func (w *problemWatcher) addResolvedAlerts(alerts map[string]alert, list health.List, now time.Time) {
	isUnlisted := func(r *history.Alarm) bool {
		id, ok := recordIDOf(r)
		return ok && r.Open() && alerts[id.key].problem == nil && !id.isFold()
	}
	for _, r := range w.cfg.History.Alarms.Select(isUnlisted) {
		id, _ := recordIDOf(&r)
		if !list.IsResolved(id.key) {
			continue
		}
		resolved := alerts[id.key]
		resolved.routes = append(resolved.routes, id.route)
		resolved.ending = list.EndingOf(new(recordedProblem(r)))
		resolved.since = now
		if old, ok := w.alerts[id.key]; ok && old.problem == nil {
			resolved.since = old.since
		}
		alerts[id.key] = resolved
	}
}

// suspendedAlerts returns when each unreported overdue job was first seen, if the list neither confirms nor ends it.
// Otherwise every brief outage of a node would restart the delay, and an unstable cluster would never send the message.
// mu is held.
func (w *problemWatcher) suspendedAlerts(list health.List, current map[string]alert) map[string]time.Time {
	suspended := make(map[string]time.Time)
	add := func(key string, since time.Time) {
		isUnknown := current[key].problem == nil && !list.IsResolved(key)
		mayHang := strings.HasSuffix(key, api.CodeNoSuccess) || strings.HasPrefix(key, api.ConditionLongRunning)
		if isUnknown && mayHang && !w.hasOpenRecord(key) {
			suspended[key] = since
		}
	}
	for key, waited := range w.inherited.Waited {
		add(key, w.began.Add(-waited))
	}
	for key, since := range w.suspended {
		add(key, since)
	}
	for key, s := range w.alerts {
		if s.problem != nil {
			add(key, s.since)
		}
	}
	return suspended
}
