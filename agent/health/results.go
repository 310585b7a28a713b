package health

import (
	"cmp"
	"slices"
	"time"

	"github.com/yacron2/yacron2/agent/apirecord"
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/internal/timing"
	"github.com/yacron2/yacron2/internal/wallclock"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/ledger"
)

// Results holds what Evaluate has concluded from a timeline. The ledger decides which failures and missed firings are a
// problem. If each host runs the job independently (Policy.PerHost), the lists have an element for each affected host, the
// newest first.
type Results struct {
	// Failures has the newest unsuccessful run that is a problem or is being retried, and Misses has the newest such miss.
	Failures []Failure
	Misses   []Miss
	// Backlogs has the firings of a job with onMissed: run-all that are still a problem although the job has succeeded since.
	Backlogs []Backlog
	// PastFailures and PastMisses are no longer the job's result, but are so recent that their notifications may not have been
	// sent yet.
	PastFailures []Failure
	PastMisses   []Miss
	// LeftUndone has the firings of the newest outage that are still undone, although a later success has ended their problem.
	LeftUndone []Backlog
	// Dismissed lists the nodes whose latest failure or missed firing was dismissed.
	Dismissed []string

	// Interrupted lists the runs on nodes that do not answer.
	Interrupted []api.RunningRun
	// Unrecorded lists the runs that are known only from their grants.
	Unrecorded []api.RunningRun
	// GivenUpAt holds, for each node, the time at which lostAfter ends the wait for its runs.
	GivenUpAt map[string]time.Time
	// GrantedTo lists the other nodes on which the state of the cluster shows a run.
	GrantedTo []string
	// ServiceIsUp is set if no run has ended, but a run has stayed up for long enough to resolve any
	// earlier problem.
	ServiceIsUp bool
	Slow        []SlowRun
	Reassigned  bool // See mayBeReassigned.
	// Polls lists the newest poll of each firing that is still being polled, oldest first.
	Polls     []*history.Run
	IsService bool // The job is declared to keep a process alive, so its firings do not matter.
	// IsNewEntry is set for a crontab entry that has never run, and whose name earlier belonged to an entry that has run.
	IsNewEntry bool
	Misdated   bool // The newest run is dated in the future, and was ignored.

	Shared      FiringReport // Shared describes the firings of a job that one node runs for the cluster.
	SwitchedOff bool         // The job is disabled by its configuration, and not because a machine cannot run it.
}

// Work describes some undone firings of one host, with the remedy of the newest of them.
type Work struct {
	Open   ledger.Tally
	Firing time.Time // It is zero if none of the work has a firing.
	Remedy ledger.Remedy
	// Unscheduled is the oldest firing with the remedy ledger.Reschedule, or zero.
	Unscheduled time.Time
	HasRun      bool // The newest firing has a run.
	// IsBackfill is set if a user has requested the run of the newest firing.
	IsBackfill bool
	// IsNotNeeded is set if a later success has made the newest firing unnecessary.
	IsNotNeeded bool
	// Why explains the standing Unknown of the newest firing. It is "" if the firing's own record already shows the reason.
	Why string
}

// add includes an entry in the tally. If isNewest is set, or w has no firing yet, the entry also supplies Firing and the
// fields that describe it.
func (w *Work) add(e *ledger.Entry, isNewest bool) {
	w.Open.Add(e)
	if e.Remedy.Action == ledger.Reschedule {
		w.Unscheduled = timing.Earlier(cmp.Or(w.Unscheduled, e.First), e.First)
	}
	if !e.HasFiring || !isNewest && !w.Firing.IsZero() {
		return
	}
	w.Firing, w.Remedy, w.HasRun = e.Last, e.Remedy, e.Run != nil
	w.IsBackfill, w.IsNotNeeded, w.Why = w.HasRun && e.Run.IsBackfill(), e.Standing == ledger.NotNeeded, ""
	if e.Standing == ledger.Unknown && e.Why != ledger.MayHaveRunText {
		w.Why = e.Why
	}
}

