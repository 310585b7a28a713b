package inspect

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"time"

	"github.com/yacron2/yacron2/agent/health"
	"github.com/yacron2/yacron2/agent/repair"
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/internal/jobset"
	"github.com/yacron2/yacron2/internal/lists"
	"github.com/yacron2/yacron2/internal/timing"
	"github.com/yacron2/yacron2/scheduler"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/history/archive"
	"github.com/yacron2/yacron2/scheduler/jobspec"
	"github.com/yacron2/yacron2/scheduler/ledger"
)

// This file finds the chains of a repair and their present state. repair_records.go adds their records.

// RepairQuery is an api.RepairQuery in parsed form.
type RepairQuery struct {
	Selection jobset.Selection
	Sees      func(job string) bool // whether the user may see and start a job
	// Period returns the firings to consider in a time zone. If it is nil, the plan covers the open problems.
	Period               func(*time.Location) history.Span
	Node                 string
	Lost, Paused, Latest bool
}

// repairInquiry collects the input of one plan.
type repairInquiry struct {
	*snapshot
	RepairQuery
	coverage    archive.Coverage
	isCaughtUp  bool
	skipsHealth bool // see planFiring
	isFollowUp  bool // see FiringQuery

	chains []plannedChain
}

// plannedChain is a chain of a plan, with the source of its records.
type plannedChain struct {
	*repair.Chain
	chainSource
}

// RepairPlan returns what a repair would do.
func (in *Inspector) RepairPlan(ctx context.Context, q RepairQuery) (api.RepairPlan, error) {
	r, err := in.newRepairInquiry(ctx, q)
	if err != nil {
		return api.RepairPlan{}, err
	}
	r.Selection = q.Selection.PreferNames(r.isJob)
	r.addChainsOf(r.ownJobs())
	for _, jobs := range lists.Group(r.jobsOfOtherHosts(), func(job scheduler.JobStatus) string { return job.Host }) {
		r.addChainsOf(jobs)
	}
	plan, err := r.complete(ctx)
	plan.Notes, plan.Latest = r.notesOnHosts(), q.Latest
	return plan, err
}

func (in *Inspector) newRepairInquiry(ctx context.Context, q RepairQuery) (*repairInquiry, error) {
	coverage, err := in.cfg.Archive.Coverage()
	if err != nil {
		return nil, err
	}
	r := &repairInquiry{snapshot: in.clusterSnapshot(ctx), RepairQuery: q, coverage: coverage}
	r.isCaughtUp = r.runs.alone || !coverage.CatchingUp && in.cfg.Dispatcher.HasCaughtUp()
	return r, nil
}

// complete adds the records to the chains, and returns the plan. The states of the chains were read before the records, so that
// a run which ends meanwhile is in one of them.
func (r *repairInquiry) complete(ctx context.Context) (api.RepairPlan, error) {
	if err := r.addRecords(ctx); err != nil {
		return api.RepairPlan{}, err
	}
	plan := r.plan()
	if !r.needsAudit(&plan) {
		return plan, nil
	}
	gaps, isChanged, err := r.addAudit(ctx)
	if isChanged {
		plan = r.plan()
	}
	plan.Gaps = gaps
	return plan, err
}

func (r *repairInquiry) plan() api.RepairPlan {
	plans := make([]api.RepairPlan, len(r.chains))
	options := repair.Options{Lost: r.Lost, Paused: r.Paused, Latest: r.Latest, OnlyProblems: r.Period == nil, Chains: len(r.chains)}
	lists.OnAllCores(r.chains, func(i int, c plannedChain) { plans[i] = repair.Plan(c.Chain, options) })
	return repair.Combine(plans)
}

// isJob reports whether any host has a job with this name that the user may see.
func (r *repairInquiry) isJob(name string) bool {
	exists := slices.ContainsFunc(r.local.Config().Jobs, func(job *jobspec.Job) bool { return job.Name == name })
	for _, names := range r.hostJobs() {
		exists = exists || slices.Contains(names, name)
	}
	return exists && r.Sees(name)
}

func (r *repairInquiry) isSelected(job *jobspec.Job) bool {
	return r.Sees(job.Name) && r.Selection.Matches(job.Name, job.Labels)
}

// ownJobs returns the jobs of this node's selected chains. It reads no other states.
func (r *repairInquiry) ownJobs() (jobs []scheduler.JobStatus) {
	configured, chains := r.local.Config().Jobs, make(map[string]bool)
	for _, job := range configured {
		if r.isSelected(job) {
			chains[cmp.Or(job.Chain, job.Name)] = true
		}
	}
	for _, job := range configured {
		if !chains[cmp.Or(job.Chain, job.Name)] {
			continue
		}
		if status, exists := r.cfg.Dispatcher.Job(job.Name); exists && !r.local.Hides(status) {
			jobs = append(jobs, status)
		}
	}
	return jobs
}

