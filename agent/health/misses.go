package health

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/yacron2/yacron2/agent/apirecord"
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/internal/wallclock"
	"github.com/yacron2/yacron2/scheduler"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/outcome"
)

// Miss is a missed firing after which the job has not succeeded.
type Miss struct {
	api.Missed
	Drained bool // The job's nodes were drained when the firing was due.
	Rerun   bool // A later run is in progress, or has failed.
	// Since and Total cover the firings that were missed in a row up to this record.
	Since     time.Time
	Total     int64
	Remainder *Remainder // Remainder is nil unless the job has since succeeded outside of the round.
	// FirstUndone is set for a blocked step. It lists the jobs at which the round must continue.
	FirstUndone []ChainJob
}

// addMisses finds the newest missed firing of the job, or of each of its hosts.
func (e *evaluator) addMisses() {
	var judged []string // The newest miss of these nodes has been judged.
	for i, m := range slices.Backward(e.Misses) {
		if slices.Contains(judged, m.Node) || !e.isRelevant(&m) {
			continue
		}
		if !e.trimRepaired(&m) {
			continue
		}
		miss, repaired := e.judgeMiss(&m)
		if e.isDismissed(&m) { // It must not hide an earlier miss.
			continue
		}
		judged = append(judged, m.Node)
		if !repaired && !precedesRecent(m.Firing, e.Runs) {
			miss.Missed = apirecord.ClusterMissed(m)
			miss.Since, miss.Total = e.missedInARow(&m, e.Misses[:i])
			e.results.Misses = append(e.results.Misses, miss)
		}
		if !e.PerHost {
			return
		}
	}
}

// trimRepaired removes the newest firings from a record as long as a backfill has repaired them, so that they hide no earlier
// firing. It reports whether a firing is left. It does nothing if the history may have dropped the runs of other backfills.
func (e *evaluator) trimRepaired(m *history.Missed) bool {
	for !e.Definition.NewestOnly && len(e.Runs) < completeRuns && e.wasRepaired(m.Node, m.Firing) {
		previous := e.previousFiring(m.Firing.Add(-time.Second))
		if m.Count <= 1 || previous.Before(m.First) {
			return false
		}
		m.Firing, m.Count = previous, m.Count-1
	}
	return true
}

// isRelevant reports whether a missed firing can be a problem of the job as it is now.
func (e *evaluator) isRelevant(m *history.Missed) bool {
	if outcome.LosesNoWork(m.Code) {
		return false
	}
	return e.counts(m.Node) && !e.isMisdated(m.Firing, m.At)
}

// addReportedMisses adds the misses that hosts have reported themselves. Such a miss may be older
// than the recent records, which other hosts have filled.
func (e *evaluator) addReportedMisses() {
	for _, p := range e.Placement.Places {
		listed := slices.ContainsFunc(e.results.Misses, func(m Miss) bool { return m.Node == p.Name })
		if p.Missed == nil || listed {
			continue
		}
		m := &history.Missed{Node: p.Name, Firing: p.Missed.Firing.Time, At: p.Missed.At.Time, Code: p.Missed.Code}
		if miss, repaired := e.judgeMiss(m); !repaired {
			miss.Missed = *p.Missed
			miss.Since, miss.Total = cmp.Or(p.Missed.First.Time, m.Firing), max(1, p.Missed.Count)
			e.results.Misses = append(e.results.Misses, miss)
		}
	}
}

// precedesRecent reports whether the history may have dropped a success after a firing, given the job's ended runs.
func precedesRecent(firing time.Time, runs []*history.Run) bool {
	newest := newestRuns(runs)
	return len(newest) == completeRuns && newest[0].StartedAt.After(firing) && slices.ContainsFunc(newest, isRegular)
}

// judgeMiss describes the runs that have started since a missed firing, and reports whether they have resolved the miss.
func (e *evaluator) judgeMiss(m *history.Missed) (miss Miss, repaired bool) {
	var successes []*history.Run
	for _, run := range e.Runs {
		if !startOf(run).After(m.Firing) || !e.repairs(m.Node, m.Firing, run) {
			continue
		}
		miss.Rerun = true
		if succeeded(run) || e.Definition.Approval {
			successes = append(successes, run)
		}
	}
	for _, run := range e.Entry.RunningOn {
		miss.Rerun = miss.Rerun || e.subject().actsFor(run.Node, m.Node) && run.StartedAt.After(m.Firing)
	}
	resolvedBy, rest := e.resolution(stop{node: m.Node, firing: m.Firing, at: m.Firing}, successes)
	if resolvedBy != nil || e.hasStayedUp(outage{node: m.Node, at: m.Firing, missed: true}) {
		return miss, true
	}
	if e.isDismissed(m) {
		e.results.Dismissed = append(e.results.Dismissed, m.Node)
		return miss, true
	}
	miss.Remainder = rest
	if m.Code == scheduler.CodeUpstream && len(e.Definition.After) > 0 {
		miss.FirstUndone = e.firstUndone(m)
	}
	miss.Drained = e.wasDrained(m)
	return miss, false
}

