package inspect

import (
	"slices"

	"github.com/yacron2/yacron2/agent/describe"
	"github.com/yacron2/yacron2/agent/health"
	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/scheduler"
)

// addPlacement says in a timeline where the job should run. It reports whether this node follows the job's firings.
func (s *snapshot) addPlacement(t *health.Timeline) (follows bool) {
	entry, status := t.Entry, t.Status
	t.Placement = health.Placement{
		Self: s.runs.Node, Alone: s.runs.alone, Pause: entry.Paused,
		Membership: s.membership(), ForwardsTo: s.forwardsTo,
		Pods:     s.view != nil && s.view.State().Backend == "kubernetes",
		Lease:    s.view != nil && s.view.Lease() != nil,
		NoQuorum: s.view == nil || !s.view.Quorate(),
	}
	placement := &t.Placement
	placement.PresumesContact = s.justStarted() || placement.NoQuorum && !placement.Alone
	if status.Chained {
		placement.Steps = func() []string { return s.stepsAfter(status) }
	}
	if !s.runs.alone && !status.Job.Local {
		placement.Pause = APIPause(s.cfg.History.PauseEverywhere(entry.Name, status.Job.Labels))
		entry.PausedOn = s.runs.PausedOn(entry.Name, s.view)
	}
	inCluster := s.view != nil && s.cutOff == "" // A removed node never hears that a run has ended.
	for _, run := range entry.RunningOn {
		if run.Unreachable && inCluster && s.mustReach(s.view.IsWorker(run.Node)) {
			placement.Silent = append(placement.Silent, run.Node)
		}
	}
	s.addPlaces(placement, status)
	if s.perHost(status.Job) {
		return status.Host == "" && !status.Job.Excluded
	}
	return s.addOwner(placement, status)
}

// addPlaces adds the hosts on which a job should run.
func (s *snapshot) addPlaces(placement *health.Placement, status *scheduler.JobStatus) {
	placement.Places = s.placesOf(status.Job, status.Host)
	placement.Excluded = status.Job.Excluded
	placement.Unmatched = len(status.Job.Nodes) > 0 && len(placement.Places) == 0 && s.knowsMembers()
	if !status.Job.Local {
		placement.Withheld = describe.Withheld(s.hosts, status.Job)
	}
	for i, p := range placement.Places {
		if p.Name == s.runs.Node {
			placement.Places[i].JobReport = s.jobReport(status, nil)
		}
		if s.perHost(status.Job) && s.runs.Reachable(p.Name) {
			placement.Runners = append(placement.Runners, p.Name)
		}
	}
	placement.Runners = sortedSet(placement.Runners)
}

// addOwner completes the placement of a job that one node runs for the cluster. It returns the result of addPlacement.
func (s *snapshot) addOwner(placement *health.Placement, status *scheduler.JobStatus) (follows bool) {
	placement.StateError = status.StateError
	decision := status.Job.Decide(s.elect, s.view)
	switch {
	case decision.Action == election.Run:
		placement.Runners = []string{s.runs.Node}
	case decision.Owner != "" && decision.Code != election.CodeConflict:
		placement.Runners = []string{decision.Owner}
	case decision.Code == election.CodeNoNode && s.view.Settled():
		placement.Unavailable = decision.Reason
	default:
		placement.Obstacle = decision.Reason
	}
	if decision.Action != election.Run {
		placement.CutOff = s.cutOff
		placement.Outvoted = s.dispute.About(status.Job.Name)
	}
	if len(placement.Runners) > 0 { // other nodes may reach an owner that this one does not
		for i, p := range placement.Places {
			placement.Places[i].Down = p.Down && p.Name != decision.Owner
		}
	}

	followsState := decision.Action == election.Run || s.view != nil && !s.view.Worker()
	if len(placement.Runners) == 0 {
		placement.SteppedAside = slices.DeleteFunc(placement.PlaceNames(), func(node string) bool { return !s.hasSteppedAside(node) })
	}
	trustsClock := decision.Action == election.Run || !s.view.WrongClock() && s.sharesClockWith(decision.Owner)
	return followsState && trustsClock
}

// sharesClockWith reports whether this node can compare the timestamps of another node with its own clock.
func (s *snapshot) sharesClockWith(node string) bool {
	return !slices.ContainsFunc(s.clockOffsets, func(o election.ClockOffset) bool { return o.Node == node })
}

// hasSteppedAside reports whether a node leaves the cluster's jobs to the others because its clock is wrong.
func (s *snapshot) hasSteppedAside(node string) bool {
	if node == s.runs.Node {
		return s.view.WrongClock()
	}
	return slices.ContainsFunc(s.clockOffsets, func(o election.ClockOffset) bool { return o.Node == node && o.Wrong })
}
