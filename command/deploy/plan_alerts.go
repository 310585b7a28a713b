package deploy

import (
	"cmp"
	"maps"
	"slices"

	"github.com/yacron2/yacron2/agent/config"
	"github.com/yacron2/yacron2/agent/describe"
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/command/base"
	"github.com/yacron2/yacron2/command/render"
	"github.com/yacron2/yacron2/internal/jobset"
	"github.com/yacron2/yacron2/internal/lists"
)

// This file finds what a plan changes about alerts.

// sectionChange is what a plan does to the section onProblem or heartbeat.
type sectionChange struct {
	Section string      `json:"section"`
	Keys    []keyChange `json:"keys,omitempty"`
	// Source is set if the section moves between the host's files and the applied files.
	Source string `json:"source,omitempty"`
}

// The values of sectionChange.Source.
const (
	sourceApplied = "applied"
	sourceHost    = "host"
)

// routeMove says that the problems of a job go to a different route. "" stands for onProblem.report.
type routeMove struct {
	Name string `json:"name"`
	From string `json:"from"`
	To   string `json:"to"`
}

// planAlerts adds the changes of alerts to a plan, and warns of routes that would receive nothing. written are the
// sections in the planned files.
func planAlerts(c *base.Command, p *Plan, current *api.Definitions, jobs []config.Definition, written config.AlertSections) {
	if current.Alerts == nil {
		return
	}
	// A section that the files lack comes from the host. Without apply, it may be in a file that was not named.
	next := slices.DeleteFunc(slices.Clone(current.Alerts.Sections), func(s api.AlertSection) bool { return s.Applied })
	next = append(next, describe.AlertSections(written, current.Salt, true)...)
	for _, key := range []string{"onProblem", "heartbeat"} {
		before, after := effectiveSection(current.Alerts.Sections, key), effectiveSection(next, key)
		change := sectionChange{Section: key, Keys: p.compareKeys(before.Values, after.Values)}
		if before.Key != "" && after.Key != "" && before.Applied != after.Applied {
			change.Source = cmp.Or(render.If(after.Applied, sourceApplied), sourceHost)
		}
		if len(change.Keys) > 0 || change.Source != "" {
			p.Alerts = append(p.Alerts, change)
		}
	}
	p.compareRoutes(routesOf(current.Alerts.Sections), routesOf(next), routedJobs(current, jobs))
	for _, name := range p.UnusedRoutes {
		c.Warnf("the route %q matches no job, or only jobs that an earlier route takes", name)
	}
}

// effectiveSection returns the last section with a key, or the zero value.
func effectiveSection(sections []api.AlertSection, key string) (found api.AlertSection) {
	for _, s := range sections {
		if s.Key == key {
			found = s
		}
	}
	return found
}

func routesOf(sections []api.AlertSection) []config.Route {
	return lists.Map(effectiveSection(sections, "onProblem").Routes, func(r api.Route) config.Route {
		return config.Route{Name: r.Name, Selection: jobset.Selection{Patterns: r.Jobs, Labels: r.Labels}}
	})
}

// routedJob is a job before and after a plan. before has no name if the job is new.
type routedJob struct{ before, after api.LabelledJob }

// routedJobs returns all jobs that exist after a plan, including those that the plan does not define.
func routedJobs(current *api.Definitions, jobs []config.Definition) (all []routedJob) {
	replaced := make(map[string]api.LabelledJob, len(current.Jobs))
	for _, d := range current.Jobs {
		replaced[d.Name] = api.LabelledJob{}
	}
	for _, job := range current.Alerts.Jobs {
		if _, isReplaced := replaced[job.Name]; isReplaced && !job.Remote {
			replaced[job.Name] = job
		} else {
			all = append(all, routedJob{job, job})
		}
	}
	for _, d := range jobs {
		before, exists := replaced[d.Job.Name]
		if !exists {
			before = replaced[d.Job.RenamedFrom]
		}
		all = append(all, routedJob{before, api.LabelledJob{Name: d.Job.Name, Labels: d.Job.Labels}})
	}
	return all
}

// compareRoutes finds the jobs that move to a different route, and the routes that are left without a job.
func (p *Plan) compareRoutes(before, after []config.Route, jobs []routedJob) {
	used := make(map[string]bool)
	moves := make(map[routeMove]bool) // Several hosts can have a job of the same name.
	for _, job := range jobs {
		from, to := config.RouteOf(before, job.before.Name, job.before.Labels), config.RouteOf(after, job.after.Name, job.after.Labels)
		used[to] = true
		if job.before.Name != "" && from != to {
			moves[routeMove{job.after.Name, from, to}] = true
		}
	}
	p.Rerouted = slices.SortedFunc(maps.Keys(moves), func(a, b routeMove) int {
		return cmp.Or(cmp.Compare(a.From, b.From), cmp.Compare(a.To, b.To), cmp.Compare(a.Name, b.Name))
	})
	for _, route := range after {
		if !used[route.Name] {
			p.UnusedRoutes = append(p.UnusedRoutes, route.Name)
		}
	}
}

func printAlertChanges(e base.Env, p Plan) {
	for _, change := range p.Alerts {
		e.Printf("~ section %s\n", change.Section)
		switch change.Source {
		case sourceApplied:
			e.Printf("    The applied section replaces the hosts' own.\n")
		case sourceHost:
			e.Printf("    Each host's own section is in effect again. This plan shows the section of %s.\n", render.Plain(p.Node))
		}
		printKeys(e, change.Keys, false)
		e.Printf("\n")
	}
	for _, same := range lists.Group(p.Rerouted, func(m routeMove) string { return m.From + "\n" + m.To }) {
		names := lists.Map(same, func(m routeMove) string { return m.Name })
		e.Printf("Alerts move from %s to %s: %s\n\n", routeText(same[0].From), routeText(same[0].To), render.Plain(render.Names(names, listedMoves)))
	}
}

// listedMoves is how many of the jobs that move between two routes are named.
const listedMoves = 50

func routeText(name string) string {
	if name == "" {
		return "onProblem.report"
	}
	return "the route " + render.Plain(name)
}
