package scheduler

import (
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/run"
)

const (
	// suspendClaimWait is how long Suspend lets scheduling continue while claims are under way.
	suspendClaimWait = time.Second

	// successorWait is how long other nodes count a run that was handed over as running, although its
	// node does not answer.
	successorWait = 15 * time.Second
)

// Handover is what a Dispatcher passes to that of the next agent, beside the history. Other versions read
// its JSON form.
type Handover struct {
	// At is the instant up to which firings were taken from the timetable.
	At time.Time `json:"at"`
	// Watched is the last result of Dispatcher.Watched.
	Watched time.Time `json:"watched,omitzero"`
	// Booted means that the next agent starts no @reboot jobs but those in Reboots, which are pending.
	Booted  bool     `json:"booted,omitempty"`
	Reboots []string `json:"reboots,omitempty"`

	Runs []HandedRun `json:"runs,omitempty"`
}

// HandedRun is a run that has not ended.
type HandedRun struct {
	Record     history.Run   `json:"record"`
	Process    *run.Handover `json:"process,omitempty"` // nil: it waits for a slot, or for the run that it replaces
	AdHoc      bool          `json:"ad_hoc,omitempty"`
	Parameters []EnvVar      `json:"parameters,omitempty"`
	Cancelled  string        `json:"cancelled,omitempty"` // the reason, if the run is being ended
}

// Processes lists the runs that have a process.
func (h *Handover) Processes() (all []*run.Handover) {
	for _, r := range h.Runs {
		if r.Process != nil {
			all = append(all, r.Process)
		}
	}
	return all
}

// Suspend is Quiesce for an agent that has a successor: pending retries and owed firings stay in the
// history, even if that is not durable. HandOver must follow.
func (d *Dispatcher) Suspend(ctx context.Context) {
	d.pass() // starts what is due
	ctx, cancel := context.WithTimeout(ctx, suspendClaimWait)
	defer cancel()
	d.mu.Lock()
	defer d.mu.Unlock()
	_ = d.await(ctx, func() bool { return d.claims == 0 })
	h := &Handover{At: d.now(), Booted: d.booted}
	if next := d.table.Next(); !next.IsZero() {
		h.At = earlier(h.At, next.Add(-1))
	}
	for name, p := range d.reboots {
		if !p.asking {
			h.Reboots = append(h.Reboots, name)
		}
	}
	d.outgoing = h
	d.quiesce()
}

// HandOver detaches all runs after Suspend, and returns the state for Resume. Firings that were granted
// start first. The slots of the runs stay taken.
func (d *Dispatcher) HandOver() *Handover {
	close(d.detach)
	_ = d.Drain(context.Background())
	watched := d.Watched()
	d.mu.Lock()
	defer d.mu.Unlock()
	h := d.outgoing
	h.Watched = watched
	for name := range d.reboots {
		h.Reboots = append(h.Reboots, name)
	}
	return h
}

// durable reports whether the next agent will have the history.
func (d *Dispatcher) durable() bool { return d.cfg.Durable || d.outgoing != nil }

