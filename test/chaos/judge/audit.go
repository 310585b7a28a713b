package judge

import (
	"slices"
	"time"

	"github.com/yacron2/yacron2/api"
)

// auditFails checks that each node's own audit judges firings, has no findings, lists each job once, and counts no more
// runs than there were. The other rules say whether a finding is true.
func auditFails(e *Evidence) Verdict {
	var v Verdict
	for _, node := range e.Setup.Nodes {
		audit, asked := e.Audits[node]
		if asked && !slices.ContainsFunc(audit.Jobs, func(j api.JobAudit) bool { return j.Due > 0 }) {
			v.add("", time.Time{}, node, e.To, "the audit has judged no firing")
		}
		for i, a := range audit.Jobs {
			v.Cases++
			if slices.ContainsFunc(audit.Jobs[:i], func(other api.JobAudit) bool { return other.Name == a.Name }) {
				v.add(a.Name, time.Time{}, node, e.To, "the audit takes the names of a renamed job for different jobs")
			}
			for _, f := range a.Findings {
				if f.Kind == api.AuditUnaccounted && e.mayBeUnstored(a.Name, f.First.Time, f.Last.Time) {
					continue
				}
				v.add(a.Name, f.First.Time, node, f.First.Time, "the audit finds %d %s, up to %s %s %v", f.Count, f.Kind, f.Last.Time, f.Node, f.Runs)
			}
			namesNode := func(p api.AuditPeriod) bool { return p.Node != "" }
			if len(e.Setup.Nodes) == 1 && slices.ContainsFunc(a.NotJudged, namesNode) {
				v.add(a.Name, time.Time{}, node, e.To, "the audit takes the host names of a single agent for different nodes")
			}
			j := e.job(a.Name)
			// A process can be killed before it has described itself.
			if ran := len(e.runsOf(a.Name)); j.Name != "" && !j.Approval && int(a.Ran) > ran+len(e.Faults) {
				v.add(a.Name, time.Time{}, node, e.To, "the audit counts %d runs, but there were %d", a.Ran, ran)
			}
		}
	}
	return v
}

// mayBeUnstored reports whether an agent with a failing disk may have lost the records of a range of firings. A step,
// a catch-up run and a miss get their records long after the firing.
func (e *Evidence) mayBeUnstored(job string, first, last time.Time) bool {
	unstored := func(from, to time.Time) bool {
		return slices.ContainsFunc(e.Setup.Nodes, func(node string) bool { return e.unstored(node, from, to) })
	}
	for _, r := range e.runsOf(job) {
		if within(r.Firing, first, last) && unstored(r.Start, e.aliveUntil(r)) {
			return true
		}
	}
	for _, m := range e.Shown[job].Missed {
		if covers(m, e.job(job), first, m.Node) && unstored(m.At.Time, m.At.Time) {
			return true
		}
	}
	return unstored(first, last)
}
