package alarm

import (
	"slices"
	"time"

	"github.com/yacron2/yacron2/scheduler/history"
)

// defaultRoute is the name of the route to onProblem.report.
const defaultRoute = ""

// Route sends the problems of some jobs to separate receivers.
type Route struct {
	Name  string
	Jobs  []string      // patterns of job names
	Group time.Duration // as in ProblemSettings
}

// RouteOf returns the name of the first route that matches a job. The result is "" if no route matches, and for the
// problems of hosts, whose job is "".
func (s *ProblemSettings) RouteOf(job string) string {
	for _, route := range s.Routes {
		if matchesAny(route.Jobs, job) {
			return route.Name
		}
	}
	return defaultRoute
}

func matchesAny(patterns []string, job string) bool {
	return job != "" && history.MatchAny(patterns, job)
}

// allRoutes returns the configured routes and the default route.
func (s *ProblemSettings) allRoutes() []Route {
	return append(slices.Clip(s.Routes), Route{Name: defaultRoute, Group: s.Group})
}

// groupOf returns the shortest time between two lists of a route.
func (s *ProblemSettings) groupOf(name string) time.Duration {
	if i := slices.IndexFunc(s.Routes, func(r Route) bool { return r.Name == name }); i >= 0 {
		return s.Routes[i].Group
	}
	return s.Group
}

func (s *ProblemSettings) hasRoute(name string) bool {
	return name == defaultRoute || slices.ContainsFunc(s.Routes, func(r Route) bool { return r.Name == name })
}

// destination returns the route that receives the messages of a record. If the record's own route was removed or
// renamed, the job's current route takes its place.
func (s *ProblemSettings) destination(r history.Alarm) string {
	if id, _ := recordIDOf(&r); s.hasRoute(id.route) {
		return id.route
	}
	return s.RouteOf(r.Subject.Job)
}

// isRerouted reports whether a different route has taken over the problem of a record, because the routes have
// changed. mu is held.
func (w *problemWatcher) isRerouted(r history.Alarm) bool {
	id, _ := recordIDOf(&r)
	route := w.settings.RouteOf(r.Subject.Job)
	if route == id.route || id.isFold() { // The members of a folded alert move to a new alert by themselves.
		return false
	}
	if r.Open() { // the new route is about to be notified, or has been
		return true
	}
	successor := w.problemRecord(id.key, route)
	return successor.Open() || successor.ResolvedAt.After(r.Since)
}
