package inspect

import (
	"slices"

	"github.com/yacron2/yacron2/agent/describe"
	"github.com/yacron2/yacron2/agent/health"
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/internal/lists"
	"github.com/yacron2/yacron2/scheduler"
	"github.com/yacron2/yacron2/scheduler/history"
)

// judge collects the facts about a job, adds those that the API shows to its entry, and returns the verdict.
func (s *survey) judge(out *api.Job, status *scheduler.JobStatus) health.Verdict {
	job := status.Job
	facts := health.Facts{
		Now: s.now, Self: s.runs.Node, Alone: s.runs.alone,
		Membership: s.membership(), ForwardsTo: s.forwardsTo,
		Pods:     s.view != nil && s.view.State().Backend == "kubernetes",
		NoQuorum: s.view == nil || !s.view.Quorate(),
		PerHost:  s.perHost(job), Chained: status.Chained, Approval: job.Approval, Pause: out.Paused,
		ToleratesFailures: job.SLA.MaxConsecutiveFailures > 0,
		MinGrace:          s.local.Config().Health.MinGrace, Exempt: s.isExempt(job),
	}
	facts.MachineCrontab = job.Crontab != nil
	facts.ConfigCrontab = job.EntryID != ""
	if status.Chained {
		facts.Steps = func() []string { return s.stepsAfter(status) }
	}
	if !s.runs.alone && !job.Local {
		facts.Pause = APIPause(s.cfg.History.PauseEverywhere(job.Name))
		out.PausedOn = s.runs.PausedOn(job.Name, s.view)
	}
	s.addPlaces(&facts, status)
	if !facts.PerHost {
		s.addOwner(&facts, status, out.PausedOn)
	}
	records := s.runs.Of(*status)
	results{survey: s, definition: job, job: out, facts: &facts, records: records, recent: s.pastRuns(records, job, &facts)}.add()
	out.HostAway = status.Host != "" && health.AllDown(facts.Places)
	facts.SwitchedOff = job.SwitchedOff() && !disabledByHost(out, facts.Places)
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
		if p.Name == s.runs.Node {
			facts.Places[i].JobReport = s.jobReport(status)
		}
		if facts.PerHost && s.runs.Reachable(p.Name) {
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
		facts.Runners = []string{s.runs.Node}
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
	if len(facts.Runners) == 0 {
		facts.SteppedAside = slices.DeleteFunc(placeNames(facts.Places), func(node string) bool { return !s.hasSteppedAside(node) })
	}
	trustsClock := decision.Action == election.Run || !s.view.WrongClock() && s.sharesClockWith(decision.Owner)
	if !followsState || !trustsClock {
		return
	}
	progress := s.cfg.Dispatcher.Progress(status.Job.Name)
	facts.HeldUntil = s.heldUntil(status.Job, progress)
	if !ownerHasPaused {
		facts.Unaccounted = s.evidence(status, progress).Unaccounted()
	}
	if !s.justStarted() { // Until then, the newest successes of other nodes may be missing.
		facts.Outstanding = s.outstanding(status, progress, placeNames(facts.Places))
	}
}

func placeNames(places []health.Place) []string {
	return lists.Map(places, func(p health.Place) string { return p.Name })
}

// isExempt reports whether a job matches health.except.
func (s *survey) isExempt(job *scheduler.Job) bool {
	return slices.ContainsFunc(s.local.Config().Health.Except, func(pattern string) bool { return history.Match(pattern, job.Name) })
}
