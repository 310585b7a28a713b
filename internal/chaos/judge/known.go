package judge

import (
	"slices"
	"strings"
	"time"
)

// knownFailure is a defect of the product that is not fixed yet.
type knownFailure struct {
	rules   []string
	symptom string
	applies func(*Evidence, Finding) bool
}

var knownFailures = []knownFailure{
	{[]string{"false-miss", "false-report"}, "A stopping agent records and reports firings as missed that another node runs.",
		func(e *Evidence, f Finding) bool {
			return (f.Rule == "false-miss" || strings.HasSuffix(f.Text, "the firing ran")) && len(e.Setup.Nodes) > 1 &&
				e.hit(f.Node, f.At, f.At, Stop)
		}},
	{[]string{"unrecorded-firing"}, "With a store, firings that are due while no node holds the lease are neither run nor recorded.",
		func(e *Evidence, f Finding) bool {
			// leads reports whether a Leader firing that was due within a second after t started on time.
			leads := func(t time.Time) bool {
				return slices.ContainsFunc(e.Runs, func(r Run) bool {
					return e.job(r.Job).Policy == Leader && within(r.Firing, t, t.Add(time.Second)) && r.Start.Before(r.Firing.Add(slack))
				})
			}
			return e.Setup.Store != "" && e.job(f.Job).Policy != EveryNode && !e.steady(f.Firing, f.Firing.Add(slack)) &&
				(!leads(f.Firing.Add(-slack)) || !leads(f.Firing) || !leads(f.Firing.Add(slack)) || e.beginsNear(f.Firing, silences...))
		}},
	{[]string{"unrecorded-firing"}, "If a node returns with an empty dataDir, firings of an outage of the quorum get no record.",
		func(e *Evidence, f Finding) bool {
			return e.hit(anyNode, f.Firing.Add(-e.Setup.Failover), f.Firing.Add(QuorumAlarm), Wipe) && !e.quorate(f.Firing, f.Firing.Add(e.job(f.Job).Deadline))
		}},
	{[]string{"unrecorded-firing"}, "A firing that a fault has left unsettled gets no record if a majority restarts before it is settled.",
		func(e *Evidence, f Finding) bool {
			const settled = 150 * time.Second // nodes wait two minutes for an unreachable holder
			restarted := filter(e.Setup.Nodes, func(n string) bool { return e.hit(n, f.Firing, f.Firing.Add(settled), downs...) })
			return len(e.Setup.Nodes) > 1 && e.job(f.Job).Policy != EveryNode && !e.steady(f.Firing, f.Firing.Add(slack)) &&
				len(restarted) > len(e.Setup.Nodes)/2
		}},
	{[]string{"false-miss", "false-report"}, "The record of a total outage includes PreferLeader firings that the last node ran, and firings that waited for a slot.",
		func(e *Evidence, f Finding) bool {
			j := e.job(f.Job)
			return strings.Contains(f.Text, "no agent was running") && (j.Policy == PreferLeader || j.Uses != "")
		}},
	{[]string{"false-miss"}, "The record of a total outage includes a firing whose node failed before it told the others of the run.",
		func(e *Evidence, f Finding) bool {
			return len(e.Setup.Nodes) > 1 && strings.Contains(f.Text, "no agent was running") &&
				slices.ContainsFunc(e.attempts(e.job(f.Job), f.Firing, f.Node), func(r Run) bool {
					return r.Node != f.Node && e.hit(r.Node, r.Start, r.Start.Add(slack), crashes...)
				})
		}},
	{[]string{"chain-stalled"}, "A fault just as a step, a retry or a decision is claimed stalls that step, for minutes or for ever.",
		func(e *Evidence, f Finding) bool {
			return len(e.Setup.Nodes) > 1 && !e.steady(f.At, f.At.Add(RetryDelay+slack))
		}},
	{[]string{"false-miss", "false-report"}, "If a node loses its dataDir right after a start, another one records that firing as certainly missed.",
		func(e *Evidence, f Finding) bool {
			return (f.Rule == "false-miss" || strings.HasSuffix(f.Text, "the firing ran")) &&
				slices.ContainsFunc(e.attempts(e.job(f.Job), f.Firing, f.Node), func(r Run) bool { return e.hit(r.Node, r.Start, r.Start.Add(slack), Wipe) })
		}},
	{[]string{"false-miss", "false-report"}, "With Kubernetes, a new leader records a firing that ran as missed if a later one was claimed.",
		func(e *Evidence, f Finding) bool {
			return e.Setup.Store == "kubernetes" && strings.Contains(f.Text, "earlier claims are not stored")
		}},
	{[]string{"missing-alarm"}, "A node that was frozen or cut off repeats an onLate that has ended, and no recovery follows.",
		func(e *Evidence, f Finding) bool {
			return f.Job != "" && f.Node != "" && e.hit(f.Node, f.At.Add(-alarmDelay), f.At, silences...)
		}},
	{[]string{"forbid-overlap"}, "With a store, the leader does not see a manual run on another node.",
		func(e *Evidence, f Finding) bool {
			return e.Setup.Store != "" && slices.ContainsFunc(e.runsOf(f.Job), func(r Run) bool {
				return e.manual(r) && r.Node != f.Node && within(f.At, r.Start, e.aliveUntil(r))
			})
		}},
	{[]string{"false-miss"}, "During a change of owner, a run-once firing runs on one node and is recorded as covered on another.",
		func(e *Evidence, f Finding) bool {
			return len(e.Setup.Nodes) > 1 && strings.Contains(f.Text, "(covered: ") && !e.steady(f.Firing, f.At)
		}},
	{[]string{"no-catch-up"}, "A firing whose votes were split is recorded as missed, although its job catches up.",
		func(_ *Evidence, f Finding) bool { return strings.Contains(f.Text, "recorded split: ") }},
	{[]string{"missing-report"}, "A run that is lost with its node's dataDir is not always reported.",
		func(e *Evidence, f Finding) bool {
			return strings.Contains(f.Text, "recorded as lost") && e.wipedAfter(f.Node, f.At)
		}},
	{[]string{"limit-exceeded"}, "A node that returns with an empty dataDir grants a slot that is in use.",
		func(e *Evidence, f Finding) bool { return e.unsettled(anyNode, f.At, f.At, Wipe) }},
}

// explain returns the symptom of the known failure that a finding belongs to, or "".
func explain(e *Evidence, f Finding) string {
	for _, k := range knownFailures {
		for _, rule := range k.rules {
			if rule == f.Rule && k.applies(e, f) {
				return k.symptom
			}
		}
	}
	return ""
}

// beginsNear reports whether a fault of one of these kinds begins at about t.
func (e *Evidence) beginsNear(t time.Time, kinds ...Kind) bool {
	return slices.ContainsFunc(e.faults(anyNode, t.Add(-slack), t.Add(slack), kinds...), func(f Fault) bool { return f.From.After(t.Add(-slack)) })
}
