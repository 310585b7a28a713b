package scheduler

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/yacron2/yacron2/core"
	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/scheduler/history"
)

// This file takes a manual start to the core, and its answer back.

// admit checks a manual start, and submits it.
func (s *supervisor) admit(ctx context.Context, q core.Request) (*instance, error) {
	d := s.d
	if err := s.startable(q.Job); err != nil {
		return nil, err
	}
	e, at := d.plan.entries[q.Job], timeOf(q.Firing)
	rounds := d.plan.rounds(e.chain)
	switch {
	case q.Action == core.Backfill && (at.After(d.now()) || !e.job.firesAt(at) && !rounds.began(at)):
		return nil, ErrNoFiring
	case e.job.Approval:
		return nil, &NotStartedError{Reason: "it is an approval step and has no command"}
	case q.Firing != 0 && !q.Again && rounds.ran(e, at):
		return nil, ErrRan
	case q.Again && rounds.queued(e.name, at):
		return nil, &NotStartedError{Reason: "a start for this firing is waiting already"}
	case e.job.ConcurrencyPolicy == Forbid && (len(e.instances) > 0 || d.roles.runsUnseenOn(e.name, shared) != ""):
		return nil, s.forbidden(e)
	}
	parameters, err := e.job.parameterValues(ctx)
	if err != nil {
		return nil, err
	}
	q.NoRetry = len(parameters) > 0
	if q.NoRetry && len(q.With) > 0 {
		return nil, &NotStartedError{Reason: "parameters cannot be set when several jobs are repeated"}
	}
	if len(q.With) > 0 && (e.job.limited() || e.job.ConcurrencyPolicy == Replace) { // the others must not wait unseen
		q.With = append(slices.Clip(q.With), q.Job)
	}
	record := history.Run{ID: newRunID(d.now()), By: Origin(ctx), Backfill: q.Action == core.Backfill && !q.Again}
	if q.Action == core.Backfill && e.chained() {
		past := d.plan.pastRound(e.chain, at)
		q.PassedOver = past.hasPassedOver(e.job, d.cfg.Synced())
		q.Ended = past.results()
	}
	if err := s.route(&q, e); err != nil {
		return nil, err
	}
	return s.ask(e, q, record, parameters), nil
}

// route chooses the lane of a manual start. Without a majority it is the alone lane, unless the start depends on
// what only the cluster knows.
func (s *supervisor) route(q *core.Request, e *entry) error {
	d, c := s.d, e.chain
	q.Chain = c.key()
	if c.lane != shared {
		return nil
	}
	onlyIfNotRun := q.Action == core.Backfill && !q.Again
	forbid := e.job.ConcurrencyPolicy == Forbid
	inMinority := d.roles.view != nil && !d.roles.view.Quorate()
	switch {
	case onlyIfNotRun && d.roles.reachable && inMinority:
		return &NotStartedError{Reason: "no majority has the jobs of this node, so another state may have run this firing; -again runs it anyway"}
	case d.roles.reachable && !d.stores.stalled:
		// This is the usual case.
	case e.job.limited():
		// Only the cluster has slots.
	case forbid && d.roles.reachable:
		// A slow store still knows what is running.
	case forbid && q.Action == core.StartJob && time.Since(d.roles.lost) < silentAfter:
		// The store may be back soon. If not, reroute moves the start.
	case onlyIfNotRun:
		return &NotStartedError{Reason: "it is not known whether another node has run this firing: " + d.stores.trouble() + "; -again runs it anyway"}
	case q.Firing != 0 && len(c.members) > 1 && !c.mayBeAlone():
		return &NotStartedError{Reason: "the steps of its chain need the cluster: " + d.stores.trouble()}
	default:
		q.Chain = d.plan.openAlone(c)
	}
	return nil
}

// ask returns the instance of a manual start, and submits its request.
func (s *supervisor) ask(e *entry, q core.Request, record history.Run, parameters []EnvVar) *instance {
	record.Trigger, record.Attempt, record.Firing = string(TriggerManual), 1, timeOf(q.Firing)
	inst := s.add(e, e.job, record)
	inst.parameters = parameters
	s.submit(inst, q)
	return inst
}

func (s *supervisor) submit(inst *instance, q core.Request) {
	q = s.d.plan.submit(q)
	inst.request, s.asked[q.ID] = &q, inst
}

// submit completes a request and passes it to the loop.
func (p *planned) submit(q core.Request) core.Request {
	d := p.d
	q.ID, q.At = rand.Uint64()|1, cmp.Or(q.At, millis(d.now())) //nolint:gosec // it only has to be unique
	d.loop.Submit(q)
	d.wakeLoop()
	return q
}

// answered notes that an instance no longer waits for its request.
func (s *supervisor) answered(inst *instance) {
	delete(s.asked, inst.request.ID)
	inst.request = nil
}

// connectWait is how long an agent that has taken over manual starts may need to reach the shared store.
const connectWait = 5 * time.Second

