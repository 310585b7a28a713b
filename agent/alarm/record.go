package alarm

import (
	"fmt"
	"slices"
	"strings"

	"github.com/yacron2/yacron2/agent/health"
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/scheduler/history"
)

// A problem has one history.Alarm for each route that was notified. Alarm.Job is a prefix followed by the key of the
// problem, which no job can have as its name. Alarm.Since is when the record was last opened, and Alarm.SuspendedAt is
// set if the problem has been silenced since its last message.
const (
	// problemPrefix and problemCheck identify a record of the default route.
	problemPrefix = "\nproblem "
	problemCheck  = "problem"
	// routedPrefix identifies a record of the route that Alarm.Check names.
	routedPrefix = "\nrouted "
)

// recordID identifies the record of a problem for one route.
type recordID struct{ key, route string }

// recordIDOf returns the ID of a record. ok is false if the record does not belong to onProblem.
func recordIDOf(r *history.Alarm) (id recordID, ok bool) {
	if key, routed := strings.CutPrefix(r.Job, routedPrefix); routed {
		return recordID{key, r.Check}, true
	}
	key, ok := strings.CutPrefix(r.Job, problemPrefix)
	return recordID{key, defaultRoute}, ok
}

func (w *problemWatcher) problemRecord(key, route string) history.Alarm {
	if route == defaultRoute {
		return w.cfg.History.Alarms.Get(problemPrefix+key, problemCheck, "")
	}
	return w.cfg.History.Alarms.Get(routedPrefix+key, route, "")
}

// currentRecord returns the record of a problem for the route that matches it now. mu is held.
func (w *problemWatcher) currentRecord(p *health.Problem) history.Alarm {
	return w.problemRecord(p.Key, w.routeOf(p.Job, p.Node))
}

// hasOpenRecord reports whether any route has an open record of a problem. mu is held.
func (w *problemWatcher) hasOpenRecord(key string) bool {
	return slices.ContainsFunc(w.settings.allRoutes(), func(r Route) bool { return w.problemRecord(key, r.Name).Open() })
}

func isProblem(r *history.Alarm) bool {
	_, ok := recordIDOf(r)
	return ok
}

func isOpenProblem(r *history.Alarm) bool { return r.Open() && isProblem(r) }

// hasUnsentMessages reports whether a record belongs to onProblem and contains a message that a receiver still needs.
func hasUnsentMessages(r *history.Alarm) bool { return !r.Notified && isProblem(r) }

// problemOf returns the problem of a record, with its details if the problem is still listed. mu is held.
func (w *problemWatcher) problemOf(r history.Alarm) health.Problem {
	if id, _ := recordIDOf(&r); id.isFold() {
		all := w.loadSeries(func(series recordID) bool { return series == id.series() })
		return w.foldedProblem(all.seriesOf(id), w.foldOf(all, id))
	}
	recorded := recordedProblem(r)
	if listed := w.observations[recorded.Key].problem; listed != nil && r.Open() {
		return *listed
	}
	return recorded
}

// recordedProblem returns what a record keeps of its problem.
func recordedProblem(r history.Alarm) health.Problem {
	id, _ := recordIDOf(&r)
	s := r.Subject
	p := api.OpenProblem{Key: id.key, Kind: s.Kind, Code: s.Code, Job: s.Job, Node: s.Node, Cause: s.Cause, Group: r.Fold.Error}
	if r.Fold.Line != "" {
		p.LastLines = []string{r.Fold.Line}
	}
	return health.Problem{OpenProblem: p}
}

// shortened returns as much of a text as a record keeps.
func shortened(text string) string { return fmt.Sprintf("%.200s", text) }
