package judge

import (
	"slices"
	"time"

	"github.com/yacron2/yacron2/api"
)

// The values of Report.Hook.
const (
	onSuccess = "onSuccess"
	onFailure = "onFailure"
	onMiss    = "onMiss"
	onLate    = "onLate"
	onTrouble = "onTrouble"
)

// falseReport checks reports of runs and missed firings against what the processes wrote.
func falseReport(e *Evidence) []Finding {
	var fs findings
	for _, m := range e.Reports {
		j := e.job(m.Job)
		wrong := func(text string) {
			fs.add(m.Job, m.Firing, m.Sender, m.At, "sent %s at %s (%s), but %s", m.Hook, m.At, m.Reason, text)
		}
		i := slices.IndexFunc(e.Runs, func(r Run) bool { return r.ID == m.RunID })
		succeeded := i >= 0 && e.Runs[i].succeeded()
		switch {
		case j.Approval:
		case m.Hook == onSuccess && !succeeded:
			wrong("the run did not succeed")
		case m.Hook == onFailure && succeeded && !m.Lost && !e.hit(e.Runs[i].Node, e.Runs[i].Start, m.At, PowerOff, Wipe):
			wrong("the run succeeded")
		case m.Hook == onMiss && !admitsRun(m.Reason) && len(e.attempts(j, m.Firing, m.Sender)) > 0:
			wrong("the firing ran")
		}
	}
	return fs
}

// repeatedReport checks that a run or a missed firing is reported once. A restarted agent may send a report
// again with the same ID, also of a lost run that no state had. A miss may also be reported by a stopping agent, and
// on each side of a partition.
func repeatedReport(e *Evidence) []Finding {
	var fs findings
	reports := filter(e.Reports, func(m Report) bool {
		return m.Hook != onLate && m.Hook != onTrouble && (m.Hook != onMiss || m.Firing.After(e.From))
	})
	for i, m := range reports {
		j := e.job(m.Job)
		for _, first := range reports[:i] {
			switch {
			case first.Hook != m.Hook || first.Job != m.Job || first.RunID != m.RunID || !first.Firing.Equal(m.Firing):
			case first.ID == m.ID && e.hit(first.Sender, first.At.Add(-slack), m.At, downs...):
			case first.ID == m.ID && m.Lost && e.hit(first.Sender, first.At, first.At.Add(slack), Cut, Freeze): // before it could inform the others
			case first.ID == m.ID && m.Lost && (m.Firing.IsZero() || j.Policy == EveryNode) && e.hit(m.Sender, first.At, first.At, downs...):
			case m.Hook == onMiss && first.Sender != m.Sender && (j.Policy == EveryNode ||
				e.hit(first.Sender, m.Firing, m.At, outages...) || e.hit(m.Sender, m.Firing, m.At, Stop, Cut, StoreDown)):
			default:
				fs.add(m.Job, m.Firing, m.Sender, m.At, "sent %s at %s, which %s had sent at %s", m.Hook, m.At, first.Sender, first.At)
			}
		}
	}
	return fs
}

// missingReport checks that each recorded run and miss is reported. A crash loses the reports in the queue.
func missingReport(e *Evidence) []Finding {
	var fs findings
	hooks := map[string]string{api.OutcomeSuccess: onSuccess, api.OutcomeFailure: onFailure, api.OutcomeLost: onFailure}
	for _, j := range filter(e.Jobs, func(j Job) bool { return !j.Approval }) {
		reports := filter(e.Reports, func(m Report) bool { return m.Job == j.Name })
		crashed := func(node string, at time.Time) bool {
			// A delivery that is frozen beyond its time limit is not repeated, because it may have arrived.
			timedOut := slices.ContainsFunc(e.faults(node, at, at.Add(slack), Freeze), func(f Fault) bool { return f.To.Sub(f.From) > 5*slack-time.Second })
			return timedOut || slices.ContainsFunc(e.faults(node, at, e.noticed(node, at, Freeze, Stall), crashes...), func(f Fault) bool {
				return f.From.After(at.Add(-slack))
			})
		}
		for _, s := range e.Shown[j.Name].Runs {
			hook, ended := hooks[s.Outcome], s.FinishedAt.Time
			if i := slices.IndexFunc(e.Runs, func(r Run) bool { return r.ID == s.ID }); i >= 0 && s.ExitCode == nil && e.wipedAfter(s.Node, s.StartedAt.Time) {
				ended = e.Runs[i].End // another node has written the record later, from the agreed state
			}
			cancelled := slices.ContainsFunc(e.Shown[j.Name].Runs, func(r api.Run) bool { return r.ID == s.ID && r.Outcome == api.OutcomeCancelled })
			if s.Outcome == api.OutcomeLost && cancelled { // the state has corrected the record
				continue
			}
			if hook != "" && within(s.StartedAt.Time, e.From, e.To) && (s.Outcome == api.OutcomeLost || !crashed(s.Node, ended)) &&
				!slices.ContainsFunc(reports, func(m Report) bool { return m.RunID == s.ID }) {
				fs.add(j.Name, s.Firing.Time, s.Node, s.StartedAt.Time, "(run %s) is recorded as %s, but there was no %s", s.ID, s.Outcome, hook)
			}
		}
		for _, k := range e.Shown[j.Name].Missed {
			// Firings that a newer one covers are not reported, nor are manual starts that Forbid refused.
			if k.Code != "covered" && k.Code != "running" && within(k.Firing.Time, e.From, e.To) && !crashed(k.Node, k.At.Time) && len(e.attempts(j, k.Firing.Time, k.Node)) == 0 &&
				!slices.ContainsFunc(reports, func(m Report) bool { return m.Hook == onMiss && covers(k, j, m.Firing, m.Sender) }) {
				fs.add(j.Name, k.Firing.Time, k.Node, k.At.Time, "is recorded at %s as missed (%s), but there was no onMiss", k.At.Time, k.Code)
			}
		}
	}
	return fs
}
