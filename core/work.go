package core

// Run identifies one attempt of a job in a state. Its field names are stored in journals.
type Run struct {
	Chain, Job string
	Firing     Time
	Request    uint64
	Attempt    int
}

// Work is the current attempt of one job in a round. A retry takes the place of the attempt before it.
type Work struct {
	Job     string
	Attempt int // from 1
	Phase   Phase

	Origin  Origin
	Request uint64 // the ID of the request that added it; 0 if the schedule did
	Asked   Time   // when that request was applied

	// The work may start from NotBefore to NotAfter. 0 means that there is no limit.
	NotBefore, NotAfter Time
	// RetryDelays is the sum of the pauses before the retries of a step, up to this one.
	RetryDelays Time
	// AfterSum is a checksum of Job.After from when the work was added. It reveals an edit of that list.
	AfterSum uint32
	// NoRetry says that no attempt follows this one, whatever the job allows. One cause is that a newer firing has started.
	NoRetry bool
	// Replacing says that runs were cancelled for this work. It then waits for their end, also under another owner.
	Replacing bool
	// BeforeJoining says that the firing is from before the job moved to this chain.
	BeforeJoining bool

	// Holder and Token belong to the grant. Settled work drops them to save room, and keeps only WasGranted.
	Holder     Holder
	Token      uint64
	WasGranted bool

	// These are set when the work ends. Only work with a holder has EndedAt. A run that is being replaced has its Cause
	// earlier; see replace.go.
	Result  Result
	Cause   Cause
	EndedAt Time
}

// Phase says how far some work has got. Work that never starts goes from Waiting to Ended.
type Phase uint8

// The phases.
const (
	Waiting Phase = iota // no node may start it yet
	Granted              // its holder may start it, and probably has
	Ended                // it has a result, which is not in the outbox yet
	Settled              // its outcome went to the outbox; it stays for the steps after it
)

// Origin says why some work exists.
type Origin uint8

const (
	// Scheduled work is for a firing that became due.
	Scheduled Origin = iota
	// CatchUp work is for a firing that waits for its turn under onMissed, after the runs of older ones.
	CatchUp
	// Manual work is the job that a person has started. The node that was asked runs it, whichever node owns it.
	Manual
	// Repeated work is a further job that a person has named in Request.With. Its owner starts it, without regard
	// to pauses and to the jobs before it.
	Repeated
	// Backfilled work is a step after a backfill that must not repeat anything. It needs an assignment.
	Backfilled
	// Requested work is all else that follows from a request: steps, retries, and @reboot jobs.
	Requested
)

// isScheduled reports whether the schedule has added the work, and not a request.
func (w *Work) isScheduled() bool { return w.Origin == Scheduled || w.Origin == CatchUp }

func (w *Work) isRetry() bool { return w.Attempt > 1 }

// isScheduledFirstAttempt reports whether the work is a firing as the schedule has added it.
func (w *Work) isScheduledFirstAttempt() bool { return w.isScheduled() && !w.isRetry() }

// IsWaitingFirstAttempt reports whether the job has yet to start in its round.
func (w *Work) IsWaitingFirstAttempt() bool { return w.Phase == Waiting && !w.isRetry() }

// IsWaitingRetry reports whether the work is a retry that has yet to be granted.
func (w *Work) IsWaitingRetry() bool { return w.Phase == Waiting && w.isRetry() }

// isHeldBy reports whether the work was granted to a holder, and has not ended.
func (w *Work) isHeldBy(h Holder) bool { return w.Phase == Granted && w.Holder == h }

// wasOvertaken reports whether a newer firing has started while this one had a grant that was never used. That is
// the only way for waiting work to get NoRetry.
func (w *Work) wasOvertaken() bool { return w.Phase == Waiting && w.NoRetry }

// GrantTo gives waiting work to a holder.
func (w *Work) GrantTo(h Holder, token uint64) {
	w.Phase = Granted
	w.Holder, w.Token, w.WasGranted = h, token, true
}

// returnGrant lets work wait again, because its holder has certainly not started it.
func (w *Work) returnGrant() {
	w.Phase = Waiting
	w.Holder, w.Token, w.WasGranted = 0, 0, false
	w.Cause = 0
}

// end ends work that has not started.
func (w *Work) end(result Result, cause Cause) {
	w.Phase = Ended
	w.Result, w.Cause = result, cause
}

// Finish ends granted work with the result of its process.
func (w *Work) Finish(result Result, at Time) {
	w.Phase = Ended
	w.Result, w.EndedAt = result, at
	w.NotBefore = 0
	if result != Cancelled {
		w.Cause = 0 // The process has ended before it could be replaced.
	}
}

// lose ends granted work whose holder will not report its end.
func (w *Work) lose(now Time) {
	w.Finish(Lost, now)
	w.Cause = NoTrace
}

// settle drops what ended work no longer needs, which is most of its room in the state.
func (w *Work) settle() {
	w.Phase = Settled
	w.Holder, w.Token = 0, 0
	w.NotBefore, w.NotAfter, w.EndedAt = 0, 0, 0
	w.RetryDelays, w.AfterSum = 0, 0
}