func (e *evaluator) isDismissed(m *history.Missed) bool {
	return e.dismissalsOn(m.Node).Find(m.Firing, m.At) != nil
}

// missedInARow returns the oldest firing and the number of firings that were missed in a row, up to
// and including the newest record.
func (e *evaluator) missedInARow(newest *history.Missed, before []history.Missed) (since time.Time, total int64) {
	since, total = newest.Oldest(), max(1, newest.Count)
	for _, m := range slices.Backward(before) {
		if e.PerHost && m.Node != newest.Node || !m.Firing.Before(since) {
			continue
		}
		isDifferent := !e.isRelevant(&m) || e.isDismissed(&m) || (m.Code == scheduler.CodeFenced) != (newest.Code == scheduler.CodeFenced)
		if isDifferent || !e.nextFiring(m.Firing).Equal(since) {
			break
		}
		since = m.Oldest()
		total += max(1, m.Count)
	}
	return since, total
}

// startOf returns when a run started. A record that is inferred from the agreed state may have only the firing.
func startOf(run *history.Run) time.Time {
	if run.Inferred {
		return cmp.Or(run.StartedAt, run.Firing)
	}
	return run.StartedAt
}

// wasDrained reports whether the nodes that should have run a missed firing were drained when it was due.
func (e *evaluator) wasDrained(m *history.Missed) bool {
	if e.Placement.Alone || !e.hasDetails() {
		return false
	}
	drained := func(node string) bool {
		return e.Details.Drains[node].Active || contains(e.Details.Drains[node].Ended, m.Firing)
	}
	if e.PerHost || m.Code == election.CodeDrained {
		return drained(m.Node)
	}
	nodes := e.Placement.PlaceNames()
	if len(nodes) == 0 && e.Entry.LastRun != nil {
		// On a lease backend, a node that has stopped is no longer a member.
		nodes = append(nodes, e.Entry.LastRun.Node)
	}
	return len(nodes) > 0 && !slices.ContainsFunc(nodes, func(node string) bool { return !drained(node) })
}

// isMisdated reports whether a miss was recorded with a wrong clock. A firing that is not due yet can still run.
func (e *evaluator) isMisdated(firing, recorded time.Time) bool {
	return firing.After(e.now.Add(election.ClockSkew)) || wallclock.Misdated(recorded, e.now)
}

func (s subject) missed() (found []condition) {
	for _, m := range s.Misses {
		f := condition{since: m.Firing, cause: m.Reason, drained: m.Drained, undone: history.Span{First: cmp.Or(m.Since, m.Firing.Time), Last: m.Firing.Time}}
		f.Condition = api.Condition{Kind: api.ConditionMissed, Code: m.Code, Detail: firingsText(&m.Missed), Advice: "To run it now"}
		// In other cases, m.Node is only the node that wrote the record.
		if s.PerHost || m.Code == scheduler.CodeDisabled {
			f.Node = m.Node
		}
		// The host is named only if it is not obvious.
		if f.Node != "" && !s.Alone && s.Host == "" {
			f.Detail += " on " + f.Node
		}
		f.mayHaveRun = m.Code == scheduler.CodeFenced || m.MayHaveRun
		f.Detail += ": " + m.Reason + s.clockCause()
		switch {
		case m.Remainder != nil:
			s.adviseContinuing(&f, m.Firing, m.Remainder)
		case m.Rerun:
			f.Advice = s.serviceAdvice(f.Node) + "A later run has started, but has not succeeded. To see it"
			f.Command = s.history()
		case len(m.FirstUndone) > 0:
			s.adviseUnblocking(&f.Condition, &m)
		case m.Code == scheduler.CodeDisabled:
			f.Advice = afterFix
			f.Command = reload
		default:
			s.adviseCatchUp(&f)
			if m.Total > 1 && f.Rerun != nil {
				f.Rerun.First = api.At(m.Since)
				f.Advice = fmt.Sprintf("To run the %d firings now", m.Total)
			}
		}
		found = append(found, f)
	}
	return found
}