// handedOver waits until an instance has ended or was passed to the next agent, and reports the latter.
// mu is not held.
func (d *Dispatcher) handedOver(inst *instance) bool {
	r := HandedRun{Record: inst.record(d.node()), AdHoc: inst.adHoc, Parameters: inst.parameters}
	r.Record.Token = inst.token
	if inst.process != nil {
		process, ok := inst.process.(*run.Process)
		if !ok {
			return false
		}
		select {
		case <-process.Done():
			return false
		case <-d.detach:
		}
		if r.Process = process.Detach(); r.Process == nil {
			return false
		}
		r.Record.StartedAt, r.Record.Process, r.Record.Uses = inst.started, &r.Process.Identity, inst.ticket.Keep()
		if inst.job.ConcurrencyPolicy != Allow {
			r.Record.HeldUntil = d.now().Add(successorWait)
			d.logHistoryError(inst.job, d.cfg.History.AddStarted(r.Record))
		}
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	e := inst.entry
	switch cause := context.Cause(inst.ctx); {
	case r.Process == nil && (d.outgoing == nil || !errors.Is(cause, errShutdown)):
		return false
	case r.Process == nil:
		d.logHistoryError(inst.job, d.cfg.History.DropStarted(inst.id))
		inst.ticket.Release()
		d.live.add(e.name, -1)
	case errors.Is(cause, errReplaced):
		for _, next := range e.instances {
			if next.process == nil {
				next.cancel(errShutdown) // it must not start when done is closed
			}
		}
		fallthrough
	case cause != nil:
		r.Cancelled = cause.Error()
	}
	d.outgoing.Runs = append(d.outgoing.Runs, r)
	e.instances = slices.DeleteFunc(e.instances, func(other *instance) bool { return other == inst })
	close(inst.done)
	d.release()
	return true
}

// heldBy returns the node that has just handed a run of the job over to its next agent; "" if none has.
func (d *Dispatcher) heldBy(job string) string {
	for _, r := range d.cfg.History.Running(job) {
		if r.Node != d.node() && d.now().Before(r.HeldUntil) {
			return r.Node
		}
	}
	return ""
}

// Resume continues the work of the previous agent. Firings that were due since then start late. It is called
// like Adopt, which must not be given the runs of h.
func (d *Dispatcher) Resume(h *Handover) {
	d.cfg.History.SetWatched(history.Watch{Until: h.Watched})
	d.mu.Lock()
	defer d.mu.Unlock()
	d.incoming = &Handover{At: h.At, Booted: h.Booted, Reboots: h.Reboots}
	for _, e := range d.jobs {
		e.newest = d.now() // makes decide look for the records of other nodes
	}
	slices.SortFunc(h.Runs, func(a, b HandedRun) int { return a.Record.StartedAt.Compare(b.Record.StartedAt) })
	for _, r := range h.Runs {
		if r.Process == nil {
			continue
		}
		inst := d.adoptedInstance(r.Record)
		inst.adHoc, inst.by, inst.parameters, inst.owed = r.AdHoc, r.Record.By, r.Parameters, r.Record.Owed
		d.register(inst)
		switch r.Cancelled {
		case "":
		case errReplaced.Error():
			inst.cancel(errReplaced)
		default:
			inst.cancel(errors.New(r.Cancelled))
			d.cancelRetry(inst.entry)
		}
		go func() {
			d.attach(inst, run.Resume(d.spec(inst), r.Process))
			close(inst.begun)
			d.finish(inst)
		}()
	}
	for _, r := range h.Runs {
		if r.Process == nil {
			d.incoming.Runs = append(d.incoming.Runs, r)
		}
	}
}

// resumeWaiting admits the runs again that had no process yet, in their old order.
func (d *Dispatcher) resumeWaiting() {
	slices.SortFunc(d.incoming.Runs, func(a, b HandedRun) int { return strings.Compare(a.Record.ID, b.Record.ID) })
	for _, r := range d.incoming.Runs {
		was, e := r.Record, d.configured(r.Record.Job)
		if Trigger(was.Trigger) == TriggerRetry { // restoreRetries has found it
			continue
		}
		if e == nil || !e.job.Enabled {
			d.log.Warn("dropping a start that was waiting, because the job was removed or disabled", "job", was.Job, "run", was.ID)
			continue
		}
		l := &launch{
			firing: &firing{entry: e, at: was.Firing, repeat: was.Repeat, trigger: Trigger(was.Trigger), owed: was.Owed},
			id:     was.ID, adHoc: r.AdHoc, attempt: was.Attempt, by: was.By, parameters: r.Parameters, token: was.Token,
			decision: Decided{Outcome: DecidedRun, Code: CodeGranted, Owner: d.node(), Reason: "the previous agent had admitted it"},
		}
		go d.startAdmitted(d.newInstance(l))
	}
}

// ranBefore reports whether the previous agent has dealt with an @reboot job.
func (d *Dispatcher) ranBefore(job string) bool {
	return d.incoming != nil && d.incoming.Booted && !slices.Contains(d.incoming.Reboots, job)
}
