package health

import (
	"slices"

	"github.com/yacron2/yacron2/api"
)

// A step that cannot run because of an earlier job has no problem of its own. Instead, the earlier
// job's problem lists the step. People who are not notified about the earlier job would miss this,
// so the step also gets a condition, and the other routes of onProblem get a message.

// blockingCondition returns the condition that keeps the steps after the job from running, or nil.
func (v Verdict) blockingCondition() *condition {
	for i := range v.conditions {
		c := &v.conditions[i]
		isOnlyLate := !c.overdue && c.Code != api.CodeStranded && (c.Kind == api.ConditionOverdue || c.Kind == api.ConditionLongRunning)
		isLocalView := c.Code == api.CodeOutvoted || c.Code == api.CodeCutOff
		sparesRounds := c.hidden || c.Code == api.CodeUndone || c.retryAhead || c.manual && !c.overdue
		if !isOnlyLate && !isLocalView && !sparesRounds {
			return c
		}
	}
	return nil
}

// BlocksSteps reports whether a problem of the job keeps the steps after it from running.
func (v Verdict) BlocksSteps() bool { return v.blockingCondition() != nil }

// OlderStoppedRound returns the round that a problem of the job has stopped, if the job has run in a newer round since.
func (v Verdict) OlderStoppedRound() api.Instant {
	c, last := v.blockingCondition(), v.subject.LastRun
	if c == nil || c.Undone == nil || last == nil || !last.Firing.After(c.Undone.Last.Time) {
		return api.Instant{}
	}
	return c.Undone.Last
}

// Prerequisites returns the jobs whose success a step needs.
func (d *Definition) Prerequisites() []string {
	if d.RunsAfterFailure || d.SwitchedOff {
		return nil
	}
	return d.After
}

// BlockedCondition returns the condition of a step that an earlier job blocks. host is as in api.Job. cause is the name
// of the earlier job, or "" if the reader may not see that job. round is zero for the newest round.
func BlockedCondition(step, host, cause string, round api.Instant) api.Condition {
	c := api.Condition{
		Kind: api.ConditionBlocked, BlockedBy: cause, Detail: "an earlier job of its chain has not succeeded",
		Advice: "To see the round",
	}
	advise(&c, api.Remedy{Action: api.RemedyShowChain, Job: step, At: round})
	if cause != "" {
		c.Detail = "the earlier job " + cause + " has not succeeded"
	}
	if host != "" {
		c.Advice += ", on " + host
	}
	return c
}

// jobID identifies a job. host is as in api.Job.
type jobID struct{ host, name string }

// chainLink is what a List knows about one job of a chain.
type chainLink struct {
	jobID
	prerequisites []string
	blocking      *Problem // blocking is nil if the job does not block any step.
	isUncertain   bool     // The job may still block its steps, but this node cannot tell.
}

func (v Verdict) chainLink(checks []Check) *chainLink {
	s := v.subject
	if !s.Chained {
		return nil
	}
	link := &chainLink{jobID: jobID{s.Host, s.Name}, prerequisites: s.Definition.Prerequisites()}
	link.isUncertain = slices.ContainsFunc(checks, func(c Check) bool { return c.State == Unknown })
	if c := v.blockingCondition(); c != nil {
		link.blocking = new(s.problemOf(c))
	}
	return link
}

// chainGraph connects the jobs of all chains.
type chainGraph struct {
	followers map[jobID][]*chainLink
	causes    []*chainLink // These jobs block their steps, or may do so.
}

func (g *chainGraph) add(link *chainLink) {
	if g.followers == nil {
		g.followers = make(map[jobID][]*chainLink)
	}
	for _, name := range link.prerequisites {
		before := jobID{link.host, name}
		g.followers[before] = append(g.followers[before], link)
	}
	if link.blocking != nil || link.isUncertain {
		g.causes = append(g.causes, link)
	}
}

// stepsAfter returns the steps that need a job's success, the nearest first. It skips the steps in visited, and adds the
// result to that set. A step with its own problem is the cause for the steps that follow it.
func (g *chainGraph) stepsAfter(cause *chainLink, visited map[*chainLink]bool) []*chainLink {
	found := []*chainLink{cause}
	for i := 0; i < len(found); i++ {
		if i > 0 && found[i].blocking != nil {
			continue
		}
		for _, step := range g.followers[found[i].jobID] {
			if !visited[step] {
				visited[step] = true
				found = append(found, step)
			}
		}
	}
	return found[1:]
}

func (c *chainLink) blockedKey() string { return Key(api.ConditionBlocked, c.name, c.host) }

// Routing says who hears about a problem.
type Routing struct {
	// RouteOf returns the route of a job. host is as in api.Job.
	RouteOf func(job, host string) string
	// IsMuted reports whether a silence or onProblem.except covers a problem.
	IsMuted func(*Problem) bool
}

// AddBlockedSteps adds one problem for each route whose steps are blocked by a job of a different route.
func (l *List) AddBlockedSteps(r Routing) {
	unresolved := make(map[*chainLink]bool)
	for _, cause := range l.chains.causes {
		for _, step := range l.chains.stepsAfter(cause, unresolved) {
			l.AddChecks(UnknownCheck(step.blockedKey()))
		}
		if cause.blocking != nil && !cause.blocking.Quiet() {
			l.Add(r.problemsOf(cause, l.chains.stepsAfter(cause, make(map[*chainLink]bool)))...)
		}
	}
}

// problemsOf returns a problem for the first step of each route that does not hear about the cause. The problem lists the
// route's other steps.
func (r Routing) problemsOf(cause *chainLink, steps []*chainLink) (problems []Problem) {
	informed := []string{r.RouteOf(cause.name, cause.host)}
	if cause.blocking.Code == api.CodeHostDown { // The problem of the missing host has no job.
		informed = append(informed, r.RouteOf("", ""))
	}
	first := make(map[string]int) // This maps each route to its index in problems.
	for _, step := range steps {
		route := r.RouteOf(step.name, step.host)
		if slices.Contains(informed, route) {
			continue
		}
		p := blockedProblem(step, cause.blocking)
		switch i, isKnown := first[route]; {
		case r.IsMuted(&p):
			p.Silenced = true
			problems = append(problems, p)
		case isKnown:
			problems[i].Jobs = append(problems[i].Jobs, step.name)
		default:
			first[route] = len(problems)
			problems = append(problems, p)
		}
	}
	return problems
}

func blockedProblem(step *chainLink, cause *Problem) Problem {
	c := BlockedCondition(step.name, step.host, cause.Job, api.Instant{})
	return Problem{Grace: cause.Grace, HostJob: cause.HostJob, PerHost: cause.PerHost, Hosts: cause.Hosts, OpenProblem: api.OpenProblem{
		Key: step.blockedKey(), Kind: c.Kind, Code: c.Kind, Job: step.name, Node: step.host, Since: cause.Since,
		Cause: c.Detail, Repair: c.Advice + ": " + c.Command,
	}}
}
