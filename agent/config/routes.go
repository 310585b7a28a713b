package config

import (
	"fmt"
	"regexp"
	"slices"

	"github.com/yacron2/yacron2/agent/config/diag"
	"github.com/yacron2/yacron2/agent/config/tree"
	"github.com/yacron2/yacron2/internal/jobset"
	"github.com/yacron2/yacron2/scheduler/jobspec"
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
	Name string
	jobset.Selection
	Hooks *report.Hooks
}

// RouteOf returns the name of the first route that selects a job, or "" for onProblem.report.
func RouteOf(routes []Route, job string, labels map[string]string) string {
	for _, r := range routes {
		if r.Matches(job, labels) {
			return r.Name
		}
	}
	return ""
}

// RouteOf is like the function RouteOf. isSent is false if the job is listed in onProblem.except.
func (s AlertSection) RouteOf(job *jobspec.Job) (route string, isSent bool) {
	return RouteOf(s.Routes, job.Name, job.Labels), !jobset.MatchAny(s.Except, job.Name)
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
func readRoutes(d *decoder, n *tree.Node) (routes []Route) {
	const key = "onProblem.routes"
	if count := len(n.Elements()); count > maxRoutes {
		d.Fail(n.Pos, key, fmt.Sprintf("there are %d routes, but the limit is %d", count, maxRoutes), "combine routes that have the same receivers")
		return nil
	}
	for i, item := range n.Elements() {
		name := item.Get("name")
		if !name.Is(tree.Scalar) || name.Bad { // the checker has reported the error
			continue
		}
		itemKey := fmt.Sprintf("%s[%d]", key, i)
		switch {
		case !routeName.MatchString(name.Text):
			d.Fail(name.Pos, itemKey+".name", diag.Quote(name.Text)+" is not a valid route name", "use 1 to 64 letters, digits, dots, underscores or hyphens")
		case slices.ContainsFunc(routes, func(r Route) bool { return r.Name == name.Text }):
			d.Fail(name.Pos, itemKey+".name", "duplicate route name "+diag.Quote(name.Text), "give each route its own name")
		}
		routes = append(routes, readRoute(d, item, itemKey))
	}
	return routes
}

// routeSelection reads a route without its receivers.
func routeSelection(d *decoder, n *tree.Node, key string) Route {
	jobs := n.Get("jobs")
	if count := len(jobs.Elements()); jobs.Is(tree.List) && (count == 0 || count > maxRouteJobs) {
		d.Fail(jobs.Pos, key+".jobs", fmt.Sprintf("jobs has %d patterns", count), fmt.Sprintf("list 1 to %d patterns, such as db-*", maxRouteJobs))
	}
	for _, label := range n.Get("labels").Members() {
		if label.Value.Blank() {
			d.Fail(label.Pos, key+".labels."+label.Key, "the label "+diag.Quote(label.Key)+" has no value", "write the value that the jobs have")
		}
	}
	if jobs == nil && len(n.Get("labels").Members()) == 0 {
		d.Fail(n.Pos, key, "the route "+diag.Quote(n.Str("name"))+" selects no jobs", "set labels, jobs, or both")
	}
	selection := jobset.Selection{Patterns: jobPatterns(d.collector, jobs, key+".jobs"), Labels: d.labels(n.Get("labels"), key+".labels")}
	return Route{Name: n.Str("name"), Selection: selection}
}

func readRoute(d *decoder, n *tree.Node, key string) Route {
	route := routeSelection(d, n, key)
	route.Hooks = d.hooks(key, n)
	if route.Hooks == nil && d.ErrorCount() == 0 { // after an error, the receiver may only be malformed
		d.Fail(n.Pos, key+".report", "the route "+diag.Quote(route.Name)+" has no receiver", addReceiverHint)
	}
	return route
}
