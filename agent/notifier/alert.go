package notifier

import (
	"cmp"
	"slices"
	"time"

	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/jobspec"
	"github.com/yacron2/yacron2/scheduler/report"
)

// alertCheck names the history.Alarm that holds the state of a PagerDuty alert, so that the state survives a
// restart and reaches the other nodes. Resolved is set if the alert is known to be resolved, and Since is the time
// of the newest outcome that was sent.
const alertCheck = "pagerduty"

// alert is the PagerDuty alert of a job on one node, or on all nodes if node is "".
type alert struct {
	Sender
	job  *jobspec.Job
	node string
}

func pages(h *report.Hooks) bool { return h != nil && h.PagerDuty != nil }

// deliver sends the report of a run or a missed firing on node. PagerDuty gets a success only if an alert
// may be open.
func (r Sender) deliver(job *jobspec.Job, node string, hooks *report.Hooks, out *report.Report) {
	if !pages(hooks) {
		r.Reporter.Report(hooks, out)
		return
	}
	r.Reporter.Report(withoutPagerDuty(hooks), out)

	a := alert{r, job, ""}
	if a.perNode() {
		a.node = cmp.Or(node, r.Node())
	}
	a.initState(out.RunID)
	if out.Success {
		a.resolve(out)
	} else {
		a.trigger(hooks.PagerDuty, out)
	}
}

// perNode reports whether each node runs the job for itself.
func (a alert) perNode() bool {
	c := a.Config().Cluster
	return c == nil || !c.ElectLeader || a.job.ClusterPolicy == election.EveryNode || a.job.Crontab != nil
}

func (a alert) state() history.Alarm { return a.History.Alarms.Get(a.job.Name, alertCheck, a.node) }

// setState records whether the alert may be open, and the time of the outcome that is sent, if any.
func (a alert) setState(open bool, outcome time.Time) {
	before := a.state()
	after := before
	after.Resolved = !open
	if !outcome.IsZero() && !newer(before.Since, outcome) {
		after.Since = outcome
	}
	if after != before || before.Revision == 0 {
		a.History.Alarms.Set(after)
	}
}

// newer reports whether t is after than. Times in the future are from before the clock was set back, and do not count.
func newer(t, than time.Time) bool { return t.After(than) && !t.After(time.Now()) }

// runs returns the ended runs that affect the alert, oldest first.
func (a alert) runs() []history.Run {
	all := a.History.ClusterRuns(a.job.Name, 2*history.DefaultLimits().RunsPerJob) // this node's and the others'
	return slices.DeleteFunc(all, func(r history.Run) bool { return a.node != "" && r.Node != a.node })
}

// missedSince reports whether a firing that was missed after t may have opened an alert.
func (a alert) missedSince(t time.Time) bool {
	return pages(a.job.OnMiss) && slices.ContainsFunc(a.History.ClusterMissed(a.job.Name, history.DefaultLimits().MissedPerJob),
		func(m history.Missed) bool { return m.At.After(t) && (a.node == "" || m.Node == a.node) })
}

// initState derives a missing state from the runs before the current one. Without any, the history may have
// been lost, so the alert may be open.
func (a alert) initState(current string) {
	if a.state().Revision > 0 {
		return
	}
	runs := slices.DeleteFunc(a.runs(), func(r history.Run) bool { return r.ID == current })
	unknown := len(runs) == 0
	failed := a.missedSince(time.Time{}) || slices.ContainsFunc(runs, func(r history.Run) bool { return r.Outcome != history.Success })
	a.setState(unknown || failed && a.node == "", time.Time{})
}

// trigger opens the alert.
func (a alert) trigger(to *report.PagerDuty, failure *report.Report) {
	a.send(to, failure, func() bool {
		a.setState(true, failure.FinishedAt)
		return true
	}, func() {
		a.setState(true, failure.FinishedAt)
		// After a restart or a failover, the resolve of a later success may have been first.
		if runs := a.runs(); len(runs) > 0 && pages(a.job.OnSuccess) {
			if last := runs[len(runs)-1]; last.Outcome == history.Success && newer(last.FinishedAt, failure.FinishedAt) {
				success := a.about(report.OnSuccess, a.job)
				success.Success, success.RunID, success.FinishedAt = true, last.ID, last.FinishedAt
				a.sendResolve(success)
			}
		}
	})
}

// resolve resolves the alert if it may be open. It also resolves those that the job had under an earlier node
// name, policy or version.
func (a alert) resolve(success *report.Report) {
	// Another node may have opened the alert, and died before it recorded that.
	state := a.state()
	elsewhere := func(r history.Run) bool { return r.Node != a.Node() && r.FinishedAt.After(state.Since) }
	if !state.Resolved || a.node == "" && (a.missedSince(state.Since) || slices.ContainsFunc(a.runs(), elsewhere)) {
		a.sendResolve(success)
	}
	nodes := map[string]bool{"": true}
	for _, r := range a.History.Runs(a.job.Name) {
		nodes[r.Node] = true
	}
	delete(nodes, a.node)
	for node := range nodes {
		former := alert{a.Sender, a.job, node}
		if state := former.state(); state.Revision > 0 && !state.Resolved {
			former.sendResolve(success)
		}
	}
}

func (a alert) sendResolve(success *report.Report) {
	a.send(a.job.OnSuccess.PagerDuty, success, func() bool {
		state := a.state()
		return !state.Resolved && !newer(state.Since, success.FinishedAt) && !a.failsElsewhere(success.FinishedAt)
	}, func() { a.setState(false, success.FinishedAt) })
}

// failsElsewhere reports whether the alert of all nodes must stay open despite a success on this node.
func (a alert) failsElsewhere(success time.Time) bool {
	if a.node != "" {
		return false
	}
	seen := map[string]bool{a.Node(): true}
	for _, r := range slices.Backward(a.runs()) {
		if seen[r.Node] || r.Outcome == history.Cancelled {
			continue
		}
		seen[r.Node] = true
		if r.Outcome != history.Success && (a.perNode() || newer(r.FinishedAt, success)) {
			return true
		}
	}
	return false
}

// send queues an event. The alert counts as open until a resolve is delivered.
func (a alert) send(to *report.PagerDuty, about *report.Report, attempt func() bool, delivered func()) {
	a.setState(true, time.Time{})
	event := *about
	event.Alert = &report.Alert{Node: a.node, Attempt: attempt, Delivered: delivered}
	a.Reporter.Report(&report.Hooks{PagerDuty: to}, &event)
}
