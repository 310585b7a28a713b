package httpapi

import (
	"maps"
	"net/http"
	"slices"
	"time"

	"github.com/yacron2/yacron2/agent/describe"
	"github.com/yacron2/yacron2/agent/health"
	"github.com/yacron2/yacron2/agent/hostjobs"
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/scheduler"
	"github.com/yacron2/yacron2/scheduler/history"
)

// describer returns the function that makes the entries of jobs for a request. With cluster scope, it judges them.
func (h *jobRoutes) describer(r *http.Request) func(scheduler.JobStatus) api.Job {
	if !h.aboutCluster(r) {
		s := h.inspector.survey()
		runs := scopedRuns(h.local, h.history, false)
		return func(status scheduler.JobStatus) api.Job { return apiJob(status, s.now, s.elect, s.view, runs) }
	}
	s := h.inspector.clusterSurvey(r.Context())
	return func(status scheduler.JobStatus) api.Job {
		job := apiJob(status, s.now, s.elect, s.view, s.runs)
		job.Health = s.judge(&job, &status).Health()
		for i, c := range job.Health.Conditions {
			job.Health.Conditions[i].Blocks = visibleNames(r, c.Blocks)
		}
		return job
	}
}

// aboutCluster reports whether a request needs the records of other nodes.
func (h *jobRoutes) aboutCluster(r *http.Request) bool {
	return clusterScope(r) || h.local.otherNode(r) != ""
}

// judge collects the facts about a job, adds those that the API shows to its entry, and returns the verdict.
func (s *survey) judge(out *api.Job, status *scheduler.JobStatus) health.Verdict {
	job := status.Job
	facts := health.Facts{
		Now: s.now, Self: s.runs.node, Alone: s.runs.alone,
		Unconnected: s.view != nil && s.view.Lease() != nil,
		Pods:        s.view != nil && s.view.State().Backend == "kubernetes",
		NoQuorum:    s.view == nil || !s.view.Quorate(),
		PerHost:     s.perHost(job), Chained: status.Chained, Approval: job.Approval, Pause: out.Paused,
		ToleratesFailures: job.SLA.MaxConsecutiveFailures > 0,
	}
	if status.Chained {
		facts.Steps = func() []string { return s.stepsAfter(status) }
	}
	if !s.runs.alone && !job.Local {
		facts.Pause = apiPause(s.history.PauseEverywhere(job.Name))
		out.PausedOn = s.runs.pausedOn(job.Name, s.view)
	}
	s.addPlaces(&facts, status)
	if !facts.PerHost {
		s.addOwner(&facts, status, out.PausedOn)
	}
	records := s.runs.of(*status)
	results{survey: s, definition: job, job: out, facts: &facts, records: records, recent: records.recent(job.Name, shownRuns)}.add()
	facts.SwitchedOff = switchedOff(job) && !disabledByHost(out, facts.Places)
	return health.Judge(out, facts)
}

// disabledByHost reports whether the job of another host is disabled because that cannot run it.
func disabledByHost(job *api.Job, places []health.Place) bool {
	missedForThat := job.Missed != nil && job.Missed.Code == scheduler.CodeDisabled
	return job.Remote && (missedForThat || slices.ContainsFunc(places, func(p health.Place) bool { return p.Lacks != "" }))
}

// addPlaces adds the hosts on which a job should run to the facts.
func (s *survey) addPlaces(facts *health.Facts, status *scheduler.JobStatus) {
	facts.Places = s.placesOf(status.Job, status.Host)
	facts.Excluded = status.Job.Excluded
	facts.Unmatched = len(status.Job.Nodes) > 0 && len(facts.Places) == 0 && s.knowsMembers()
	facts.Withheld = describe.Withheld(s.hosts, status.Job)
	for i, p := range facts.Places {
		if p.Name == s.runs.node {
			facts.Places[i].JobReport = s.jobReport(status)
		}
		if facts.PerHost && s.runs.reachable(p.Name) {
			facts.Runners = append(facts.Runners, p.Name)
		}
	}
	facts.Runners = sortedSet(facts.Runners)
}

// addOwner adds the facts about a job that one node runs for the cluster.
func (s *survey) addOwner(facts *health.Facts, status *scheduler.JobStatus, pauses []api.Pause) {
	facts.StateError = status.StateError
	decision := status.Job.Decide(s.elect, s.view)
	switch {
	case decision.Action == election.Run:
		facts.Runners = []string{s.runs.node}
	case decision.Owner != "" && decision.Code != election.CodeConflict:
		facts.Runners = []string{decision.Owner}
	case decision.Code == election.CodeNoNode && s.view.Settled():
		facts.Unavailable = decision.Reason
	default:
		facts.Obstacle = decision.Reason
	}
	if decision.Action != election.Run {
		facts.CutOff = s.cutOff
		facts.Outvoted = s.dispute.About(status.Job.Name)
	}
	if len(facts.Runners) > 0 { // other nodes may reach an owner that this one does not
		for i, p := range facts.Places {
			facts.Places[i].Down = p.Down && p.Name != decision.Owner
		}
	}

	followsState := decision.Action == election.Run || s.view != nil && !s.view.Worker()
	ownerHasPaused := slices.ContainsFunc(pauses, func(p api.Pause) bool { return p.Node == decision.Owner })
	if followsState && !ownerHasPaused {
		facts.Unaccounted = s.evidence(status).Unaccounted()
	}
}

// pausedOn returns the pauses of a job that single members have, sorted by node.
func (c jobRuns) pausedOn(job string, view *election.View) (pauses []api.Pause) {
	byNode := c.NodePauses(job, c.node)
	for _, node := range slices.Sorted(maps.Keys(byNode)) {
		_, ownJob := hostjobs.Find(c.Host(node), job, time.Now())
		if !ownJob && !c.isRemoved(view, node) {
			pause := apiPause(new(byNode[node]))
			pause.Node = node
			pauses = append(pauses, *pause)
		}
	}
	return pauses
}

// endsFailureOn reports whether a later run ends a failure on a node. It also does if no agent has that name any more,
// as after a new host name. With gossip, leftOut decides that.
func (c jobRuns) endsFailureOn(node string, later *history.Run, view *election.View) bool {
	switch {
	case node == later.Node:
		return true
	case c.alone:
		return slices.ContainsFunc(c.Runs(later.Job), func(own history.Run) bool { return own.ID == later.ID })
	case node == c.node || view == nil || view.Lease() == nil:
		return false
	}
	lease := view.Lease()
	return lease.Fresh && !slices.ContainsFunc(lease.Others, func(other election.Candidate) bool { return other.NodeName == node })
}
