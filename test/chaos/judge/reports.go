package judge

import (
	"slices"
	"strings"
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

// firstMissed returns the oldest firing that a message to onMiss covers. Firing is the newest.
func (m Report) firstMissed() time.Time {
	_, rest, _ := strings.Cut(m.Reason, " firings from ")
	text, _, _ := strings.Cut(rest, " ")
	if first, err := time.Parse(time.RFC3339, text); err == nil {
		return first
	}
	return m.Firing
}

// falseReport checks reports of runs and missed firings against what the processes wrote.
func falseReport(e *Evidence) Verdict {
	v := Verdict{Cases: len(e.Reports)}
	for _, m := range e.Reports {
		j := e.job(m.Job)
		wrong := func(text string) {
			v.add(m.Job, m.Firing, m.Sender, m.At, "sent %s at %s (%s), but %s", m.Hook, m.At, m.Reason, text)
		}
		run := findRun(e.Runs, m.RunID)
		succeeded := run != nil && run.succeeded()
		switch {
		case j.Approval:
		case m.Hook == onSuccess && !succeeded:
			wrong("the run did not succeed")
		case m.Hook == onFailure && succeeded && !m.Lost && !e.hit(run.Node, run.Start, m.At, PowerOff, Wipe):
			wrong("the run succeeded")
		case m.Hook == onMiss && !admitsRun(m.Reason) && len(e.attempts(j, m.Firing, m.Sender)) > 0:
			wrong("the firing ran")
		}
	}
	return v
}

// repeatedReport checks that a run or a missed firing is reported once.
func repeatedReport(e *Evidence) Verdict {
	var v Verdict
	reports := filter(e.Reports, func(m Report) bool {
		earlyMiss := m.Hook == onMiss && !m.Firing.After(e.From)
		return !m.isHookAlert() && !earlyMiss
	})
	for i, m := range reports {
		v.Cases++
		for _, first := range reports[:i] {
			sameEvent := first.Hook == m.Hook && first.Job == m.Job && first.RunID == m.RunID && first.Firing.Equal(m.Firing)
			if sameEvent && !e.mayResend(first, m) && !e.mayBothReportMiss(first, m) {
				v.add(m.Job, m.Firing, m.Sender, m.At, "sent %s at %s, which %s had sent at %s", m.Hook, m.At, first.Sender, first.At)
			}
		}
	}
	return v
}

// lossKeptInState is how long a loss stays in its state on a store after it was reported.
const lossKeptInState = 6*time.Second + slack

// mayResend reports whether a fault explains a second report with the same ID.
func (e *Evidence) mayResend(first, second Report) bool {
	if first.ID != second.ID {
		return false
	}
	if e.hit(first.Sender, first.At.Add(-slack), second.At, downs...) {
		return true // A restarted agent may send a report again.
	}
	if !second.Lost {
		return false
	}
	if e.hit(first.Sender, first.At, first.At.Add(slack), Cut, StoreDown, Freeze) {
		return true // The first sender could not inform the others.
	}
	keptInState := e.Setup.Store != "" && e.hit(first.Sender, first.At, first.At.Add(lossKeptInState), Cut, StoreDown, Freeze)
	if keptInState && e.hit(second.Sender, first.At, second.At, downs...) {
		return true // The second sender has found the loss in the state, and has missed the first sender's record.
	}
	// A node that was down learns of the first report only from a state.
	inNoState := second.Firing.IsZero() || e.job(second.Job).Policy == EveryNode
	return inNoState && e.hit(second.Sender, first.At, first.At, downs...)
}

// mayBothReportMiss reports whether two nodes may report the same missed firing: each has its own firings, one is
// stopping, or they are on two sides of a partition.
func (e *Evidence) mayBothReportMiss(first, second Report) bool {
	if second.Hook != onMiss || first.Sender == second.Sender {
		return false
	}
	return e.job(second.Job).Policy == EveryNode ||
		e.hit(first.Sender, second.Firing, second.At, outages...) ||
		e.hit(second.Sender, second.Firing, second.At, Stop, Retire, Handover, Cut, StoreDown)
}

// outcomeHooks has the hook for each outcome that is reported.
var outcomeHooks = map[string]string{
	api.OutcomeSuccess: onSuccess,
	api.OutcomeFailure: onFailure,
	api.OutcomeLost:    onFailure,
}

// missingReport checks that each recorded run and miss is reported.
func missingReport(e *Evidence) Verdict {
	var v Verdict
	for _, j := range filter(e.Jobs, func(j Job) bool { return !j.Approval }) {
		reports := filter(e.Reports, func(m Report) bool { return m.Job == j.Name })
		v.Cases += len(e.Shown[j.Name].Runs) + len(e.Shown[j.Name].Missed)
		for _, s := range e.Shown[j.Name].Runs {
			reported := slices.ContainsFunc(reports, func(m Report) bool { return m.RunID == s.ID || e.reportsLossWithoutID(m, s) })
			if !reported && e.runNeedsReport(j, s) {
				v.add(j.Name, s.Firing.Time, s.Node, s.StartedAt.Time,
					"(run %s) is recorded as %s, but there was no %s", s.ID, s.Outcome, outcomeHooks[s.Outcome])
			}
		}
		for _, miss := range e.Shown[j.Name].Missed {
			reported := slices.ContainsFunc(reports, func(m Report) bool {
				return m.Hook == onMiss && covers(miss, j, m.Firing, m.Sender)
			})
			if !reported && e.missNeedsReport(j, miss) {
				v.add(j.Name, miss.Firing.Time, miss.Node, miss.At.Time,
					"is recorded at %s as missed (%s), but there was no onMiss", miss.At.Time, miss.Code)
			}
		}
	}
	return v
}

// reportsLossWithoutID reports whether a message is about a lost run whose ID the sender could not know, because the
// run's node lost its dataDir before the record of the start reached the sender.
func (e *Evidence) reportsLossWithoutID(m Report, s api.Run) bool {
	sameLoss := m.Lost && s.Outcome == api.OutcomeLost && !m.Firing.IsZero() && m.Firing.Equal(s.Firing.Time)
	return sameLoss && e.hit(s.Node, s.StartedAt.Time, m.At, Wipe)
}

// succeededJustBeforeWipe reports whether the state may have the success of a run, although its record and its report were
// wiped. The other nodes then show the run as lost, but have no failure to report.
func (e *Evidence) succeededJustBeforeWipe(s api.Run) bool {
	process := findRun(e.Runs, s.ID)
	return process != nil && process.succeeded() && e.hit(s.Node, process.End, process.End.Add(slack), Wipe)
}

// frozeAfterNoticingLoss reports whether the node of a lost run was frozen just after its restart, when it reports the loss.
func (e *Evidence) frozeAfterNoticingLoss(s api.Run) bool {
	crashed := e.faults(s.Node, s.StartedAt.Time, e.To, crashes...)
	return len(crashed) > 0 && e.frozeDuringDelivery(s.Node, crashed[0].To)
}

func (e *Evidence) runNeedsReport(j Job, s api.Run) bool {
	if outcomeHooks[s.Outcome] == "" || !within(s.StartedAt.Time, e.From, e.To) {
		return false
	}
	if s.Outcome == api.OutcomeLost {
		correctedByState := slices.ContainsFunc(e.Shown[j.Name].Runs, func(r api.Run) bool {
			return r.ID == s.ID && r.Outcome == api.OutcomeCancelled
		})
		return !correctedByState && !e.succeededJustBeforeWipe(s) && !e.frozeAfterNoticingLoss(s)
	}

	ended := s.FinishedAt.Time
	// After a wipe, another node writes the record from the agreed state.
	writtenLater := s.ExitCode == nil && e.wipedAfter(s.Node, s.StartedAt.Time)
	if process := findRun(e.Runs, s.ID); process != nil && writtenLater {
		ended = process.End
	}
	return !e.mayLoseReport(s.Node, ended)
}

func (e *Evidence) missNeedsReport(j Job, m api.Missed) bool {
	// Firings that a newer one covers are not reported, nor are manual starts that Forbid refused.
	if m.Code == "covered" || m.Code == "running" {
		return false
	}
	ran := len(e.attempts(j, m.Firing.Time, m.Node)) > 0
	return within(m.Firing.Time, e.From, e.To) && !ran && !e.mayLoseReport(m.Node, m.At.Time)
}

// frozeDuringDelivery reports whether a node was frozen beyond the time limit of a report that it had just queued. Such a
// delivery is not repeated, because it may have arrived.
func (e *Evidence) frozeDuringDelivery(node string, queued time.Time) bool {
	exceedsLimit := func(f Fault) bool { return f.To.Sub(f.From) > 5*slack-time.Second }
	return slices.ContainsFunc(e.faults(node, queued, queued.Add(slack), Freeze), exceedsLimit)
}

// mayLoseReport reports whether a fault may have ended the delivery of a report that a node has queued.
func (e *Evidence) mayLoseReport(node string, queued time.Time) bool {
	if e.frozeDuringDelivery(node, queued) {
		return true
	}

	// A crash loses the reports in the queue.
	sent := e.noticed(node, queued, Freeze, Stall)
	return slices.ContainsFunc(e.faults(node, queued, sent, crashes...), func(f Fault) bool {
		return f.From.After(queued.Add(-slack))
	})
}
