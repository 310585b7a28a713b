package judge

import (
	"cmp"
	"slices"
	"time"

	"github.com/yacron2/yacron2/api"
)

// shared reports whether a node could store something in the cluster that it learned at from, and no disk was lost
// before to.
func (e *Evidence) shared(node string, from, to time.Time) bool {
	stored := from.Add(slack)
	return stored.Before(to) && e.steady(from, stored) && !e.unsettled(node, from, stored, outages...) && !e.hit(anyNode, from, to, Wipe)
}

// ranAfterFailure checks that onlyIfLastSucceeded skips the firings after a failed or lost run, until a run succeeds.
// The report of that run shows when a node knew of it.
func ranAfterFailure(e *Evidence) Verdict {
	var v Verdict
	for _, j := range filter(e.Jobs, func(j Job) bool { return j.OnlyIfLastSucceeded }) {
		for _, m := range filter(e.Reports, func(m Report) bool { return m.Job == j.Name && m.Hook == onFailure }) {
			v.Cases++
			for _, r := range e.runsDespiteFailure(j, m) {
				v.run(r, "follows the failure that %s reported at %s, without a success since", m.Sender, m.At)
			}
		}
	}
	return v
}

// runsDespiteFailure returns the runs that a reported failure should have prevented.
func (e *Evidence) runsDespiteFailure(j Job, m Report) []Run {
	runs := e.runsOf(j.Name)
	failed := findRun(runs, m.RunID)
	if failed == nil {
		return nil
	}

	laterSuccesses := filter(runs, func(s Run) bool {
		// A lost run counts as failed, however its process ended.
		lost := s.ID == failed.ID && !e.recorded(j, s.Firing, s.Node, api.OutcomeSuccess)
		// An agent may see a success late.
		return s.succeeded() && !lost && e.noticed(s.Node, s.End, outages...).After(failed.Start)
	})
	return filter(runs, func(r Run) bool {
		repaired := slices.ContainsFunc(laterSuccesses, func(s Run) bool { return s.End.Before(r.Start) })
		if repaired || !r.Firing.After(m.At.Add(slack)) {
			return false
		}
		knownLocally := r.Node == m.Sender && !e.hit(r.Node, failed.Start, r.Start, crashes...)
		return knownLocally || e.shared(m.Sender, m.At, r.Firing)
	})
}

// mayFollowFailure reports whether onlyIfLastSucceeded may have skipped a firing: a run did not succeed, and the owner
// need not know of a later one that did.
func (e *Evidence) mayFollowFailure(j Job, firing time.Time) bool {
	if !j.OnlyIfLastSucceeded {
		return false
	}
	records := e.Shown[j.Name].Runs
	decided := e.decided(j, firing)
	isSteady := e.steady(firing, decided)
	knownSuccesses := filter(records, func(s api.Run) bool {
		hasArrived := e.shared(s.Node, s.FinishedAt.Time, firing) && e.sharedBy(s.FinishedAt.Time).Before(firing)
		return isSteady && s.Outcome == api.OutcomeSuccess && hasArrived
	})
	mayBeLast := func(node string, start, end time.Time) bool {
		if !start.Before(decided) {
			return false
		}
		endSeen := e.noticed(node, end, outages...)
		return !slices.ContainsFunc(knownSuccesses, func(s api.Run) bool { return s.StartedAt.After(endSeen) })
	}

	for _, s := range records {
		start := cmp.Or(s.StartedAt.Time, s.Firing.Time)
		if s.Outcome != api.OutcomeSuccess && mayBeLast(s.Node, start, written(s)) {
			return true
		}
	}
	// The record of a failure may be lost.
	return slices.ContainsFunc(e.runsOf(j.Name), func(r Run) bool {
		return !r.succeeded() && mayBeLast(r.Node, r.Start, e.aliveUntil(r))
	})
}