// Failure is an unsuccessful run, together with the earlier work of its host that is undone.
type Failure struct {
	api.Run
	Work
	IsAgain        bool // An earlier run has failed permanently, with no success in between.
	IsRetrying     bool // retry.interrupted is repeating the run.
	IsStillGranted bool // See isStillGranted.
	Overlaps       bool // The run started during an earlier run.
	GaveUp         bool // The run has ended the polling of a firing without a result.
}

// Backlog is the undone work of one host.
type Backlog struct {
	Node string
	Work
}

// PendingMiss returns the newest missed firing after which no run has started, or nil.
func (r *Results) PendingMiss() *api.Missed {
	if i := slices.IndexFunc(r.Misses, func(m Miss) bool { return !m.Rerun }); i >= 0 {
		return &r.Misses[i].Missed
	}
	return nil
}

const (
	// PastKept is how long a result that is no longer the latest is kept for a notification.
	PastKept = 90 * time.Second
	// completeRuns is how many of a job's newest runs the history keeps without a gap.
	completeRuns = 50
)

// evaluateResults finds the unsuccessful runs and the missed firings that still count.
func (e *evaluator) evaluateResults() {
	e.ignoreFutureRuns()
	e.results.Reassigned = e.mayBeReassigned()
	e.results.IsNewEntry = e.NameHasRuns && len(e.Runs) == 0
	for _, entries := range e.Ledgers {
		e.readLedger(entries)
	}
	e.addReports()
	e.addPastLosses()
	slices.SortStableFunc(e.results.Failures, func(a, b Failure) int { return b.FinishedAt.Compare(a.FinishedAt.Time) })
	slices.SortStableFunc(e.results.Misses, func(a, b Miss) int { return b.Missed.Firing.Compare(a.Missed.Firing.Time) })

	e.addInterrupted()
	e.addSlowRuns()
	e.addPolls()
	if hasProblem := len(e.results.Failures)+len(e.results.Misses) > 0; hasProblem && !e.Chained {
		e.results.IsService = e.isDeclaredService()
	}
	if running := e.Entry.RunningOn; len(e.Runs) == 0 && len(running) > 0 {
		e.results.ServiceIsUp = e.hasStayedUp(outage{node: running[0].Node})
	}
}

// ignoreFutureRuns removes the runs that are dated in the future. Such runs say nothing about the present, so they neither
// open nor resolve a problem.
func (e *evaluator) ignoreFutureRuns() {
	inFuture := func(run *history.Run) bool { return wallclock.InFuture(run.FinishedAt, e.now) }
	if !slices.ContainsFunc(e.Runs, inFuture) {
		return
	}
	newest := e.Runs[len(e.Runs)-1]
	e.results.Misdated = inFuture(newest) && !succeeded(newest)
	e.Runs = slices.DeleteFunc(slices.Clone(e.Runs), inFuture)
}

// newestRuns returns the newest runs, which the history keeps without a gap.
func newestRuns(runs []*history.Run) []*history.Run { return runs[max(0, len(runs)-completeRuns):] }

// counts reports whether the records of a node still matter. Nothing is due on a host that the job has left.
func (e *evaluator) counts(node string) bool {
	return !slices.Contains(e.Left, node)
}

// replaces reports whether a later run takes the place of a result on a node.
func (e *evaluator) replaces(node string, later *history.Run) bool {
	if !e.PerHost || node == later.Node {
		return true
	}
	return slices.Contains(e.OwnRuns, later)
}

// actsFor reports whether a new run on runner will replace an earlier result on host. Both are node names.
func (s subject) actsFor(runner, host string) bool {
	return !s.PerHost || runner == host || s.Alone
}

// nodeOf returns the node that has recorded the result of an entry.
func (e *evaluator) nodeOf(entry *ledger.Entry) string {
	switch {
	case entry.Failure != nil:
		return entry.Failure.Node
	case entry.Miss != nil:
		return entry.Miss.Node
	}
	return e.Placement.Self
}

