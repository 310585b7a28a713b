// Package health judges jobs: what is wrong with each, and which command repairs it. The API sends the result with
// each job, so that status, why, job list and the dashboard agree. All functions are pure.
package health

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/yacron2/yacron2/api"
)

// Facts are what a judgement needs besides the job's entry in the API.
type Facts struct {
	Chained     bool     // the job is part of a chain
	Runners     []string // the nodes to which a firing would go, whether or not they have paused the job
	StateError  string   // why the state of its chain cannot be read or written
	Outvoted    string   // why this node's version of the job does not run; see Dispute
	CutOff      string   // why this node is not part of the cluster that has to assign the job
	Approval    bool     // needed only for another host's job, whose command is not known
	Unconnected bool     // the nodes cannot pass commands on to each other
	// Pause applies wherever the job runs. The pauses of single nodes of a cluster are in api.Job.PausedOn.
	Pause *api.Pause
}

// subject is the job that is judged.
type subject struct {
	*api.Job
	Facts
}

// rules find the conditions of a job, the worst first. Each returns nil if it has nothing to say.
var rules = []func(subject) *api.Condition{
	subject.withoutState, subject.cutOff, subject.outvoted, subject.failing, subject.missed, subject.stranded, subject.overdue,
	subject.awaitingApproval, subject.paused, subject.pausedOnNodes,
}

// Judge returns the health of a job, whose entry has cluster scope.
func Judge(job *api.Job, facts Facts) *api.JobHealth {
	s, health := subject{job, facts}, &api.JobHealth{}
	if !job.Enabled && !s.unusable() {
		return health
	}
	for _, rule := range rules {
		if c := rule(s); c != nil {
			health.Conditions = append(health.Conditions, s.onHost(*c))
		}
	}
	if job.Enabled && !job.Blocked && facts.Pause == nil && health.Condition(api.ConditionStopped) == nil {
		health.RunsOn = s.unpausedRunners()
	}
	return health
}

// unusable reports whether the job is disabled because a machine cannot run it, not by its configuration.
func (s subject) unusable() bool { return s.Missed != nil && s.Missed.Code == "disabled" }

func (s subject) withoutState() *api.Condition {
	if s.StateError == "" {
		return nil
	}
	return &api.Condition{Kind: api.ConditionStopped, Detail: s.StateError, Advice: afterFix, Command: reload}
}

func (s subject) cutOff() *api.Condition {
	if s.CutOff == "" {
		return nil
	}
	return &api.Condition{Kind: api.ConditionStopped, Detail: "it does not run here: " + s.CutOff, Advice: "For the cause", Command: "yacron2 members"}
}

func (s subject) outvoted() *api.Condition {
	if s.Outvoted == "" {
		return nil
	}
	return &api.Condition{Kind: api.ConditionStopped, Detail: s.Outvoted, Advice: "Give all nodes the same jobs, then on each", Command: reload}
}

func (s subject) missed() *api.Condition {
	m := s.Missed
	if m == nil {
		return nil
	}
	c := &api.Condition{Kind: api.ConditionMissed, Detail: firingsText(m) + ": " + m.Reason, Advice: "To run it now"}
	switch {
	case s.unusable():
		c.Advice, c.Command = afterFix, reload
	case len(s.After) > 0:
		c.Command = s.inRound("chain retry", m.Firing)
	default:
		c.Command = s.start()
	}
	return c
}

// stranded finds a job that waits for a run on a node that does not answer.
func (s subject) stranded() *api.Condition {
	if len(s.WaitsFor) == 0 {
		return nil
	}
	detail := cmp.Or(s.Waiting, "its chain waits for a run on "+list(s.WaitsFor)+" (unreachable)")
	if len(s.Overdue) > 0 {
		detail = "beyond its " + list(s.Overdue) + "; " + detail
	}
	return &api.Condition{Kind: api.ConditionOverdue, Detail: detail, Advice: "If the node is gone for good", Command: commandLine("cluster remove", s.WaitsFor[0])}
}

func (s subject) overdue() *api.Condition {
	if len(s.Overdue) == 0 || len(s.WaitsFor) > 0 { // stranded has the cause
		return nil
	}
	c := &api.Condition{Kind: api.ConditionOverdue, Detail: "beyond its " + list(s.Overdue)}
	switch {
	case slices.Contains(s.Overdue, "maxRuntime"):
		c.Advice, c.Command = "If the run hangs", commandLine("job cancel", s.Name, "-node", cmp.Or(s.Host, "all"))
	case len(s.After) > 0 || slices.Contains(s.Overdue, "maxChainRuntime"):
		c.Advice, c.Command = "To see what holds the round up", commandLine("chain show", s.Name)
	default:
		c.Advice, c.Command = afterFix, s.start()
	}
	return c
}

func (s subject) awaitingApproval() *api.Condition {
	if len(s.Awaiting) == 0 {
		return nil
	}
	oldest := s.Awaiting[0]
	detail := "the round of " + instantText(oldest)
	if len(s.Awaiting) > 1 {
		detail = fmt.Sprintf("%d rounds, the oldest of %s", len(s.Awaiting), instantText(oldest))
	}
	return &api.Condition{Kind: api.ConditionApproval, Detail: detail, Advice: "To continue the round", Command: s.inRound("chain approve", oldest)}
}

func list(names []string) string { return strings.Join(names, ", ") }

func instantText(i api.Instant) string { return i.UTC().Format("2006-01-02 15:04:05Z") }

func firingsText(m *api.Missed) string {
	switch {
	case m.Firing.IsZero():
		return "at start"
	case m.Count > 1:
		return fmt.Sprintf("%s to %s (%d)", instantText(m.First), instantText(m.Firing), m.Count)
	}
	return instantText(m.Firing)
}
