package scheduler

import (
	"cmp"
	"slices"
	"time"

	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/scheduler/slots"
)

// Limit is a number of slots that jobs share in the whole cluster.
type Limit = slots.Limit

// waitsForSlot is the reason for a wait if no limit is known to be used up.
const waitsForSlot = "waiting for a slot behind runs that were due earlier"

// manualSlotWait is how long a manual start waits for its slots before it returns a *WaitingError.
const manualSlotWait = time.Second

// WaitingError says that a manual start waits for a shared limit. The job starts when it has a slot.
type WaitingError struct{ Reason string }

func (e *WaitingError) Error() string { return e.Reason }

func (j *Job) limited() bool { return len(j.Uses) > 0 }

// sequential reports whether an owed firing of the job waits for the end of the one before and of its
// retries. Firings that are owed only because of a limit follow concurrencyPolicy instead.
func (j *Job) sequential() bool { return j.catchesUp() || !j.limited() }

// reservation is the ticket of the next owed firing of a job, or of its retry, until that starts.
type reservation struct {
	ticket *slots.Ticket
	due    time.Time
}

// take empties the reservation and returns its ticket; nil if there is none.
func (r *reservation) take() *slots.Ticket {
	ticket := r.ticket
	*r = reservation{}
	return ticket
}

func (d *Dispatcher) newSlots() *slots.Table {
	return slots.New(slots.Config{
		Node: d.node, Ask: d.cfg.AskSlots, Store: d.cfg.Slots, Changed: d.jobsChanged,
		Cluster: func() (bool, *election.View) {
			// This also waits for the end of a pass, whose requests are then served in their order.
			d.mu.Lock()
			elect, c := d.elect, d.coordinator
			d.mu.Unlock()
			if c == nil {
				return elect, nil
			}
			return elect, c.View()
		},
	})
}

// AnswerSlots answers DispatcherConfig.AskSlots of another node; see slots.Table.Answer.
func (d *Dispatcher) AnswerSlots(from slots.NodeState) ([]slots.NodeState, error) {
	return d.slots.Answer(from)
}

// queue makes a firing of a limited job owed, on its owner and on the nodes that may follow it.
func (d *Dispatcher) queue(f *firing, v election.Decision, now time.Time) {
	e, mine := f.entry, v.Action == election.Run
	if closed, _ := d.opened.closed.has(f.key()); closed {
		return
	}
	if pause, _ := d.cfg.History.Pause(e.name); (mine || pause.Everywhere) && d.skipPaused(f, now) {
		return
	}
	if !mine {
		d.record(f, decidedBy(DecidedSkipped, v))
		d.cfg.History.Remind(e.name, f.at) // the owner may have started after it was due
	}
	first := e.owed == nil
	d.owe(e, f.at, f.at)
	if first && e.owed != nil {
		e.owed.from = time.Time{} // catchupJitterSeconds is for firings that were missed
	}
}

// queues reports whether a firing that is due goes to queue. Otherwise its job has no limits, or it
// is recorded as missed.
func (d *Dispatcher) queues(f *firing, v election.Decision, now time.Time) bool {
	job := f.entry.job
	return job.limited() && job.Enabled && v.Code != election.CodeNoNode && (d.needsClaim(job) || !now.After(deadline(job, f.at)))
}