// readLedger adds the ledger entries of one host to the lists of the results.
func (e *evaluator) readLedger(entries []*ledger.Entry) {
	var open, past []*ledger.Entry
	var backlog, left Backlog
	outage := ledger.NewestOutage(entries)
	for _, entry := range entries {
		hasRecord := entry.Failure != nil || entry.Miss != nil
		if !hasRecord && entry.Cause != ledger.Unaccounted || hasRecord && e.hasRecovered(entry) {
			continue
		}
		node := e.nodeOf(entry)
		switch isOvertaken := entry.LaterSuccess != nil; {
		case entry.IsProblem && (isOvertaken || !hasRecord):
			backlog.Node = node
			backlog.add(entry, true)
		case entry.IsProblem, entry.GoesOn() && !isOvertaken && !wallclock.InFuture(entry.Failure.FinishedAt, e.now):
			open = append(open, entry)
		case entry.Dismissal != nil && (!isOvertaken || entry.Dismissal.Host != ""):
			e.results.Dismissed = append(e.results.Dismissed, node)
		case entry.WasProblem() && hasRecord:
			past = append(past, entry)
			if entry.LaterSuccess == outage && entry.IsLeft() {
				left.Node = node
				left.add(entry, true)
			}
		}
	}
	if backlog.Open.Firings > 0 {
		e.results.Backlogs = append(e.results.Backlogs, backlog)
	}
	e.addPast(past)
	if left.Open.Firings > 0 && !slices.Contains(e.PartlyKnown, left.Node) {
		e.results.LeftUndone = append(e.results.LeftUndone, left)
	}
	slices.SortStableFunc(open, func(a, b *ledger.Entry) int { return a.Began().Compare(b.Began()) })
	e.addMiss(open, e.addFailure(open))
}

// hasRecovered reports whether an entry is not a problem under the rules of service.go: the job has stayed up since, or its
// run was only ended by a shutdown.
func (e *evaluator) hasRecovered(entry *ledger.Entry) bool {
	if run := entry.Failure; run != nil {
		return run.KilledAtShutdown() && !e.Chained && !e.wasKilled(run) || e.hasStayedUp(outageOf(run))
	}
	return e.hasStayedUp(outage{node: entry.Miss.Node, at: entry.Last, missed: true})
}

// addFailure adds the newest failure among the open entries of a host, and returns its entry or nil. The entries must be
// sorted, oldest first.
func (e *evaluator) addFailure(open []*ledger.Entry) (newest *ledger.Entry) {
	for _, entry := range open {
		// A failed manual run must not hide a stopped round, because the round needs a repair.
		followsStoppedRound := e.Chained && newest != nil && newest.HasFiring && !newest.GoesOn()
		isManual := !entry.HasFiring
		wouldHideRound := isManual && followsStoppedRound
		if entry.Failure != nil && !wouldHideRound {
			newest = entry
		}
	}
	if newest == nil {
		return nil
	}
	f := e.failureOf(newest.Failure)
	for _, entry := range open {
		f.add(entry, entry.Failure != nil)
		if entry != newest && e.hasFailedPermanently(entry, newest) {
			f.IsAgain = true
		}
	}
	if retryIsLate := f.RetryAt.Add(DefaultGrace); retryIsLate.After(e.now) {
		e.wakeAt(retryIsLate)
	}
	e.results.Failures = append(e.results.Failures, f)
	return newest
}

// hasFailedPermanently reports whether an entry before the newest failure has failed, and gets no further attempt.
func (e *evaluator) hasFailedPermanently(entry, newest *ledger.Entry) bool {
	run := entry.Failure
	if run == nil {
		return false
	}
	wasLastAttempt := run.Outcome != history.Lost && run.RetryAt.IsZero()
	retriesWereDropped := !e.Chained && entry.Last.Before(newest.First) // A newer firing drops them, except in a chain.
	return wasLastAttempt || entry.HasFiring && (!entry.GoesOn() || retriesWereDropped)
}

// failureOf describes an unsuccessful run. The caller sets Failure.Work.
func (e *evaluator) failureOf(run *history.Run) Failure {
	return Failure{
		Run: apirecord.Run(*run), IsRetrying: e.retryFollows(run), IsStillGranted: e.isStillGranted(run),
		Overlaps: run.Outcome == history.Failure && e.overlapsEarlierRun(run), GaveUp: e.gaveUpPolling(run),
	}
}

