package alarm

import (
	"cmp"
	"strings"
	"time"

	"github.com/yacron2/yacron2/agent/health"
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/scheduler/history"
)

// observation is a problem as this node sees it. The problem must last for some time before it causes a notification.
type observation struct {
	problem    *health.Problem // problem is nil if the problem is resolved.
	since      time.Time       // since is when this node first saw the problem, or its resolution.
	ending     health.Ending   // ending says why the problem is resolved.
	leftUndone string          // See health.List.LeftUndone.
	routes     []string        // These routes still have an open record of the resolved problem.
	// postponed is set if only ProblemSettings.Group delays the first message about the problem. The message is then
	// sent even if the problem is resolved in the meantime.
	postponed bool
	// isCovered is set while a silence covers the problem. silencedUntil is the last time on the wall clock at which that
	// may have been the case.
	isCovered     bool
	silencedUntil time.Time
}

// updateObservations replaces the observations with the problems of a list, and the recorded problems that are
// resolved. mu is held.
func (w *problemWatcher) updateObservations(list health.List, now time.Time) {
	observations := make(map[string]observation, len(list.Problems))
	for i := range list.Problems {
		if p := &list.Problems[i]; !w.wasSentBeforeItsEnd(p) {
			observations[p.Key] = w.observationOf(p, now)
		}
	}
	for key, old := range w.observations {
		// A postponed observation is kept for one more list, and postpone renews the mark.
		if old.postponed && observations[key].problem == nil && !w.cfg.Silenced(old.problem) {
			observations[key] = observation{problem: old.problem, since: old.since}
		}
	}
	if now.Sub(w.began) >= startGrace {
		w.addResolvedProblems(observations, list, now)
	}
	w.suspended = w.suspendedProblems(list, observations)
	w.inherited.Waited = nil
	w.observations = observations
}

// observationOf returns the observation of a listed problem. If a job has failed during a silence and a later run has ended
// that problem, the problem stays silenced after the silence has ended. mu is held.
func (w *problemWatcher) observationOf(p *health.Problem, now time.Time) observation {
	old := w.observations[p.Key]
	o := observation{problem: p, since: w.firstSeen(p.Key, now), silencedUntil: old.silencedUntil, isCovered: p.Silenced}
	if o.isCovered || old.isCovered {
		o.silencedUntil = w.cfg.Clock.Now()
	}
	isReplaced := p.Past && !p.IsEvent()
	if isReplaced && p.RecordedAt.Before(o.silencedUntil) {
		o.problem = new(*p)
		o.problem.Silenced = true
	}
	return o
}

// wasSentBeforeItsEnd reports whether a problem that has already ended has had its message. Such a problem is listed only so
// that it is sent once. mu is held.
func (w *problemWatcher) wasSentBeforeItsEnd(p *health.Problem) bool {
	if p.RecordedAt.IsZero() {
		return false
	}
	record := w.currentRecord(p)
	return record.Open() || record.Problem != "" && record.ResolvedAt.After(p.RecordedAt)
}

// firstSeen returns since when this node has observed a current problem. mu is held.
func (w *problemWatcher) firstSeen(key string, now time.Time) time.Time {
	if old := w.observations[key]; old.problem != nil {
		return old.since
	}
	if waited, ok := w.inherited.Waited[key]; ok {
		return w.began.Add(-waited)
	}
	return cmp.Or(w.suspended[key], now)
}

// addResolvedProblems adds the problems that have an open record, but are resolved according to a list. mu is held.
func (w *problemWatcher) addResolvedProblems(observations map[string]observation, list health.List, now time.Time) {
	isUnlisted := func(r *history.Alarm) bool {
		id, ok := recordIDOf(r)
		return ok && r.Open() && observations[id.key].problem == nil && !id.isFold()
	}
	for _, r := range w.cfg.History.Alarms.Select(isUnlisted) {
		id, _ := recordIDOf(&r)
		if !list.IsResolved(id.key) {
			continue
		}
		resolved := observations[id.key]
		resolved.routes = append(resolved.routes, id.route)
		problem := recordedProblem(r)
		resolved.ending, resolved.leftUndone = list.EndingOf(&problem), list.LeftUndone(&problem)
		resolved.since = now
		if old, ok := w.observations[id.key]; ok && old.problem == nil {
			resolved.since = old.since
		}
		observations[id.key] = resolved
	}
}

// suspendedProblems returns when each unreported overdue job was first seen, if the list neither
// confirms nor resolves the problem. Otherwise every brief outage of a node would restart the
// delay, and an unstable cluster would never send the message. mu is held.
func (w *problemWatcher) suspendedProblems(list health.List, current map[string]observation) map[string]time.Time {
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
	for key, s := range w.observations {
		if s.problem != nil {
			add(key, s.since)
		}
	}
	return suspended
}
