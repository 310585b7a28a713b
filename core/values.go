package core

import "slices"

// A step can receive values from earlier jobs of its round, which are its sources. The values are in the records of
// the runs, and records are replicated without consensus. The state therefore decides which attempt counts, and the step
// waits for the record of exactly that attempt.

const (
	// ValueWait is how long work waits for a record. After this time, the owner grants the work, and
	// the run fails without starting a process.
	ValueWait Time = 10 * 60_000
	// recallEvery is how often the Loop asks for a search of the archive during that wait.
	recallEvery Time = 30_000
)

// Source says where a run finds the values of an earlier job.
type Source struct {
	Job    JobID
	Status SourceStatus
	Record string // Record is the ID of the record if Status is Recorded.
}

// SourceStatus says what is known about the values of a Source.
type SourceStatus uint8

// The values of SourceStatus.
const (
	DidNotRun  SourceStatus = iota // The job has no values in this round.
	Recorded                       // This node has the record of the job's last attempt.
	NotArrived                     // This node lacks that record, or has only an inferred record.
	NeverKnown                     // The last attempt was lost or replaced, so it left no values.
	NotInRound                     // The round began without the job.
)

// sourceOf returns the Source for a job that precedes a step.
func (c *Chain) sourceOf(r *Round, step *Work, job JobID, facts JobFacts) Source {
	w := c.work(r, job)
	mayUse := func(record *Record) bool { return !record.IsTrial || record.RequestedAt == step.RequestedAt }
	isFinal := func(record *Record) bool { return mayUse(record) && record.Result != 0 && !record.RetryFollows }
	wanted := isFinal
	switch {
	case w == nil && c.isDisabled(job):
		return Source{Job: job, Status: DidNotRun}
	case w == nil && step.isScheduled() && c.lane() != Alone:
		return Source{Job: job, Status: NotInRound}
	case w == nil || w.mayHaveRunUnseen() || IsTrial(w.Request) && w.Request != step.Request:
		newest := c.newestRecord(facts, r.Firing, mayUse)
		if newest == nil && w == nil && c.hasFormerJob(r) {
			return Source{Job: job, Status: NotInRound}
		}
		if newest != nil && !isFinal(newest) { // The result of an older repeat is out of date.
			return Source{Job: job, Status: NotArrived}
		}
	case w.Phase != Settled:
		return Source{Job: job, Status: NotArrived}
	case w.wasLostOrReplaced():
		return Source{Job: job, Status: NeverKnown}
	case w.isRestoredResult():
		wanted = func(record *Record) bool {
			return isFinal(record) && record.Result == w.Result && record.RequestedAt >= w.RequestedAt
		}
	case w.isRetry() || w.WasGranted && w.Result.isOfProcess():
		wanted = func(record *Record) bool { return record.isEndOf(w.attemptID()) && record.Result != Lost }
	default:
		return Source{Job: job, Status: DidNotRun}
	}

	last := c.newestRecord(facts, r.Firing, wanted)
	if last != nil && last.isDroppedRetry() {
		last = c.newestRecord(facts, r.Firing, func(record *Record) bool { return record.isEndOf(AttemptID{last.RequestedAt, last.Attempt - 1}) })
	}
	switch {
	case last != nil && last.Result == Lost:
		return Source{Job: job, Status: NeverKnown}
	case last == nil || last.Inferred:
		return Source{Job: job, Status: NotArrived}
	}
	return Source{Job: job, Status: Recorded, Record: last.ID}
}

// hasFormerJob reports whether a round has work of a job that has since been renamed or removed.
func (c *Chain) hasFormerJob(r *Round) bool {
	return slices.ContainsFunc(r.Work, func(w Work) bool { return c.job(w.Job) == nil })
}

// mayHaveRunUnseen reports whether the job may have run although w says that it did not: the result was only presumed
// when the round was reopened, or a different lane has started the job.
func (w *Work) mayHaveRunUnseen() bool {
	isPresumed := w.Result.provesNoStart() && w.Cause == NoTrace
	startedInOtherLane := w.Result == Skipped && w.WasGranted && w.Cause != Unmet
	return isPresumed || startedInOtherLane
}

