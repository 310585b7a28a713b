package inspect

import (
	"context"
	"slices"
	"time"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/core"
	"github.com/yacron2/yacron2/internal/jobset"
	"github.com/yacron2/yacron2/scheduler"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/ledger"
)

// This file answers the questions of package order. An order asks them for each firing, so their cost must not depend on the
// size of the outage.

// JobAsOf returns the job that had a name at some time, even if it has been renamed since. If the given host has its own job of
// that name, it returns that one.
func (in *Inspector) JobAsOf(name, host string, at time.Time) (scheduler.JobStatus, bool) {
	isOtherHost := host != "" && host != in.local.Name()
	if isOtherHost {
		if job, exists := in.OnHost(host, name); exists {
			return job, true
		}
	}
	job, exists := in.cfg.Dispatcher.Job(in.cfg.History.Names().Present(name, core.TimeOf(at)))
	if exists || !isOtherHost {
		return job, exists
	}
	for _, renamed := range in.SomeOfOtherHosts(func(node, _ string) bool { return node == host }) {
		if slices.Contains(FormerNames(renamed), name) {
			return renamed, true
		}
	}
	return job, false
}

// ChainSelector returns a function that reports whether a selection has any job in the chain of a job. The function is not safe
// for concurrent use.
func (in *Inspector) ChainSelector(jobs jobset.Selection) func(job, host string) bool {
	if jobs.IsAll() {
		return func(_, _ string) bool { return true }
	}
	s := in.snapshot()
	jobs = jobs.PreferNames(func(name string) bool { _, exists := in.cfg.Dispatcher.Job(name); return exists })
	isSelected := func(member *scheduler.JobStatus) bool { return jobs.Matches(member.Job.Name, member.Job.Labels) }
	return func(name, host string) bool {
		job, exists := in.JobAsOf(name, host, s.now)
		return jobs.Matches(name, nil) || exists && slices.ContainsFunc(s.membersOf(&job), isSelected)
	}
}

// ChainNames returns the names of all jobs in the chain of a job.
func (in *Inspector) ChainNames(job *scheduler.JobStatus) (names []string) {
	for _, member := range in.snapshot().membersOf(job) {
		names = append(names, member.Job.Name)
	}
	return names
}

// FiringQuery selects one firing of a job's chain. Host, Lost and Paused are as in api.RepairWork and api.RepairQuery.
type FiringQuery struct {
	Job          *scheduler.JobStatus
	Host         string
	Firing       time.Time
	Lost, Paused bool
	// IsFollowUp is set if the caller has just planned this firing or an earlier one. The plan then looks only in the recent
	// history for a manual run that may have done the work, because the archive lists those among all earlier repairs.
	IsFollowUp bool
}

// PlannedFiring is the plan for one firing.
type PlannedFiring struct {
	Work *api.RepairWork // nil if the firing needs nothing
	// Round has no entries if the chain does not have firings for that host.
	Round ledger.Round
}

// PlanFiring is RepairPlan for one firing.
func (in *Inspector) PlanFiring(ctx context.Context, q FiringQuery) (PlannedFiring, error) {
	planned, err := in.planFiring(ctx, q, false)
	hasRecord := func(e *ledger.Entry) bool { return e.Cause != ledger.Absent }
	if err != nil || planned.Work != nil || planned.Round.Has(hasRecord) {
		return planned, err
	}
	return in.planFiring(ctx, q, true)
}

// planFiring is PlanFiring with or without the health of the jobs. The health knows some firings that have no record, but
// evaluating it reads the whole outage.
func (in *Inspector) planFiring(ctx context.Context, q FiringQuery, withHealth bool) (planned PlannedFiring, err error) {
	r, err := in.newRepairInquiry(ctx, RepairQuery{
		Sees: func(string) bool { return true }, Node: q.Host, Lost: q.Lost, Paused: q.Paused,
		Period: func(*time.Location) history.Span { return history.Span{First: q.Firing, Last: q.Firing} },
	})
	if err != nil {
		return planned, err
	}
	r.skipsHealth, r.isFollowUp = !withHealth, q.IsFollowUp
	r.addChain(r.membersOf(q.Job))
	r.chains = slices.DeleteFunc(r.chains, func(c plannedChain) bool { return c.Host != q.Host })
	plan, err := r.complete(ctx)
	if err != nil || len(r.chains) == 0 {
		return planned, err
	}
	if i := slices.IndexFunc(plan.Work, func(w api.RepairWork) bool { return w.State != api.RepairManual }); i >= 0 {
		planned.Work = &plan.Work[i]
	}
	planned.Round = *ledger.ReadRound(&r.chains[0].Chain.Chain, q.Firing)
	return planned, nil
}

// RoundOf returns the round of one firing of a job's chain. If each host has its own firings, it returns that of a node.
func (in *Inspector) RoundOf(job *scheduler.JobStatus, node string, firing time.Time) ledger.Round {
	s := in.snapshot()
	return s.roundAt(s.sourceOn(job, node), firing)
}

// FindRun returns the recent record of a run on any node. node is where the run is expected, or "".
func (in *Inspector) FindRun(job, id, node string) (history.Run, bool) {
	records := in.cfg.History
	if run, found := findRunIn(records, job, id); found || node == "" {
		return run, found
	}
	return findRunIn(records.Host(node), job, id)
}

func findRunIn(records History, job, id string) (history.Run, bool) {
	for _, run := range records.Running(job) { // This comes first, so that a run that ends now is in one of the lists.
		if run.ID == id {
			return run, true
		}
	}
	for _, run := range slices.Concat(records.ClusterRunRefs(job, 2*ShownRuns), records.Polls(job)) {
		if run.ID == id {
			return *run, true
		}
	}
	return history.Run{}, false
}

// IsHeard reports whether the node of a run in progress answers.
func (in *Inspector) IsHeard(run *history.Run) bool {
	runs := in.Runs(true)
	return runs.alone || !runs.APIRunning(*run).Unreachable
}

// IsRunning reports whether a job is running on any node.
func (in *Inspector) IsRunning(job string) bool { return len(in.cfg.History.Running(job)) > 0 }

// IsUpToDate reports whether this node runs alone, or has a quorum and the records of the other nodes.
func (in *Inspector) IsUpToDate() bool {
	view := in.local.View()
	return in.Runs(true).alone || view != nil && view.Quorate() && in.cfg.Dispatcher.HasCaughtUp()
}

// OtherNodes returns the names of the other nodes, apart from the workers that may be away and are. Those that are down or
// cannot be reached from this node are in the second list.
func (in *Inspector) OtherNodes() (reachable, others []string) {
	s := in.snapshot()
	for _, host := range s.findHosts()[1:] {
		switch {
		case host.Away:
		case host.Down || s.view.Lease() != nil || s.view.Confined():
			others = append(others, host.Name)
		default:
			reachable = append(reachable, host.Name)
		}
	}
	return reachable, others
}