// reroute moves the manual starts that wait for the shared store to the alone lane if that does not answer. It
// ends those that rely on the history.
func (s *supervisor) reroute() {
	for _, inst := range slices.Collect(maps.Values(s.asked)) {
		q, e := *inst.request, inst.entry
		reliesOnHistory := q.PassedOver && !q.Again
		sharesRound := q.Action == core.StartRound && e.chain != nil && len(e.chain.firsts) > 1
		mayRunElsewhere := core.LaneOf(q.Chain) == shared && (reliesOnHistory || sharesRound)
		cutOff := !s.d.roles.reachable && s.d.now().Sub(s.d.started).Abs() > connectWait
		if mayRunElsewhere && cutOff {
			s.d.loop.Withdraw(q)
			s.answer(core.Answer{ID: q.ID, Reply: core.Unconfirmed})
		}
		if e.job == nil || q.Action != core.StartJob || s.route(&q, e) != nil {
			continue
		}
		if former := inst.request.Chain; q.Chain != former && core.LaneOf(former) != alone {
			s.d.loop.Withdraw(*inst.request)
			s.answered(inst)
			s.submit(inst, q)
		}
	}
}

// answer passes on the answer to a request, unless that has become a grant.
func (s *supervisor) answer(a core.Answer) {
	d := s.d
	d.outcomes.answer(a)
	delete(d.reboots.fired, a.ID)
	inst := s.asked[a.ID]
	if inst == nil {
		return
	}
	if a.Reply == core.Accepted && slices.Contains(inst.request.With, inst.entry.name) {
		s.dismiss(inst, errLeftToOwner)
		return
	}
	switch a.Reply {
	case core.HasRun:
		inst.refusal = ErrRan
	case core.MayHaveRun:
		inst.refusal = ErrMayHaveRun
	case core.NotReached:
		inst.refusal = &NotStartedError{Reason: "a job before it has not ended, or an approval before it was not given; -again runs it anyway"}
	case core.StillRunning:
		inst.refusal = s.forbidden(inst.entry)
	case core.Unconfirmed:
		inst.refusal = &NotStartedError{Reason: "the cluster did not grant it: " + d.stores.trouble(), Code: CodeUnsettled}
	default:
		inst.refusal = &NotStartedError{Reason: removedText}
	}
	d.log.Info("manual start refused", "job", inst.entry.name, "run", inst.record.ID, "reason", inst.refusal)
	if !inst.awaited { // only a record can tell the caller
		s.stop(inst, inst.refusal)
		return
	}
	s.dismiss(inst, inst.refusal)
}

var errLeftToOwner = &WaitingError{"its owner starts it as soon as it may run"}

// dismiss ends a manual start that has no grant, without a record.
func (s *supervisor) dismiss(inst *instance, why error) {
	inst.refusal = why
	s.answered(inst)
	close(inst.begun)
	s.remove(inst)
}

// forbidden returns the error for a manual start of a job that is still running, and stores that refusal. It
// emits no event, so that metrics and alerts do not count it as a missed firing.
func (s *supervisor) forbidden(e *entry) error {
	d, now, reason := s.d, s.d.now(), s.stillRunning(e).Reason
	if e.lastJob.ConcurrencyPolicy != Forbid {
		return &NotStartedError{Reason: "the job or a step after it is still running for this firing"}
	}
	d.log.Warn("manual start refused", "job", e.name, "reason", reason)
	d.history.AddMissed(history.Missed{Job: e.name, Firing: now, At: now, Code: CodeRunning, Reason: "manual start: " + reason, Node: d.node(), HostJob: e.lastJob.Local})
	return &NotStartedError{Reason: reason, Code: CodeRunning}
}

// stillRunning says where a job is running whose concurrency policy prevents a start.
func (s *supervisor) stillRunning(e *entry) election.Decision {
	node := cmp.Or(s.d.roles.runsUnseenOn(e.name, shared), s.d.roles.runsUnseenOn(e.name, alone))
	if e.chain != nil {
		for _, r := range s.d.loop.State(e.chain.key()).Rounds {
			if w := r.Of(e.name); w != nil && w.Phase == core.Granted && w.Holder != s.d.me {
				node = cmp.Or(s.d.roles.nodeOf(w.Holder), "another node")
			}
		}
	}
	if node != "" {
		return election.Decision{Code: CodeRunningElsewhere, Owner: node,
			Reason: fmt.Sprintf("the job is still running on %s, and concurrencyPolicy is %s", node, e.lastJob.ConcurrencyPolicy)}
	}
	return election.Decision{Code: CodeRunning, Reason: RunningText}
}

// startable returns the error that prevents any manual start of the job.
func (s *supervisor) startable(name string) error {
	d := s.d
	e := d.plan.configured(name)
	switch {
	case e == nil || e.chain == nil:
		return ErrUnknownJob
	case d.phase != phaseRunning:
		return ErrStopping
	case !e.job.Enabled:
		return ErrDisabled
	case e.job.Excluded && !e.job.Approval:
		return excludedError(d.node(), e.job)
	}
	return nil
}

// excludedError refuses the start of a job on a node that may not run it.
func excludedError(node string, job *Job) error {
	reason := fmt.Sprintf("node %s does not match %s: start it on a node that does, for example with -node owner", node, job.Nodes)
	if len(job.Nodes) == 0 {
		reason = fmt.Sprintf("node %s is a worker, and the job has no nodes that name it: start it on a voter, for example with -node owner", node)
	}
	return &NotStartedError{Reason: reason, Code: election.CodeExcluded}
}
