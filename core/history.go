package core

import "slices"

// JobFacts is what a node knows about a job from sources other than the stored states, mainly the history. The
// history is replicated without consensus, so it may be late or incomplete. The package comment says why that
// is safe.
type JobFacts struct {
	// ShutOut lists the holders that have lost write access to the job's state and whose runs have ended. For
	// this state, they are treated as Gone.
	ShutOut []Holder
	// Pauses lists the periods in which the job was or is paused, in any order.
	Pauses []Span
	// Ended lists the job's recent finished runs, oldest first, and Running lists its runs in progress. For a
	// job that runs on every node, both contain only this node's runs.
	Ended, Running []Record
	// Kept lists more records of a job that is a source, in any order. They belong to open rounds,
	// but may be too old to be in Ended.
	Kept []Record
	// Releases lists the job's recent releases. It must include this node's own releases as soon as
	// Ready has returned them.
	Releases []Release
	// RunsHere is set if this agent is running the job, regardless of which state granted the run.
	RunsHere bool
}

// Record is a run in the history.
type Record struct {
	ID                  string
	Firing, RequestedAt Time // These fields correspond to Round.Firing and Work.RequestedAt.
	Attempt             int
	Node                string
	Started, Ended      Time   // Started is 0 if no start is known.
	Result              Result // Result is 0 while the run is in progress.
	Manual              bool   // A person has started the run.
	RetryFollows        bool   // The run's node expected another attempt.
	NoRetry             bool   // See Entry.NoRetry.
	IsCheck             bool   // The run is a manual poll without a firing, and its answer was "not yet".
	IsTrial             bool   // See latest_result.go.
	Request             uint64 // See Work.Request.
	Inferred            bool   // Another node wrote the record from an outcome, so its times are estimates.

	// AloneSince is 0 unless the run started in the Alone lane. If it is set, the run's node has decided all
	// firings in the interval (AloneSince, Firing]. One record therefore also covers skipped firings, and
	// firings whose records the history has dropped.
	AloneSince Time

	// SeenToEnd is set if a run of the shared lane has ended while its agent watched. If the agent has ended the
	// run, it has also seen all the run's processes end.
	SeenToEnd bool

	// The following fields are set only while the run is in progress.
	Contact Contact
	// FormerState is set if the run began before a reload moved its job to another chain or lane.
	FormerState bool
}

// Contact says whether this node hears from the node of a run in progress, and can therefore expect to receive the
// record of the run's end.
type Contact uint8

// The kinds of contact.
const (
	NoContact     Contact = iota // The node may be dead, or it is the local node.
	Heard                        // The node is alive, and its records arrive while there is a majority.
	DirectContact                // The node's records arrive even without a majority.
)

// all yields the ended runs, and then the runs in progress.
func (f JobFacts) all(yield func(*Record) bool) {
	for _, records := range [][]Record{f.Ended, f.Running} {
		for i := range records {
			if !yield(&records[i]) {
				return
			}
		}
	}
}

// allWithKept is like all, and also yields Kept.
func (f JobFacts) allWithKept(yield func(*Record) bool) {
	for r := range f.all {
		if !yield(r) {
			return
		}
	}
	JobFacts{Ended: f.Kept}.all(yield)
}

// standsFor returns the firings that this record proves to have been decided.
func (r *Record) standsFor() Span {
	if r.AloneSince == 0 || r.Firing == 0 {
		return Span{r.Firing, r.Firing}
	}
	return Span{r.AloneSince + 1, r.Firing}
}

// isUnseenIn reports whether the run is in progress on another node without being tracked by the state in the
// given lane.
func (r *Record) isUnseenIn(lane Lane) bool {
	switch lane {
	case Shared:
		return r.Contact != NoContact && (r.AloneSince != 0 || r.FormerState)
	case Alone:
		return r.Contact == DirectContact
	default:
		return r.Contact != NoContact
	}
}

// NodeWithUnseenRun returns the name of another node that is running the job, if the state in the given lane
// does not track that run. Otherwise it returns "".
func (f JobFacts) NodeWithUnseenRun(lane Lane) string {
	for _, r := range f.Running {
		if r.isUnseenIn(lane) {
			return r.Node
		}
	}
	return ""
}