// jobsOfOtherHosts returns all jobs of the other hosts that may have a selected job.
func (r *repairInquiry) jobsOfOtherHosts() (jobs []scheduler.JobStatus) {
	mayBeSelected := func(name string) bool {
		return len(r.Selection.Patterns) == 0 || jobset.MatchAny(r.Selection.Patterns, name)
	}
	for _, host := range slices.Sorted(maps.Keys(r.hostJobs())) {
		if cmp.Or(r.Node, host) == host && slices.ContainsFunc(r.hostJobs()[host], mayBeSelected) {
			jobs = append(jobs, r.jobsOf(host)...)
		}
	}
	return jobs
}

// addChainsOf adds the selected chains among the jobs of one host.
func (r *repairInquiry) addChainsOf(jobs []scheduler.JobStatus) {
	statuses := make(map[*jobspec.Job]*scheduler.JobStatus, len(jobs))
	for i := range jobs {
		statuses[jobs[i].Job] = &jobs[i]
	}
	for _, chain := range jobspec.Chains(lists.Map(jobs, func(s scheduler.JobStatus) *jobspec.Job { return s.Job })) {
		if slices.ContainsFunc(chain.Members, r.isSelected) {
			r.addChain(lists.Map(chain.Members, func(job *jobspec.Job) *scheduler.JobStatus { return statuses[job] }))
		}
	}
}

// addChain adds a chain once, or once for each host that has its own firings.
func (r *repairInquiry) addChain(members []*scheduler.JobStatus) {
	first := members[0]
	hosts, refusal := []string{""}, ""
	switch {
	case r.runs.alone:
	case r.perHost(first.Job):
		hosts = lists.Map(r.placesOf(first.Job, first.Host), func(p health.Place) string { return p.Name })
		hosts = slices.DeleteFunc(hosts, func(host string) bool { return r.Node != "" && host != r.Node })
	case r.Node != "" && r.Selection.IsAll():
		return
	case r.Node != "":
		refusal = "one node runs this job for the cluster (omit -node)"
	case r.local.Confined():
		refusal = "this node is a confined worker (ask a voter)"
	}
	var verdicts []health.Verdict
	if !r.skipsHealth {
		verdicts = lists.Map(members, func(status *scheduler.JobStatus) health.Verdict {
			return r.evaluateJob(new(r.briefJob(*status)), status)
		})
	}
	undone := lists.Map(verdicts, health.Verdict.Undone)
	for _, host := range hosts {
		src := chainSource{members, host}
		period := r.periodOf(src, undone)
		if period.First.IsZero() {
			continue // The host has no problem with this chain.
		}
		c := r.newRepairChain(src)
		r.addHealth(c, src, verdicts)
		c.Period, c.Refusal = period, refusal
		c.IsService = r.Period == nil && verdicts[0].Results().IsService
		r.chains = append(r.chains, plannedChain{c, src})
	}
}

// periodOf returns the firings of a chain that the plan covers, or the zero period. undone has the problems of each job by host.
func (r *repairInquiry) periodOf(src chainSource, undone []map[string]history.Span) (period history.Span) {
	if r.Period != nil {
		period = r.Period(src.first().Job.Location)
		return history.Span{First: period.First, Last: timing.Earlier(period.Last, r.now)}
	}
	for i, job := range src.members {
		spans := []history.Span{undone[i][src.host]}
		if r.Paused {
			spans = append(spans, r.lastPause(src, job))
		}
		for _, s := range spans {
			if !s.First.IsZero() {
				period = history.Span{First: timing.Earlier(cmp.Or(period.First, s.First), s.First), Last: timing.Later(period.Last, s.Last)}
			}
		}
	}
	period.First = period.First.Truncate(time.Second)
	return period
}

// lastPause returns the newest pause of a job where its repair would run, or the zero period.
func (r *repairInquiry) lastPause(src chainSource, status *scheduler.JobStatus) (last history.Span) {
	job, records := status.Job, r.cfg.History
	for _, p := range append(records.Pauses.PeriodsWith(job.Name, job.Labels), records.NodePausePeriods(job.Name, r.runnerOf(src.host, job), r.runs.Node)...) {
		if p.First.After(last.First) && p.First.Before(r.now) {
			last = history.Span{First: p.First, Last: timing.Earlier(cmp.Or(p.Last, r.now), r.now)}
		}
	}
	return last
}

// runnerOf returns the node on which the repair of a job would run. host is as in api.RepairWork.
func (r *repairInquiry) runnerOf(host string, job *jobspec.Job) string {
	return cmp.Or(host, job.Decide(r.elect, r.view).Owner, r.runs.Node)
}

