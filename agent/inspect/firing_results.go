package inspect

import (
	"cmp"
	"slices"
	"time"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/internal/wallclock"
	"github.com/yacron2/yacron2/scheduler"
)

// This file sorts the records of a job by firing. It does not judge them; firing_standings.go adds what the ledger says.

// resultList collects the results of one job.
type resultList struct {
	results []*api.FiringResult
	ofRuns  map[hostFiring]*api.FiringResult
	// perHost is set if each host has its own firings, so that a record of one host says nothing about the others.
	perHost bool
}

// hostFiring identifies a firing. host is "" if the hosts share their firings.
type hostFiring struct {
	host   string
	firing int64
}

// mergeRecords returns one result for each firing that has a run, a miss or a decision, in the order of api.FiringResults.
func mergeRecords(why *api.Why, perHost bool, now time.Time) []api.FiringResult {
	l := resultList{perHost: perHost, ofRuns: make(map[hostFiring]*api.FiringResult)}
	for _, run := range why.Runs {
		r := l.resultOfRun(run.Node, run.Firing, cmp.Or(run.StartedAt, run.FinishedAt), run.Attempt)
		r.Result, r.Runs = run.Outcome, append(r.Runs, run)
	}
	for _, run := range why.Running {
		r := l.resultOfRun(run.Node, run.Firing, run.StartedAt, run.Attempt)
		r.Result, r.Running = api.RecordRunning, append(r.Running, run)
	}
	for _, miss := range why.Missed {
		miss.Node = cmp.Or(miss.Node, why.Node)
		l.addMiss(miss)
	}
	l.addDecisions(why.Decisions, why.Node)
	return l.sorted(now)
}

func (l *resultList) add(r api.FiringResult) *api.FiringResult {
	l.results = append(l.results, &r)
	return &r
}

func (l *resultList) keyOf(node string, firing api.Instant) hostFiring {
	if !l.perHost {
		node = ""
	}
	return hostFiring{node, firing.UnixMilli()}
}

// resultOfRun returns the result to which a run belongs. Without a firing, only a retry belongs to an earlier result.
func (l *resultList) resultOfRun(node string, firing, start api.Instant, attempt int) *api.FiringResult {
	key := l.keyOf(node, firing)
	isNewStart := firing.IsZero() && attempt <= 1
	if l.ofRuns[key] == nil || isNewStart {
		l.ofRuns[key] = l.add(api.FiringResult{First: firing, Last: firing, At: cmp.Or(firing, start), Count: 1})
	}
	l.ofRuns[key].Node = node
	return l.ofRuns[key]
}

// addMiss adds a record of missed firings. If a single firing also has runs, the later record is its result.
func (l *resultList) addMiss(miss api.Missed) {
	first := cmp.Or(miss.First, miss.Firing)
	isSingle := !miss.Firing.IsZero() && first.Equal(miss.Firing.Time)
	r := l.ofRuns[l.keyOf(miss.Node, miss.Firing)]
	switch {
	case r == nil || !isSingle:
		r = l.add(api.FiringResult{First: first, Last: miss.Firing, At: cmp.Or(miss.Firing, miss.At), Count: max(1, miss.Count)})
	case len(r.Running) > 0 || !r.Runs[len(r.Runs)-1].FinishedAt.Before(miss.At.Time):
		return
	}
	r.Result, r.Node, r.Code, r.Reason = api.RecordMissed, miss.Node, miss.Code, miss.Reason
}

// addDecisions adds the decisions on firings that have no record. A stored skip of a different node takes precedence over
// the view of this node. A later decision takes precedence over an earlier one, unless it only refers to that one.
func (l *resultList) addDecisions(decisions []api.Decision, self string) {
	var remote, local, repeated []api.Decision
	for _, d := range slices.Backward(decisions) {
		d.Node = cmp.Or(d.Node, self)
		switch {
		case d.Code == scheduler.CodeAlreadyClaimed:
			repeated = append(repeated, d)
		case d.Node == self:
			local = append(local, d)
		default:
			remote = append(remote, d)
		}
	}
	for _, d := range slices.Concat(remote, local, repeated) {
		l.addDecision(d)
	}
}

func (l *resultList) addDecision(d api.Decision) {
	r := api.FiringResult{
		First: d.First, Last: d.Firing, At: cmp.Or(d.Firing, d.At), Count: int64(d.Count),
		Result: d.Outcome, Node: d.Node, Code: d.Code, Reason: d.Reason,
	}
	isLeftToOwner := d.Code == election.CodeNotLeader || d.Code == election.CodeNotOwner
	switch {
	case d.Code == election.CodeExcluded, l.hasResult(d.Node, d.Firing, d.Firing):
		return
	case d.Outcome == scheduler.DecidedRun && (d.Firing.IsZero() || l.hasResult(d.Node, d.Firing, api.Instant{})):
		return // The run is listed, or is no longer among the recent runs.
	case d.Outcome == scheduler.DecidedRun, isLeftToOwner:
		r.Result, r.Node, r.Code, r.Reason = api.ResultNoRecord, cmp.Or(string(d.Owner), d.Node), "", ""
		if l.hasResult(d.Node, d.First, d.Firing) { // Only the newest record can still be on its way.
			r.First, r.Count = r.Last, 1
		}
	}
	l.add(r)
}

// hasResult reports whether any firing of a node in a period has a result. If last is zero, the period has no end.
func (l *resultList) hasResult(node string, first, last api.Instant) bool {
	return !first.IsZero() && slices.ContainsFunc(l.results, func(r *api.FiringResult) bool {
		overlaps := !r.Last.Before(first.Time) && (last.IsZero() || !r.First.After(last.Time))
		return overlaps && (!l.perHost || r.Node == node)
	})
}

func (l *resultList) sorted(now time.Time) []api.FiringResult {
	slices.SortStableFunc(l.results, func(a, b *api.FiringResult) int { return a.At.Compare(b.At.Time) })
	var misdated, others []api.FiringResult
	for _, r := range l.results {
		if wallclock.InFuture(r.At.Time, now) {
			misdated = append(misdated, *r)
		} else {
			others = append(others, *r)
		}
	}
	return append(misdated, others...)
}