// isRunningOutside reports whether the job has a run in progress that may be missing from the state in the
// given lane.
func (f JobFacts) isRunningOutside(lane Lane) bool {
	return f.RunsHere || f.NodeWithUnseenRun(lane) != ""
}

// hasUnsharedManualRun reports whether another node has a manual run that the shared state does not show.
func (f JobFacts) hasUnsharedManualRun() bool {
	return slices.ContainsFunc(f.Running, func(r Record) bool { return r.Manual && r.isUnseenIn(Shared) })
}

// firingsWithRuns returns the firings for which any of the given jobs has run. It omits records that cover a
// whole period; see periodsDecidedInOtherLanes.
func (p *planner) firingsWithRuns(jobs ...JobID) (firings []Time) {
	for _, job := range jobs {
		for r := range p.in.Facts[job].all {
			if r.Firing != 0 && !r.standsFor().isPeriod() {
				firings = append(firings, r.Firing)
			}
		}
	}
	return firings
}

// hasRun reports whether the history shows a run for a firing, regardless of which state granted it.
func (f JobFacts) hasRun(firing Time) bool {
	for r := range f.all {
		if r.Firing == firing {
			return true
		}
	}
	return false
}

// periodsDecidedInOtherLanes returns the periods in which all firings of the given jobs were decided in
// another lane, by this node or by others.
func (p *planner) periodsDecidedInOtherLanes(jobs ...JobID) []Span {
	periods := slices.Clone(p.in.OtherLanes.Decided)
	for _, job := range jobs {
		for r := range p.in.Facts[job].all {
			if period := r.standsFor(); period.isPeriod() {
				periods = append(periods, period)
			}
		}
	}
	return periods
}

// knownDecisions combines the results of firingsWithRuns and periodsDecidedInOtherLanes.
func (p *planner) knownDecisions(jobs ...JobID) []Span {
	known := p.periodsDecidedInOtherLanes(jobs...)
	for _, firing := range p.firingsWithRuns(jobs...) {
		known = append(known, Span{firing, firing})
	}
	return known
}

// newerFiringRanInOtherLane reports whether the history shows that a later firing of the job ran in a
// different lane.
func (p *planner) newerFiringRanInOtherLane(job JobID, firing Time) bool {
	for r := range p.in.Facts[job].all {
		ranAlone := p.chain.lane() == Shared && r.AloneSince != 0 && !r.Manual
		if r.Firing > firing && (ranAlone || p.chain.Timetable.isNever()) {
			return true
		}
	}
	return false
}

// recordedEnd returns the history record of w's attempt if the attempt has succeeded, has failed, or must not be
// retried. Otherwise it returns the zero Record.
func (p *planner) recordedEnd(round *Round, w *Work) Record {
	if round.Firing == 0 || p.chain.lane() != Shared {
		return Record{}
	}
	for r := range p.in.Facts[w.Job].all {
		sameAttempt := r.Firing == round.Firing && r.attemptID() == w.attemptID()
		resultIsKnown := r.Result == Succeeded || r.Result == Failed || r.NoRetry
		if sameAttempt && resultIsKnown && r.AloneSince == 0 {
			return *r
		}
	}
	return Record{}
}

// retryResolvedAt returns when a manual run in another lane last made a firing's retry unnecessary, or 0.
// Repeating the firing makes the retry unnecessary. For a job without steps, so does a successful manual run
// that is not tied to a firing.
func (p *planner) retryResolvedAt(job JobID, firing Time) (at Time) {
	facts := p.in.Facts[job]
	// The timetable Never can mean that the chain has moved to a different lane, which now receives its
	// requests. It can also mean that the chain has no schedule. That case is harmless, because this state has
	// then seen the same requests and reaches the same result.
	requestsMayGoElsewhere := p.chain.lane() == Alone || p.chain.Timetable.isNever()
	for r := range facts.all {
		if requestsMayGoElsewhere && r.Firing == firing && !r.IsTrial {
			at = max(at, r.RequestedAt)
		}
	}
	if len(p.chain.Jobs) > 1 || len(facts.Ended) == 0 {
		return at
	}
	last := facts.Ended[len(facts.Ended)-1]
	inOtherLane := requestsMayGoElsewhere || last.AloneSince != 0
	repaired := last.Result == Succeeded && last.Manual && last.Firing == 0 && !last.IsTrial
	if inOtherLane && repaired {
		at = max(at, last.Ended)
	}
	return at
}