// newRepairChain returns a chain with its present state, but without records.
func (r *repairInquiry) newRepairChain(src chainSource) *repair.Chain {
	c := &repair.Chain{
		Chain: r.newChain(src, &r.coverage), Host: src.host, KnownUpTo: r.now.Add(-scheduler.RecordsSettle), Outdated: r.whyOutdated(src.host),
		Paused: make(map[string]bool), Obstacles: make(map[string]string), IsAway: r.isAway(src.host),
	}
	if r.followsState(src) {
		c.Repeats, c.KnownUpTo = r.cfg.Dispatcher.RecentRepeats(src.first().Job.Name)
	}
	for i, status := range src.members {
		j := c.Jobs[i]
		c.Paused[j.Name], c.Obstacles[j.Name] = r.isPausedOn(src, status), r.obstacle(src, status.Job)
		if r.Sees(j.Name) {
			c.Name = cmp.Or(c.Name, j.Name)
		} else {
			c.Hidden = true
		}
		c.IsNamed = c.IsNamed || slices.Contains(r.Selection.Patterns, j.Name)
	}
	return c
}

// addHealth adds what only the health of the jobs knows. verdicts is empty, or has an element for each job.
func (r *repairInquiry) addHealth(c *repair.Chain, src chainSource, verdicts []health.Verdict) {
	for i := range verdicts {
		j := c.Jobs[i]
		if due := verdicts[i].FirstFiringOf(api.CodeUnaccounted, src.host); !due.IsZero() {
			j.Unaccounted = []history.Span{{First: due, Last: due}}
		}
		if backlog := verdicts[i].BacklogOn(src.host); backlog.Count > 0 && src.host != "" && !r.isOwn(src) { // That host has the mark.
			c.Mark = c.Mark.Union(ledger.Mark{From: backlog.First, Problems: []ledger.Range{backlog}})
		}
		for _, notice := range verdicts[i].Notices(src.host) {
			c.Notices = append(c.Notices, repair.Notice{Job: j, At: notice.At, Reason: notice.Reason})
		}
	}
}

// whyOutdated returns repair.Chain.Outdated.
func (r *repairInquiry) whyOutdated(host string) string {
	switch {
	case r.runs.alone, host == r.runs.Node:
		return ""
	case host == "" && (r.view == nil || !r.view.Quorate()):
		return "this node has no quorum, so it may lack the record of a success"
	case !r.isCaughtUp:
		return "this node is still copying records, so try again in a moment"
	}
	return ""
}

// isPausedOn reports whether a job is paused where its repair would run.
func (r *repairInquiry) isPausedOn(src chainSource, job *scheduler.JobStatus) bool {
	if r.isOwn(src) || job.Host != "" {
		return job.Pause != nil
	}
	_, isPausedThere := r.cfg.History.NodePauses(job.Job.Name, r.runs.Node)[r.runnerOf(src.host, job.Job)]
	return isPausedThere || r.cfg.History.PauseEverywhere(job.Job.Name, job.Job.Labels) != nil
}

// obstacle returns an element of repair.Chain.Obstacles.
func (r *repairInquiry) obstacle(src chainSource, job *jobspec.Job) string {
	host, isLease := src.host, r.view != nil && r.view.Lease() != nil
	if r.isOwn(src) || host == "" && isLease && !job.Excluded {
		return ""
	}
	runner := cmp.Or(host, job.Decide(r.elect, r.view).Owner)
	// A confined worker lacks the records for the repair of a job that it runs for the cluster.
	cannotRepair := func(h health.Host) bool { return h.Confined && h.Report.NoRemoteStart && host == "" }
	switch {
	case runner == r.runs.Node:
		return ""
	case slices.ContainsFunc(r.otherHosts[runner], cannotRepair):
		command := "run -at TIME -again"
		if job.Chain != "" {
			command = "chain retry -at TIME"
		}
		return "its confined worker has web.remoteStart: false (use " + command + " on " + runner + ")"
	case runner == "":
		return "no node can run the job now"
	case slices.ContainsFunc(r.otherHosts[runner], func(h health.Host) bool { return h.Down && host != "" }):
		return runner + " does not answer"
	case !r.forwardsTo(runner):
		return "this node cannot start it (ask the agent on " + runner + ")"
	}
	return ""
}

// notesOnHosts names the nodes that are down, because they may have records that no other node has.
func (r *repairInquiry) notesOnHosts() []string {
	down := make(map[string]bool)
	for _, host := range r.hosts {
		if host.Down && (r.Node == "" || r.Node == host.Name) {
			down[host.Name] = true
		}
	}
	if len(down) == 0 {
		return nil
	}
	return []string{"the newest records of these nodes may be missing, because they do not answer: " + health.FirstNames(slices.Sorted(maps.Keys(down)))}
}
