package core

import "slices"

// JobFacts is what a node knows about a job besides the states. The history is replicated without agreement, so it may
// be late or incomplete. The package comment says why that is safe.
type JobFacts struct {
	// ShutOut has the holders that may no longer write the job's state, and whose runs are over. They count as Gone there.
	ShutOut []Holder
	// Pauses has the periods in which the job was or is paused, in any order.
	Pauses []Span
	// Ended has the recent runs of the job that have ended, oldest first. Running has the others. For a job that each
	// node runs, they are only those of this node.
	Ended, Running []Record
	// RunsHere says that this agent has a process of the job, under whichever state.
	RunsHere bool
}

// Record is a run in the history.
type Record struct {
	Firing, Asked  Time // as in Round and Work
	Attempt        int
	Started, Ended Time   // Started is 0 if no start is known
	Result         Result // 0 while it is running
	Manual         bool   // a person has started it
	NoRetry        bool   // as in Entry
	Inferred       bool   // another node has written the record from an outcome, so its times are estimates

	// AloneSince is 0 unless it ran in the lane Alone. Its node has then decided all firings after this instant, up to
	// Firing. So one record also stands for those that were skipped, and for records that the history has dropped.
	AloneSince Time

	// These are set only while it is running.
	Node    string
	Contact Contact
	// FormerState says that it began before a reload moved its job to another chain or lane.
	FormerState bool
}

// Contact says how current the records of another node are.
type Contact uint8

// The kinds of contact.
const (
	NoContact     Contact = iota // it may be dead, or it is this node
	Heard                        // it is alive, and its records arrive while there is a majority
	DirectContact                // they also arrive without one
)

// all yields the ended runs, and then the others.
func (f JobFacts) all(yield func(*Record) bool) {
	for _, records := range [][]Record{f.Ended, f.Running} {
		for i := range records {
			if !yield(&records[i]) {
				return
			}
		}
	}
}

// standsFor returns the firings whose decision a record proves.
func (r *Record) standsFor() Span {
	if r.AloneSince == 0 || r.Firing == 0 {
		return Span{r.Firing, r.Firing}
	}
	return Span{r.AloneSince + 1, r.Firing}
}

// isUnseenIn reports whether the run goes on on another node, and the state in a lane does not show that.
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

// NodeWithUnseenRun returns another node with a run of the job that the state in a lane does not show, or "".
func (f JobFacts) NodeWithUnseenRun(lane Lane) string {
	for _, r := range f.Running {
		if r.isUnseenIn(lane) {
			return r.Node
		}
	}
	return ""
}

// isRunningOutside reports whether the job has a run that the state in a lane need not show.
func (f JobFacts) isRunningOutside(lane Lane) bool {
	return f.RunsHere || f.NodeWithUnseenRun(lane) != ""
}

// hasUnsharedManualRun reports whether another node has a manual run that the shared state does not show.
func (f JobFacts) hasUnsharedManualRun() bool {
	return slices.ContainsFunc(f.Running, func(r Record) bool { return r.Manual && r.isUnseenIn(Shared) })
}

// firingsWithRuns returns the firings for which one of some jobs has run. It leaves out the runs that stand for a whole
// period, which periodsDecidedInOtherLanes returns.
func (p *planner) firingsWithRuns(jobs ...string) (firings []Time) {
	for _, job := range jobs {
		for r := range p.in.Facts[job].all {
			if r.Firing != 0 && !r.standsFor().isPeriod() {
				firings = append(firings, r.Firing)
			}
		}
	}
	return firings
}

// hasRun reports whether the history shows a run for a firing, under whichever state.
func (f JobFacts) hasRun(firing Time) bool {
	for r := range f.all {
		if r.Firing == firing {
			return true
		}
	}
	return false
}

// periodsDecidedInOtherLanes returns the periods in which all firings of some jobs were decided in another lane, by
// this node or by others.
func (p *planner) periodsDecidedInOtherLanes(jobs ...string) []Span {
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

// knownDecisions returns both of the above: all that is known to be decided for some jobs, without this state.
func (p *planner) knownDecisions(jobs ...string) []Span {
	known := p.periodsDecidedInOtherLanes(jobs...)
	for _, firing := range p.firingsWithRuns(jobs...) {
		known = append(known, Span{firing, firing})
	}
	return known
}

// newerFiringRanInOtherLane reports whether a job has had a firing after one, which this state can't know of.
func (p *planner) newerFiringRanInOtherLane(job string, firing Time) bool {
	for r := range p.in.Facts[job].all {
		ranAlone := p.chain.lane() == Shared && r.AloneSince != 0 && !r.Manual
		if r.Firing > firing && (ranAlone || p.chain.Timetable.isNever()) {
			return true
		}
	}
	return false
}

// recordedEnd returns the record that the holder of some work has shared of its success or failure, or nil.
func (p *planner) recordedEnd(round *Round, w *Work) *Record {
	if round.Firing == 0 || p.chain.lane() != Shared {
		return nil
	}
	for r := range p.in.Facts[w.Job].all {
		sameAttempt := r.Firing == round.Firing && r.Asked == w.Asked && r.Attempt == w.Attempt
		resultIsKnown := r.Result == Succeeded || r.Result == Failed
		if sameAttempt && resultIsKnown && r.AloneSince == 0 {
			return r
		}
	}
	return nil
}

// retryResolvedAt returns when a person last made the retry of a firing needless in another lane, or 0. A repeat of the
// firing does that, and for a job without steps a successful manual run that stands for no firing.
func (p *planner) retryResolvedAt(job string, firing Time) (at Time) {
	facts := p.in.Facts[job]
	// A state without firings may be in a lane that its chain has left. If the chain merely has no schedule, its own state
	// has seen the same requests, and comes to the same result.
	requestsMayGoElsewhere := p.chain.lane() == Alone || p.chain.Timetable.isNever()
	for r := range facts.all {
		if requestsMayGoElsewhere && r.Firing == firing {
			at = max(at, r.Asked)
		}
	}
	if len(p.chain.Jobs) > 1 || len(facts.Ended) == 0 {
		return at
	}
	last := facts.Ended[len(facts.Ended)-1]
	inOtherLane := requestsMayGoElsewhere || last.AloneSince != 0
	repaired := last.Result == Succeeded && last.Manual && last.Firing == 0
	if inOtherLane && repaired {
		at = max(at, last.Ended)
	}
	return at
}
