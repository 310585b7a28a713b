package inspect

import (
	"cmp"
	"math"
	"slices"
	"time"

	"github.com/yacron2/yacron2/agent/health"
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/internal/lists"
	"github.com/yacron2/yacron2/internal/wallclock"
	"github.com/yacron2/yacron2/scheduler"
	"github.com/yacron2/yacron2/scheduler/history"
)

// results picks the records of a job that decide its health.
type results struct {
	*survey
	definition *scheduler.Job
	job        *api.Job
	facts      *health.Facts
	records    Runs           // of the job's host, if it has one
	recent     []*history.Run // oldest first
}

// pastRuns returns the recent runs of a job, except those that are dated in the future. Those say nothing about the
// present, so they neither open nor end a problem.
func (s *survey) pastRuns(records Runs, job *scheduler.Job, facts *health.Facts) []*history.Run {
	inFuture := func(run *history.Run) bool { return wallclock.InFuture(run.FinishedAt, s.now) }
	runs := records.Recent(job.Name, math.MaxInt)
	facts.Misdated = len(runs) > 0 && inFuture(runs[len(runs)-1]) && !succeeded(runs[len(runs)-1])
	return slices.DeleteFunc(runs, inFuture)
}

// isMisdated reports whether a miss was recorded with a wrong clock. A firing that is not due yet can still run.
func (r results) isMisdated(firing, recorded time.Time) bool {
	return firing.After(r.now.Add(election.ClockSkew)) || wallclock.Misdated(recorded, r.now)
}

// add completes the facts, which must have the job's places, and the job's entry.
func (r results) add() {
	r.addRuns()
	r.addReportedFailures()
	r.addMisses()
	r.addReportedMisses()
	inCluster := r.view != nil && r.cutOff == "" // a removed node hears of no run's end
	for _, run := range r.job.RunningOn {
		if run.Unreachable && inCluster && r.mustReach(r.view.IsWorker(run.Node)) {
			r.facts.Interrupted = append(r.facts.Interrupted, run)
		}
	}
	r.summarize()
}

// shown returns the newest runs, among which none is missing.
func (r results) shown() []*history.Run { return r.recent[max(0, len(r.recent)-ShownRuns):] }

// counts reports whether the records of a node still matter. Nothing is due on a host that the job has left.
func (r results) counts(node string) bool {
	return !r.facts.PerHost || !r.records.leftOut(r.view, node, r.definition)
}

// replaces reports whether a later run takes the place of a result on a node.
func (r results) replaces(node string, later *history.Run) bool {
	return !r.facts.PerHost || r.records.endsFailureOn(node, later, r.view)
}

// repairs reports whether a later run takes the place of the result of a firing on a node. A backfill of an older firing
// does not, and neither does a cancelled run that is not a problem itself.
func (r results) repairs(node string, firing time.Time, later *history.Run) bool {
	if later.IsBackfill() && later.Firing.Before(firing) {
		return false
	}
	endsRound := r.facts.Chained && !later.Firing.IsZero()
	hasResult := later.Outcome != history.Cancelled || later.IsDroppedRetry() || endsRound || r.wasKilled(later)
	return (hasResult || r.hasServed(later)) && r.replaces(node, later)
}

func (r results) isService() bool {
	return isService(r.definition, r.recent) || r.isExempt(r.definition)
}

// wasKilled reports whether the agent's shutdown has kept a run from finishing its work.
func (r results) wasKilled(run *history.Run) bool { return run.KilledAtShutdown() && !r.isService() }

// hasServed reports whether a service stayed up for health.minGrace before it was cancelled. That counts as its success.
func (r results) hasServed(run *history.Run) bool {
	took, _ := run.Duration()
	return run.Outcome == history.Cancelled && took >= r.local.Config().Health.MinGrace && r.isService()
}

