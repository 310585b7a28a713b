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
)

// This file finds the chains of a repair and their present state. repair_records.go adds their records.

// RepairQuery is an api.RepairQuery in parsed form.
type RepairQuery struct {
	Selection jobset.Selection
	Sees      func(job string) bool // whether the user may see and start a job
	// Period returns the firings to consider in a time zone. If it is nil, the plan covers the open problems.
	Period       func(*time.Location) history.Span
	Node         string
	Lost, Paused bool
	// Audit compares the firings of some jobs with the records. The end of the period is exclusive.
	Audit func(from, to time.Time, selects func(job string) bool) (api.Audit, error)
}

// repairInquiry collects the input of one plan.
type repairInquiry struct {
	*snapshot
	RepairQuery
	coverage   archive.Coverage
	isCaughtUp bool

	chains   []*repair.Chain
	statuses map[*repair.Job]*scheduler.JobStatus
	end      time.Time // see readUpTo
}

// RepairPlan returns what a repair would do.
func (in *Inspector) RepairPlan(ctx context.Context, q RepairQuery) (api.RepairPlan, error) {
	coverage, err := in.cfg.Archive.Coverage()
	if err != nil {
		return api.RepairPlan{}, err
	}
	r := &repairInquiry{snapshot: in.clusterSnapshot(ctx), RepairQuery: q, coverage: coverage, statuses: make(map[*repair.Job]*scheduler.JobStatus)}
	r.isCaughtUp = r.runs.alone || !coverage.CatchingUp && in.cfg.Dispatcher.HasCaughtUp()

	// The states are read before the records, so that a run which ends meanwhile is in one of them.
	r.addChainsOf(r.ownJobs())
	for _, jobs := range lists.Group(r.jobsOfOtherHosts(), func(job scheduler.JobStatus) string { return job.Host }) {
		r.addChainsOf(jobs)
	}
	if err := r.addRecords(ctx); err != nil {
		return api.RepairPlan{}, err
	}
	plan := r.plan()
	if r.needsAudit(&plan) {
		gaps, isChanged, err := r.addAudit()
		if err != nil {
			return plan, err
		}
		if isChanged {
			plan = r.plan()
		}
		plan.Gaps = gaps
	}
	plan.Notes = r.notesOnHosts()
	return plan, nil
}

func (r *repairInquiry) plan() api.RepairPlan {
	plans := make([]api.RepairPlan, len(r.chains))
	lists.OnAllCores(r.chains, func(i int, c *repair.Chain) {
		plans[i] = repair.Plan(c, repair.Options{Lost: r.Lost, Paused: r.Paused, Now: r.now})
	})
	return repair.Combine(plans)
}

func (r *repairInquiry) isSelected(job *jobspec.Job) bool {
	return r.Sees(job.Name) && r.Selection.Matches(job.Name, job.Labels)
}

// ownJobs returns the jobs of this node's selected chains. The command asks about each firing, so it reads no other states.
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
	verdicts := lists.Map(members, func(status *scheduler.JobStatus) health.Verdict {
		return r.evaluateJob(new(r.briefJob(*status)), status)
	})
	undone := lists.Map(verdicts, health.Verdict.Undone)
	for _, host := range hosts {
		c := &repair.Chain{Host: host, Outdated: r.whyOutdated(host), Refusal: refusal}
		if r.Period != nil {
			c.Period = r.Period(first.Job.Location)
			c.Period.Last = timing.Earlier(c.Period.Last, r.now)
		} else {
			c.Period, c.IsService = unionOn(host, undone), verdicts[0].Results().IsService
			if c.Period.First.IsZero() {
				continue // The host has no problem with this chain.
			}
		}
		r.addJobs(c, members, verdicts)
		r.chains = append(r.chains, c)
	}
}

// unionOn returns the period that covers the periods of a host. It is zero if the host has none.
func unionOn(host string, periods []map[string]history.Span) (all history.Span) {
	for _, byHost := range periods {
		if s, found := byHost[host]; found {
			all = history.Span{First: timing.Earlier(cmp.Or(all.First, s.First), s.First), Last: timing.Later(all.Last, s.Last)}
		}
	}
	all.First = all.First.Truncate(time.Second)
	return all
}

// addJobs adds the jobs of a chain with their present state.
func (r *repairInquiry) addJobs(c *repair.Chain, members []*scheduler.JobStatus, verdicts []health.Verdict) {
	followsState := r.isOwn(c.Host, members[0].Job) || c.Host == "" && r.view != nil && !r.view.Worker()
	c.KnownUpTo = r.now.Add(-scheduler.RecordsSettle)
	if followsState {
		c.Repeats, c.KnownUpTo = r.cfg.Dispatcher.RecentRepeats(members[0].Job.Name)
	}
	for i, status := range members {
		j := &repair.Job{Job: status.Job, IsRemote: status.Host != "", Paused: r.isPausedOn(c.Host, status), Obstacle: r.obstacle(c.Host, status.Job)}
		if followsState {
			j.Progress = r.cfg.Dispatcher.Progress(j.Name)
		}
		if followsState || status.Host != "" {
			j.Awaiting = lists.Map(status.Awaiting, func(a scheduler.Awaited) time.Time { return a.At })
		}
		if due := verdicts[i].Unaccounted(c.Host); !due.IsZero() {
			j.Unaccounted = []history.Span{{First: due, Last: due}}
		}
		if r.Sees(j.Name) {
			c.Name = cmp.Or(c.Name, j.Name)
		} else {
			c.Hidden = true
		}
		c.CompleteAfter = timing.Later(c.CompleteAfter, r.completeAfter(c.Host, status))
		c.Jobs, r.statuses[j] = append(c.Jobs, j), status
	}
}

// isOwn reports whether only this node decides the firings of a job on a host, which is as in api.RepairWork.
func (r *repairInquiry) isOwn(host string, job *jobspec.Job) bool {
	return r.perHost(job) && cmp.Or(host, r.runs.Node) == r.runs.Node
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

// completeAfter returns repair.Chain.CompleteAfter for one job.
func (r *repairInquiry) completeAfter(host string, job *scheduler.JobStatus) (after time.Time) {
	for _, name := range r.namesOf(job) {
		after = timing.Later(after, r.coverage.Since(name))
	}
	for _, gap := range r.coverage.Gaps {
		if host == "" || gap.Node == "" || gap.Node == host {
			after = timing.Later(after, gap.To)
		}
	}
	return after
}

// isPausedOn reports whether a job is paused where its repair would run.
func (r *repairInquiry) isPausedOn(host string, job *scheduler.JobStatus) bool {
	if r.isOwn(host, job.Job) || job.Host != "" {
		return job.Pause != nil
	}
	runner := cmp.Or(host, job.Job.Decide(r.elect, r.view).Owner, r.runs.Node)
	_, isPausedThere := r.cfg.History.NodePauses(job.Job.Name, r.runs.Node)[runner]
	return isPausedThere || r.cfg.History.PauseEverywhere(job.Job.Name, job.Job.Labels) != nil
}

// obstacle returns repair.Job.Obstacle.
func (r *repairInquiry) obstacle(host string, job *jobspec.Job) string {
	isLease := r.view != nil && r.view.Lease() != nil
	if r.isOwn(host, job) || host == "" && isLease && !job.Excluded {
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