// applyQueuePolicy applies concurrencyPolicy to the waiting firings of a job that this node owns. Under
// Forbid only the oldest waits, and none while the job runs. Under Replace only the newest waits,
// and it ends the runs before it, whose slots it may need.
func (d *Dispatcher) applyQueuePolicy(e *entry) {
	job, o := e.job, e.owed
	if job.sequential() || job.ConcurrencyPolicy == Allow || o.busy || len(o.list) == 0 || !d.caughtUp ||
		!d.owns(job) {
		return
	}
	skipped, v := o.list, stillRunning
	switch {
	case job.ConcurrencyPolicy == Replace:
		skipped = o.list.before(job, o.list.last())
		v.Code, v.Reason = CodeReplaced, "replaced by a newer firing while waiting for a slot"
		for _, old := range e.instances {
			if old.ticket.Granted() { // a waiting manual start may be newer
				old.cancel(errReplaced)
			}
		}
	case len(e.instances) == 0:
		skipped = o.list.without(job, o.list.first(), o.list.first())
		v.Reason = "an earlier firing is still waiting for a slot, and concurrencyPolicy is Forbid"
	}
	for _, s := range skipped {
		f := &firing{entry: e, at: s.Last, trigger: TriggerSchedule}
		if !s.First.Equal(s.Last) {
			f.first, f.count = s.First, firingSet{s}.count(job)
		}
		d.record(f, v)
		d.settleOwed(e, s.First, s.Last)
	}
}

// reserve reports whether a start has its slots, and requests them if that was not done yet.
func (d *Dispatcher) reserve(r *reservation, job *Job, due time.Time) bool {
	if !job.limited() {
		return true
	}
	// A firing that takes the place of an older one also takes its place in the queue.
	if !r.ticket.Covers(job.Uses) || due.Before(r.due) {
		r.ticket.Release()
		*r = reservation{ticket: d.slots.Request(job.Name, due, job.Uses), due: due}
	}
	return r.ticket.Granted()
}

// reviewReserved releases the slots of starts that neither wait for them nor are on their way, and
// wakes a retry that has its slots or belongs to another node now.
func (d *Dispatcher) reviewReserved(e *entry) {
	if o := e.owed; o == nil || !o.busy && (o.waits != waitsForSlot || d.phase != phaseRunning) {
		e.owedSlots.take().Release()
	}
	switch r, ticket := e.retry, e.retrySlots.ticket; {
	case ticket == nil:
	case r == nil || r.phase == retryNone || r.phase == retryArmed:
		e.retrySlots.take().Release()
	case r.phase == retryWaiting && (ticket.Granted() || !ticket.Covers(d.jobIn(e, r.at).Uses) || !d.owns(e.job)):
		d.arm(r, 0)
	}
}

// unreserve takes the ticket that was reserved for a launch; nil if there is none.
func (l *launch) unreserve() *slots.Ticket {
	switch {
	case l.trigger == TriggerRetry:
		return l.entry.retrySlots.take()
	case l.owed:
		return l.entry.owedSlots.take()
	}
	return nil
}

// ticketFor returns the ticket of a launch that becomes an instance.
func (d *Dispatcher) ticketFor(l *launch, job *Job) *slots.Ticket {
	ticket := l.unreserve()
	if ticket.Covers(job.Uses) {
		return ticket
	}
	ticket.Release()
	return d.slots.Request(job.Name, d.now(), job.Uses)
}

// awaitSlots waits until an instance has its slots or is cancelled. An agent that stops cancels it. mu is
// not held.
func (d *Dispatcher) awaitSlots(inst *instance) {
	if inst.ticket.Granted() {
		return
	}
	select {
	case <-inst.ticket.Ready():
	case <-inst.ctx.Done():
	case <-d.quiesced:
		inst.cancel(errShutdown)
	}
}

// slotWaitReason says why a start of the job has no slots.
func (d *Dispatcher) slotWaitReason(job *Job) string {
	return cmp.Or(d.slots.Obstacle(job.Uses, d.view), waitsForSlot)
}

// waiting says for which slot a start of the job waits, on this node or another; "" if none does.
func (d *Dispatcher) waiting(e *entry) string {
	if !e.job.limited() {
		return ""
	}
	if !e.owedSlots.ticket.Granted() || !e.retrySlots.ticket.Granted() ||
		slices.ContainsFunc(e.instances, func(i *instance) bool { return !i.ticket.Granted() }) {
		return d.slotWaitReason(e.job)
	}
	if owed := e.owedFirings(); len(owed) == 0 || d.owns(e.job) || len(d.evaluator().step(e.name, owed.first()).awaits) > 0 {
		return ""
	}
	return d.slots.Obstacle(e.job.Uses, d.view)
}
