package core

import "slices"

// RequestLimit is how long a node tries to store a request.
const RequestLimit Time = 15_000

// receiptsKept is how long a state shows that a request was applied.
const receiptsKept = 4 * RequestLimit

// Action is the operation that a Request asks for.
type Action uint8

// The actions.
const (
	// StartJob runs one job on the node that received the request, without retries and without the steps after
	// it.
	StartJob Action = iota + 1
	// Boot lets the owner run an @reboot job, with retries.
	Boot
	// Backfill runs a past firing of a job on the node that received the request. The steps that depend on the
	// job run afterwards. It replaces any work that these jobs still have pending for that firing.
	Backfill
	// StartRound is like Backfill, but starts a first job in a new round. The chain's other first jobs are
	// started by their owners, unless they get requests of their own within RequestLimit.
	StartRound
	// Approve and Reject decide an approval that waits in the round of a firing. The first decision wins.
	Approve
	Reject
	// CancelRetries cancels a job's pending retries in all rounds.
	CancelRetries
)

// Request is an action on a chain. The JSON field names must not change, because an in-place upgrade passes
// requests to the next version as JSON.
type Request struct {
	ID     uint64 // See NewRequestID.
	Action Action
	Chain  string
	Job    JobID
	// Firing is 0 for StartJob, Boot and CancelRetries. Otherwise the caller has checked that it is a firing
	// in the past, or an unused timestamp for a new round.
	Firing Time
	// At is when the request was received.
	At Time

	// Again allows starting a firing that may have run already, or deciding an approval that is no longer
	// pending.
	Again bool
	// Replaces is used with Again, and holds the Work.RequestedAt of the decision that the user wants to override. A
	// newer decision is not overridden.
	Replaces Time
	// IfRevision makes a decision conditional, unless it is 0. It holds the Round.Revision that the user has seen.
	IfRevision int64 `json:",omitempty"`
	// IsRepair restricts a Backfill with Again to a firing that has not succeeded; see repair.go. The caller knows the results
	// of all requests for that firing whose Work.RequestedAt is at most KnownUpTo.
	IsRepair  bool `json:",omitempty"`
	KnownUpTo Time `json:",omitempty"`
	// Done lists the later steps that a repair must leave alone, because the caller has found their successes. The core
	// also leaves alone the steps whose successes it knows. Trials lists the jobs whose newest success does not count,
	// because the run had different values than the firing.
	Done   []JobID `json:",omitempty"`
	Trials []JobID `json:",omitempty"`
	// With lists additional jobs to repeat in a Backfill with Again. Their owners start them. A step that
	// depends on several of these jobs runs only once. If With includes Job, the request starts nothing
	// itself, and so never waits for a slot.
	With []JobID
	// NoRetry is set if the start makes only one attempt, for example because the user has set parameters.
	NoRetry bool `json:"Once"`
	// Ended holds the results of the other jobs in the round of Firing, in case the state no longer has that
	// round.
	Ended map[JobID]Result
	// EndedRequestedAt holds the Work.RequestedAt of the results in Ended, for the jobs that are
	// sources. A source is omitted if its result is only presumed, because the history has no record
	// of the run or of its end.
	EndedRequestedAt map[JobID]Time `json:"EndedAsked,omitempty"`
	// Sources lists the sources of Job whose values the user has not supplied.
	Sources []JobID `json:",omitempty"`
	// PassedOver is set if the history records that the job did not start in the round of Firing. It is used
	// when the state no longer contains that round.
	PassedOver bool `json:"Passed"`

	// firstProposed is when the request was first included in an attempted write.
	firstProposed Time
}

func (q Request) isDecision() bool { return q.Action == Approve || q.Action == Reject }

// Receipt proves that a request was applied. It prevents a node whose write was not confirmed from applying
// the request twice.
type Receipt struct {
	ID uint64
	At Time
	// RequestedAt is Work.RequestedAt of the work that the request added or decided.
	RequestedAt Time
}

// Reply says what became of a request.
type Reply uint8

// The replies.
const (
	stillWaiting Reply = iota // This reply is never sent.
	Accepted
	NoSuchJob    // The job is unknown, disabled, or of the wrong kind for the action.
	StillRunning // The concurrency policy forbids another run, or the job is still running in this round.
	HasRun       // The firing was already granted, so a Backfill needs Again.
	MayHaveRun   // The state cannot tell whether the firing ran, so a Backfill needs Again.
	NotWaiting   // The approval is not pending, or there is no pending retry.
	NotReached   // The step depends on unfinished work or a missing approval, so a Backfill needs Again.
	// The store lost writes, or did not answer within RequestLimit. The request may have been applied.
	Unconfirmed
	NoValues     // The node lacks the record of one of Request.Sources.
	CurrentFirst // The job is running or due, and a Backfill must not displace that firing.
	RoundChanged // A job of the round was repeated after Request.IfRevision.
	Outdated     // The firing of a repair may have been started after Request.KnownUpTo.
)

// Answer is the reply to a request.
type Answer struct {
	ID    uint64
	Reply Reply
	// RequestedAt is Work.RequestedAt of the work that the request added or decided.
	RequestedAt Time
}