// addPast keeps the newest failure and the newest miss of a host for a notification, if a success has just ended their problem.
func (e *evaluator) addPast(entries []*ledger.Entry) {
	var failure, miss *ledger.Entry
	for _, entry := range entries {
		switch run := entry.Failure; {
		case e.since(entry.At) >= PastKept:
		case run == nil:
			miss = entry
		case !e.isLoss(run) && (failure == nil || entry.At.After(failure.At)):
			failure = entry
		}
	}
	workOfOutage := func(newest *ledger.Entry) (w Work) {
		for _, entry := range entries {
			if entry.LaterSuccess == newest.LaterSuccess {
				w.add(entry, entry == newest)
			}
		}
		return w
	}
	if failure != nil {
		f := e.failureOf(failure.Failure)
		f.Work = workOfOutage(failure)
		e.results.PastFailures = append(e.results.PastFailures, f)
	}
	if miss != nil {
		m := e.missOf(miss)
		m.Work = workOfOutage(miss)
		e.results.PastMisses = append(e.results.PastMisses, m)
	}
}

// isLoss reports whether a run was lost or has given up polling. Such a run gets its own alert, because a later success does
// not show whether its work was done.
func (e *evaluator) isLoss(run *history.Run) bool {
	return run.Outcome == history.Lost || e.gaveUpPolling(run)
}

// addPastLosses adds each loss to PastFailures, so that it triggers a notification. A loss stays there until PastKept after
// the end of the next run, or after its own end if there is no next run.
func (e *evaluator) addPastLosses() {
	for i, run := range e.Runs {
		if !e.isLoss(run) || !e.counts(run.Node) {
			continue
		}
		later := e.Runs[i+1:]
		next := slices.IndexFunc(later, func(other *history.Run) bool { return e.replaces(run.Node, other) })
		replacedAt := run.FinishedAt
		if next >= 0 {
			replacedAt = later[next].FinishedAt
		}
		isShown := slices.ContainsFunc(e.results.Failures, func(f Failure) bool { return f.ID == run.ID })
		isSettled := e.dismissalsOn(run.Node).HasRun(run) || run.Outcome == history.Lost && e.wasRetried(run, later)
		if !isShown && !isSettled && e.now.Sub(replacedAt) < PastKept {
			f := e.failureOf(run)
			f.Work = workOf(run.Firing, run.Firing, run.Outcome == history.Lost)
			e.results.PastFailures = append(e.results.PastFailures, f)
		}
	}
}

// workOf returns the Work for firings that this node's ledger does not list. first and last are zero for a manual run.
func workOf(first, last time.Time, isInDoubt bool) Work {
	open := ledger.Tally{First: cmp.Or(first, last), Last: last, IsInDoubt: isInDoubt}
	if !last.IsZero() {
		open.Firings = 1
	}
	return Work{Open: open, Firing: last, Remedy: ledger.Remedy{Action: ledger.Repair}}
}

// Undone returns the periods of the failures, missed firings and notices that are open problems, by node. The node is "" if one
// node runs the job for the cluster.
func (v Verdict) Undone() map[string]history.Span {
	periods := make(map[string]history.Span)
	for _, c := range v.conditions {
		period := cmp.Or(c.undone, history.Span{First: c.noticeAt, Last: c.noticeAt})
		if c.hidden || period.First.IsZero() {
			continue
		}
		node := v.subject.hostOf(c.Node)
		known := cmp.Or(periods[node], period)
		periods[node] = history.Span{First: timing.Earlier(known.First, period.First), Last: timing.Later(known.Last, period.Last)}
	}
	return periods
}

// BacklogOn returns the firings of a host that are a problem although later firings have succeeded.
func (v Verdict) BacklogOn(host string) ledger.Range {
	for _, b := range v.Results().Backlogs {
		if b.Node == host {
			return ledger.Range{Span: b.Open.Span, Count: b.Open.Firings}
		}
	}
	return ledger.Range{}
}

// FirstFiringOf returns the oldest firing of the open problem with a code on a node, or the zero time. node is as in Undone.
func (v Verdict) FirstFiringOf(code, node string) time.Time {
	for _, c := range v.conditions {
		if c.Code == code && v.subject.hostOf(c.Node) == node {
			return c.undone.First
		}
	}
	return time.Time{}
}
