package core

import "slices"

// Outbox holds the outcomes that may not have reached the history yet. They are stored in the same write as
// the decisions that caused them. So if a node dies before it writes a record, the next owner writes it.
type Outbox []Outcome

// Outcome says how an attempt ended, or why several firings of a job did not start. Each attempt has exactly one
// outcome. An outcome is final unless its result is Lost or Unknown. In those two cases, the record from the node that
// ran the job can correct the result later.
type Outcome struct {
	Run
	First       Time  // First is the oldest of the firings, and Run.Firing is the newest.
	Count       int64 // Count is the number of firings, or 0 if their timetable is unknown.
	RequestedAt Time  // See Work.RequestedAt.
	Ended       Time  // Ended is when a retry ended. First attempts omit it to save space.
	Result      Result
	Cause       Cause
	Holder      Holder // Holder is 0 if the attempt was never granted.
	Final       bool   // No retry follows.
}

// Result says how an attempt ended, including the cases in which it never started. The numeric values are part
// of the stored format.
type Result uint8

// The results. Only the first four can be the result of a process.
const (
	Succeeded Result = iota + 1
	Failed
	Cancelled
	Lost    // The attempt was granted, and its end is not known.
	Unknown // The attempt may have been granted in a state that was lost.
	Missed  // The attempt should have started, but did not.
	Skipped // The attempt was not meant to start.
	Blocked // A job that the step depends on did not succeed.
)

// isOfProcess reports whether a process can end with the result.
func (r Result) isOfProcess() bool {
	return r == Succeeded || r == Failed || r == Cancelled || r == Lost
}

// provesNoStart reports whether an attempt with the result has certainly not started.
func (r Result) provesNoStart() bool { return r == Missed || r == Skipped || r == Blocked }

// Cause says why an attempt never started, why it was cancelled, or why its holder will not report its end.
// The numeric values are part of the stored format.
type Cause uint8

// The causes. The scheduler turns them into the codes and sentences that users see.
const (
	Late            Cause = iota + 1 // No node could start the firing before its deadline.
	Down                             // The firing was due before the deciding agent started.
	NoNode                           // No node that may run the job was available.
	ClockJump                        // The clock jumped forward past the firing.
	Superseded                       // A newer firing took precedence. With run-once, users see "covered".
	Overflow                         // More than Chain.MaxWaiting firings were waiting. Users see "owed".
	Changed                          // The job was changed, disabled, moved or removed. Users see "removed".
	Fenced                           // A lost write may have started the attempt; see Fence.
	Paused                           // The job was paused when the firing was due.
	Running                          // The job was still running.
	LastFailed                       // The job has onlyIfLastSucceeded, and its newest run did not succeed.
	Upstream                         // A job that the step depends on did not succeed, or was skipped.
	Rejected                         // A person rejected the approval.
	Resolved                         // Other work replaced the attempt, which gets no record of its own.
	NoTrace                          // The holder is gone, or its journal does not contain the run.
	CancelledByUser                  // A person cancelled the retry.
	JobMissing                       // This node had the job, but the node that decided at the time did not.
	Released                         // The holder lost the majority before it could use the grant.
	Moved                            // An edit moved the firing to a different day; see Movable.
	Unmet                            // The job's condition has said that there is nothing to do.
)

// isDelivered reports whether the outcome has reached the history, and so may leave the outbox.
func (o Outcome) isDelivered(delivered map[Outcome]bool) bool { return delivered[o] }

// isReportedByOwner reports whether the state's owner must send the notification for the outcome, because
// there is no node that ran the job and will send it.
func (o Outcome) isReportedByOwner() bool {
	if o.Result == Cancelled && o.Holder == 0 {
		return o.Cause != Resolved
	}
	return o.Result == Missed || o.Result == Unknown || o.Cause == NoTrace
}

// addOutcome puts the outcome of ended work into the outbox.
func (p *planner) addOutcome(r *Round, w *Work, final bool) {
	o := Outcome{
		Run: p.chain.run(r, w), First: r.Firing, Count: 1, RequestedAt: w.RequestedAt,
		Result: w.Result, Cause: w.Cause, Holder: w.Holder, Final: final,
	}
	if w.isRetry() {
		o.Ended = w.EndedAt
	}
	p.state.Outbox = append(p.state.Outbox, o)
}

// unknownCount is the Outcome.Count of firings whose timetable is not known.
const unknownCount = 0

// recordFirings gives each first job one outcome for firings that never got a round.
func (p *planner) recordFirings(firings Span, count int64, v verdict) {
	for _, job := range p.storedFirstJobs() {
		p.recordFiringsOf(job, firings, count, v)
	}
}

// recordFiringsOf is like recordFirings for a single job.
func (p *planner) recordFiringsOf(job JobID, firings Span, count int64, v verdict) {
	if firings.First <= p.state.Fence.UpTo {
		v = mayHaveRun
	}
	p.state.Outbox = append(p.state.Outbox, Outcome{
		Run:   Run{Chain: p.chain.Key, Job: job, Firing: firings.Last, Attempt: 1},
		First: firings.First, Count: count, Result: v.result, Cause: v.cause, Final: true,
	})
}

// Final returns the newest outcome of a job in a round that no retry follows, or nil.
func (b Outbox) Final(job JobID, firing Time) *Outcome {
	for i, o := range slices.Backward(b) {
		if o.Job == job && o.Firing == firing && o.Final {
			return &b[i]
		}
	}
	return nil
}