// isUpAgain reports whether a job has stayed up for health.minGrace since a run of it was killed. That counts only for a
// job without any success, because the job may be a service that will never have one.
func (r results) isUpAgain(killed *history.Run, later []*history.Run) bool {
	if slices.ContainsFunc(r.recent, succeeded) {
		return false
	}
	minGrace := r.local.Config().Health.MinGrace
	isUp := func(run api.RunningRun) bool {
		isRestart := run.StartedAt.After(killed.FinishedAt) && r.runsForHost(killed.Node, &run)
		return isRestart && r.now.Sub(r.clock.Adjust(run.StartedAt.Time)) >= minGrace
	}
	wasUp := func(run *history.Run) bool {
		took, _ := run.Duration()
		return took >= minGrace && r.replaces(killed.Node, run)
	}
	return slices.ContainsFunc(r.job.RunningOn, isUp) || slices.ContainsFunc(later, wasUp)
}

// runsForHost reports whether the result of a run in progress will take the place of a result on a node.
func (r results) runsForHost(node string, run *api.RunningRun) bool {
	return !r.facts.PerHost || r.facts.Alone || run.Node == node
}

func isRegular(run *history.Run) bool { return !run.IsBackfill() }

// addRuns finds the runs without success that are the latest result, or were so a moment ago.
func (r results) addRuns() {
	seen := 0
	for i, run := range slices.Backward(r.recent) {
		if isRegular(run) {
			seen++
		}
		if seen > ShownRuns { // The success after an older run may have been dropped.
			break
		}
		if run.Outcome == history.Success || !r.counts(run.Node) {
			continue
		}
		later := r.recent[i+1:]
		next := slices.IndexFunc(later, func(other *history.Run) bool { return r.repairs(run.Node, run.Firing, other) })
		switch {
		case next < 0:
			r.facts.Latest = append(r.facts.Latest, APIRun(*run))
			if r.wasKilled(run) && !r.isUpAgain(run, later) {
				r.facts.Killed = append(r.facts.Killed, run.ID)
			}
			if r.followsPermanentFailure(run, r.recent[:i]) {
				r.facts.FailedAgain = append(r.facts.FailedAgain, run.ID)
			}
		case run.Outcome == history.Lost && r.now.Sub(later[next].FinishedAt) < health.LossKept:
			r.facts.JustLost = append(r.facts.JustLost, APIRun(*run))
		}
	}
}

// followsPermanentFailure reports whether one of the runs before a run has failed for good, with no success since.
func (r results) followsPermanentFailure(run *history.Run, before []*history.Run) bool {
	for _, earlier := range slices.Backward(before) {
		if !r.replaces(earlier.Node, run) {
			continue
		}
		if earlier.Outcome == history.Success {
			return false
		}
		retryWasDropped := !r.facts.Chained && earlier.Firing.Before(run.Firing) // the rounds of a chain keep theirs
		if earlier.Outcome == history.Failure && (earlier.RetryAt.IsZero() || retryWasDropped) {
			return true
		}
	}
	return false
}

// addReportedFailures covers the hosts whose runs are not among the recent ones.
func (r results) addReportedFailures() {
	for _, p := range r.facts.Places {
		if p.Failed != nil && !slices.ContainsFunc(r.shown(), func(run *history.Run) bool { return run.Node == p.Name || run.ID == p.Failed.ID }) {
			r.facts.Latest = append(r.facts.Latest, *p.Failed)
			if p.Failed.Outcome == api.OutcomeCancelled {
				r.facts.Killed = append(r.facts.Killed, p.Failed.ID)
			}
		}
		if p.Failed != nil && p.FailedAgain {
			r.facts.FailedAgain = append(r.facts.FailedAgain, p.Failed.ID)
		}
	}
}

// harmlessMisses are the codes of the missed firings with which no work is lost.
var harmlessMisses = []string{scheduler.CodeRunning, scheduler.CodeCovered, scheduler.CodeRemoved}