// wasLostOrReplaced reports whether the last attempt has ended without a result of its own.
func (w *Work) wasLostOrReplaced() bool {
	wasReplaced := w.WasGranted && w.Cause == Superseded
	return w.Result == Lost || w.Result == Unknown || wasReplaced
}

// isRestoredResult reports whether w represents a run from before its round was reopened; see Request.Ended.
func (w *Work) isRestoredResult() bool {
	return w.Kind == Requested && !w.WasGranted && !w.isRetry() && w.Result.isOfProcess() && w.Cause == 0
}

func (r *Record) isEndOf(attempt AttemptID) bool { return r.attemptID() == attempt && r.Result != 0 }

func (r *Record) isDroppedRetry() bool {
	return r.Result == Cancelled && r.Attempt > 1 && r.Started == 0 && !r.Inferred
}

// newestRecord returns the record of the newest wanted attempt in a round, or nil. If an attempt has run both with and
// without a majority, the run of the chain's own lane counts.
func (c *Chain) newestRecord(facts JobFacts, firing Time, wanted func(*Record) bool) (newest *Record) {
	for r := range facts.allWithKept {
		if r.Firing != firing || !wanted(r) {
			continue
		}
		order := 1
		if newest != nil {
			order = r.attemptID().Compare(newest.attemptID())
		}
		isOfOwnLane := (r.AloneSince != 0) == (c.lane() == Alone)
		if order > 0 || order == 0 && isOfOwnLane && !r.Inferred {
			newest = r
		}
	}
	return newest
}

// sourcesOf returns a Source for each of the given jobs that w receives values from. It returns nil
// if the round has no firing.
func (c *Chain) sourcesOf(r *Round, w *Work, jobs []JobID, facts map[JobID]JobFacts) (sources []Source) {
	if r.Firing == 0 {
		return nil
	}
	for _, job := range jobs {
		sources = append(sources, c.sourceOf(r, w, job, facts[job]))
	}
	return sources
}

// awaitedRecords returns the jobs whose records w still needs. If a person started the polling,
// each later poll also needs the record of an earlier attempt, because that record contains the
// parameter values of the start.
func (c *Chain) awaitedRecords(r *Round, w *Work, j *Job, facts map[JobID]JobFacts) []JobID {
	jobs := notArrived(c.sourcesOf(r, w, j.Sources, facts))
	isLaterPoll := j.Retry.Polls && w.isRetry()
	mayHaveSetValues := j.HasParameters && w.RequestedAt != 0
	if !isLaterPoll || !mayHaveSetValues || r.Firing == 0 {
		return jobs
	}
	hasStarted := func(record *Record) bool { return record.RequestedAt == w.RequestedAt && record.Started != 0 }
	if c.newestRecord(facts[j.ID], r.Firing, hasStarted) == nil {
		jobs = append(jobs, j.ID)
	}
	return jobs
}

func notArrived(sources []Source) (jobs []JobID) {
	for _, s := range sources {
		if s.Status == NotArrived {
			jobs = append(jobs, s.Job)
		}
	}
	return jobs
}

// waitsForValues implements "a record that has not arrived is not a missing value".
func waitsForValues(c *candidate) bool {
	jobs := c.chain.awaitedRecords(c.round, c.work, c.job, c.in.Facts)
	if len(jobs) == 0 {
		return false
	}
	run := c.chain.run(c.round, c.work)
	put(&c.out.AwaitedValues, run, jobs)
	left := ValueWait - c.in.ValuesAwaitedFor[run]
	c.wakeAt(c.in.Now + min(left, recallEvery))
	return left > 0
}

// lacksValues reports whether a manual start needs a record that this node does not have. Such a start is refused
// instead of waiting, so that the user can supply the values.
func (p *planner) lacksValues(q Request) bool {
	r := p.state.Rounds.At(q.Firing)
	if r == nil {
		r = new(p.restoredRound(q))
	}
	return len(notArrived(p.chain.sourcesOf(r, &Work{Kind: Manual, Request: q.ID}, q.Sources, p.in.Facts))) > 0
}