// handleRequest applies a request at most once, even if the request is passed to several plans.
func (p *planner) handleRequest(q Request) {
	if q.Action == StartJob {
		p.forgetUnusedStart(q)
	}
	if requestedAt, applied := p.wasApplied(q); applied {
		reply := p.renewGrant(q)
		p.out.Answers = append(p.out.Answers, Answer{ID: q.ID, Reply: reply, RequestedAt: requestedAt})
		return
	}
	w, reply := p.applyRequest(q)
	switch reply {
	case stillWaiting:
	case Accepted:
		p.state.Receipts = append(p.state.Receipts, Receipt{ID: q.ID, At: p.in.Now, RequestedAt: w.RequestedAt})
		p.out.Answers = append(p.out.Answers, Answer{ID: q.ID, Reply: reply, RequestedAt: w.RequestedAt})
	default:
		p.out.Answers = append(p.out.Answers, Answer{ID: q.ID, Reply: reply})
	}
}

// forgetUnusedStart removes all traces of a StartJob whose grant was not used. Only this node could have
// started the run, so nothing has happened, even if writes were lost.
func (p *planner) forgetUnusedStart(q Request) {
	unused := func(r Round) bool {
		w := r.Of(q.Job)
		return w != nil && w.Request == q.ID && w.Phase == Waiting
	}
	if slices.ContainsFunc(p.state.Rounds, unused) {
		p.state.Rounds = slices.DeleteFunc(p.state.Rounds, unused)
		p.state.Receipts = slices.DeleteFunc(p.state.Receipts, func(r Receipt) bool { return r.ID == q.ID })
	}
}

// wasApplied reports whether an earlier write has applied a request, and returns the Work.RequestedAt of the
// affected work.
func (p *planner) wasApplied(q Request) (requestedAt Time, applied bool) {
	for _, receipt := range p.state.Receipts {
		if receipt.ID == q.ID {
			return receipt.RequestedAt, true
		}
	}
	for _, w := range p.state.Rounds.all() { // A clock jump may have expired the receipt.
		if w.Request == q.ID && w.Job == q.Job {
			return w.RequestedAt, true
		}
	}
	return 0, false
}

// applyRequest changes the state as a request asks. If the request is accepted, it also returns the affected
// work.
func (p *planner) applyRequest(q Request) (*Work, Reply) {
	if p.receiptMayBeLost(q) {
		return nil, Unconfirmed
	}
	if q.Action == CancelRetries {
		return p.cancelRetries(q.Job)
	}
	j := p.requestedJob(q)
	if j == nil || j.Disabled || j.Approval != q.isDecision() {
		return nil, NoSuchJob
	}
	if q.isDecision() {
		return p.decideApproval(q, j)
	}
	if q.Action == Backfill && q.Firing > p.in.Now { // A clock was ahead when the request was received.
		return nil, NoSuchJob
	}
	if p.waitsForFence() {
		return nil, stillWaiting
	}
	if q.Action == Boot {
		return p.boot(q), Accepted
	}
	return p.startManually(q, j)
}

// receiptMayBeLost reports whether other nodes may have acted on a request even though the state contains no
// receipt for it. Such a request must not be applied again.
func (p *planner) receiptMayBeLost(q Request) bool {
	addsWorkForOthers := q.Action == StartRound || len(q.With) > 0
	affectsOthers := addsWorkForOthers || q.isDecision() || q.Action == CancelRetries
	noReceiptsUpTo := max(p.state.Fence.UpTo, p.in.Now-receiptsKept)
	return affectsOthers && q.firstProposed != 0 && q.firstProposed <= noReceiptsUpTo
}

// requestedJob returns the job of a request, or nil. An approval keeps the definition with which its round began.
func (p *planner) requestedJob(q Request) *Job {
	r := p.state.Rounds.At(q.Firing)
	if w := r.Of(q.Job); w != nil && q.isDecision() {
		return p.chain.jobOf(r, w)
	}
	return p.chain.job(q.Job)
}

// waitsForFence reports whether the fence would block work that is added now. If so, it schedules another plan
// for when the fence time has passed.
func (p *planner) waitsForFence() bool {
	p.wakeAfter(p.state.Fence.UpTo)
	return p.in.Now <= p.state.Fence.UpTo
}

// cancelRetries ends the waiting retries of a job, and returns one of them.
func (p *planner) cancelRetries(job JobID) (ended *Work, reply Reply) {
	reply = NotWaiting
	for _, w := range p.state.Rounds.all() {
		if w.Job == job && w.IsWaitingRetry() {
			w.end(Cancelled, CancelledByUser)
			ended, reply = w, Accepted
		}
	}
	return ended, reply
}

// boot adds the work of an @reboot job. The new work replaces any @reboot work that an earlier agent process
// left waiting.
func (p *planner) boot(q Request) *Work {
	for r, w := range p.state.Rounds.all() {
		if r.Firing == 0 && w.IsWaitingFirstAttempt() {
			w.end(Cancelled, Resolved)
		}
	}
	r := p.state.Rounds.Insert(Round{Work: []Work{{Job: q.Job, Attempt: 1, Kind: Requested, Request: q.ID, RequestedAt: p.in.Now}}})
	p.state.Rounds.endOtherRetries(r, &r.Work[0], Superseded)
	return &r.Work[0]
}
