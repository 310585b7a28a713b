package config

import (
	"fmt"
	"regexp"
	"slices"

	"github.com/yacron2/yacron2/scheduler/report"
)

// Limits of onProblem.routes.
const (
	maxRoutes    = 100
	maxRouteJobs = 1000
)

var routeName = regexp.MustCompile(`^[A-Za-z0-9._-]{1,64}$`)

// Route is an entry of onProblem.routes.
type Route struct {
	Name  string
	Jobs  []string // patterns of job names
	Hooks *report.Hooks
}

// Receivers returns the receivers of a route, or nil if the route does not exist. The name "" selects
// onProblem.report. p may be nil.
func (p *OnProblem) Receivers(route string) *report.Hooks {
	if p == nil {
		return nil
	}
	if route == "" {
		return p.Hooks
	}
	for _, r := range p.Routes {
		if r.Name == route {
			return r.Hooks
		}
	}
	return nil
}

// readRoutes reads onProblem.routes, which may be nil.
func readRoutes(d *decoder, n *node) (routes []Route) {
	const key = "onProblem.routes"
	if count := len(n.elements()); count > maxRoutes {
		d.fail(n.pos, key, fmt.Sprintf("there are %d routes, but the limit is %d", count, maxRoutes), "combine routes that have the same receivers")
		return nil
	}
	for i, item := range n.elements() {
		name := item.get("name")
		if !name.is(scalar) || name.bad { // the checker has reported the error
			continue
		}
		itemKey := fmt.Sprintf("%s[%d]", key, i)
		switch {
		case !routeName.MatchString(name.text):
			d.fail(name.pos, itemKey+".name", quote(name.text)+" is not a valid route name", "use 1 to 64 letters, digits, dots, underscores or hyphens")
		case slices.ContainsFunc(routes, func(r Route) bool { return r.Name == name.text }):
			d.fail(name.pos, itemKey+".name", "duplicate route name "+quote(name.text), "give each route its own name")
		}
		routes = append(routes, readRoute(d, item, itemKey))
	}
	return routes
}

func readRoute(d *decoder, n *node, key string) Route {
	jobs := n.get("jobs")
	if count := len(jobs.elements()); jobs.is(list) && (count == 0 || count > maxRouteJobs) {
		d.fail(jobs.pos, key+".jobs", fmt.Sprintf("jobs has %d patterns", count), fmt.Sprintf("list 1 to %d patterns, such as db-*", maxRouteJobs))
	}
	route := Route{Name: n.str("name"), Jobs: jobPatterns(d.collector, jobs, key+".jobs"), Hooks: d.hooks(key, n)}
	if route.Hooks == nil && d.errors == 0 { // after an error, the receiver may only be malformed
		d.fail(n.pos, key+".report", "the route "+quote(route.Name)+" has no receiver", "add a receiver, such as slack or mail, under its report key")
	}
	return route
}