// addMisses finds the newest missed firing of the job, or of each of its hosts.
func (r results) addMisses() {
	var judged []string // nodes
	for _, m := range slices.Backward(r.records.ClusterMissed(r.job.Name, ShownMissed)) {
		if slices.Contains(harmlessMisses, m.Code) || slices.Contains(judged, m.Node) || !r.counts(m.Node) || r.isMisdated(m.Firing, m.At) {
			continue
		}
		judged = append(judged, m.Node)
		if rerun, repaired := r.runsAfter(&m); !repaired && !r.precedesRecent(&m) {
			r.facts.Misses = append(r.facts.Misses, health.Miss{Missed: APIClusterMissed(m), Rerun: rerun, Drained: r.wasDrained(&m)})
		}
		if !r.facts.PerHost {
			return
		}
	}
}

// addReportedMisses covers the hosts whose miss is older than the recent runs of the others.
func (r results) addReportedMisses() {
	for _, p := range r.facts.Places {
		listed := slices.ContainsFunc(r.facts.Misses, func(m health.Miss) bool { return m.Node == p.Name })
		if p.Missed == nil || listed {
			continue
		}
		m := &history.Missed{Node: p.Name, Firing: p.Missed.Firing.Time, Code: p.Missed.Code}
		if rerun, repaired := r.runsAfter(m); !repaired {
			r.facts.Misses = append(r.facts.Misses, health.Miss{Missed: *p.Missed, Rerun: rerun, Drained: r.wasDrained(m)})
		}
	}
}

// precedesRecent reports whether the history may have dropped a success after a missed firing.
func (r results) precedesRecent(m *history.Missed) bool {
	return len(r.recent) >= ShownRuns && r.shown()[0].StartedAt.After(m.Firing) && slices.ContainsFunc(r.shown(), isRegular)
}

// runsAfter reports whether a run has started since a missed firing, and whether one has succeeded.
func (r results) runsAfter(m *history.Missed) (rerun, repaired bool) {
	for _, run := range r.recent {
		if startOf(run).After(m.Firing) && r.repairs(m.Node, m.Firing, run) {
			rerun = true
			repaired = repaired || run.Outcome == history.Success || r.hasServed(run) || r.definition.Approval
		}
	}
	for _, run := range r.job.RunningOn {
		rerun = rerun || r.runsForHost(m.Node, &run) && run.StartedAt.After(m.Firing)
	}
	return rerun, repaired
}

// startOf returns when a run started. A record that is inferred from the agreed state may have only the firing.
func startOf(run *history.Run) time.Time {
	if run.Inferred {
		return cmp.Or(run.StartedAt, run.Firing)
	}
	return run.StartedAt
}

// wasDrained reports whether the nodes that should have run a missed firing were drained when it was due.
func (r results) wasDrained(m *history.Missed) bool {
	if r.view == nil {
		return false
	}
	drained := func(node string) bool { return r.view.Drained(node) || r.drains().Covers(node, m.Firing) }
	if r.facts.PerHost || m.Code == election.CodeDrained {
		return drained(m.Node)
	}
	nodes := placeNames(r.facts.Places)
	if len(nodes) == 0 && r.job.LastRun != nil { // a lease node that has stopped is no member
		nodes = append(nodes, r.job.LastRun.Node)
	}
	return len(nodes) > 0 && !slices.ContainsFunc(nodes, func(node string) bool { return !drained(node) })
}

// summarize sets the fields of the job's entry that cluster scope adds.
func (r results) summarize() {
	if i := slices.IndexFunc(r.facts.Misses, func(m health.Miss) bool { return !m.Rerun }); i >= 0 {
		r.job.Missed = &r.facts.Misses[i].Missed
	}
	failures := slices.DeleteFunc(slices.Clone(r.facts.Latest), func(run api.Run) bool { return run.Outcome != api.OutcomeFailure })
	if len(failures) > 0 {
		if lines := r.LastErrors(r.job.Name, failures[0].ID); len(lines) > 0 {
			r.job.LastError = lines[len(lines)-1]
		}
	}
	if r.facts.PerHost {
		r.job.RanOn = sortedSet(lists.Map(r.shown(), func(run *history.Run) string { return run.Node }))
		r.job.FailingOn = sortedSet(lists.Map(failures, func(run api.Run) string { return run.Node }))
	}
}

func sortedSet(names []string) []string {
	slices.Sort(names)
	return slices.Compact(names)
}
