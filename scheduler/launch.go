package scheduler

import "github.com/yacron2/yacron2/scheduler/history"

// launch is a request to start a job. If admitted, it becomes an instance.
type launch struct {
	*firing
	id         string // of the run
	journaled  bool   // the run is on disk; see journalQueued
	adHoc      bool   // a manual start that stands for no firing: it has no decision and is part of no round
	attempt    int
	by         string   // the requester of a manual start
	parameters []EnvVar // parameters that were given for it
	token      uint64
	decision   Decided     // recorded when it starts
	retry      *retryState // the sequence that a retry belongs to
	postponed  bool        // it is owed, and starts later
}

// inRound reports whether the launch is part of a round of a chain.
func (l *launch) inRound() bool {
	return l.entry.chain != nil && !l.adHoc && !l.at.IsZero()
}

// tracksFiring reports whether the launch is the only trace of its firing until the outcome is recorded.
func (l *launch) tracksFiring() bool {
	return !l.adHoc && !l.at.IsZero() && l.trigger != TriggerRetry && !l.owed
}

// expires reports whether the launch must not start after the deadline of its firing.
func (l *launch) expires(job *Job) bool {
	return (l.trigger == TriggerSchedule || l.trigger == TriggerLate) && !l.owed && !job.catchesUp()
}

// record returns the fields that the records of the start and the end of a run have in common.
func (l *launch) record(node string) history.Run {
	return history.Run{
		ID: l.id, Job: l.entry.name, Firing: l.at, Trigger: string(l.trigger),
		Attempt: l.attempt, Repeat: l.repeat, By: l.by, Node: node, Owed: l.owed && !l.ahead,
	}
}

// jobOf returns the definition with which a launch would start now.
func (d *Dispatcher) jobOf(l *launch) *Job {
	if l.trigger == TriggerAfter || l.trigger == TriggerRetry {
		return d.jobIn(l.entry, l.at)
	}
	return l.entry.lastJob
}

// fire queues the first attempt of a firing. token is the fencing token of its grant, or 0.
func (d *Dispatcher) fire(f *firing, token uint64, v Decided) {
	d.enqueue(&launch{firing: f, attempt: 1, token: token, decision: v})
}

// enqueue queues a launch for the journal, and then for the launchers.
func (d *Dispatcher) enqueue(l *launch) {
	d.hold()
	l.id, l.journaled, l.postponed = newRunID(d.now()), true, false
	if l.tracksFiring() {
		d.inFlight[l.key()]++ // until launchDone
	}
	if d.unjournaled = append(d.unjournaled, l); len(d.unjournaled) == 1 {
		d.spawn(d.journalQueued)
	}
}

// launch hands a launch to the launchers.
func (d *Dispatcher) launch(l *launch) {
	if d.launcher.add(l) {
		d.workers.Go(d.launchQueued)
	}
}

// launchQueued is a worker of the launcher: it starts what is queued until nothing is left. mu is not held.
func (d *Dispatcher) launchQueued() {
	for {
		d.mu.Lock()
		l := d.launcher.next()
		if l == nil {
			d.mu.Unlock()
			return
		}
		var inst *instance
		if d.admit(l) {
			inst = d.newInstance(l)
		} else {
			d.logHistoryError(l.entry.lastJob, d.cfg.History.DropStarted(l.id))
			l.unreserve().Release()
			if !l.postponed {
				d.launchDone(l, false)
			}
		}
		d.release()
		d.mu.Unlock()
		if inst != nil {
			d.startAdmitted(inst)
		}
	}
}

// admit makes the final checks before a queued launch starts, and records a refusal.
func (d *Dispatcher) admit(l *launch) bool {
	e, job, now := l.entry, l.entry.job, d.now()
	switch {
	case job == nil || !job.Enabled:
		d.record(l.firing, jobRemoved)
	case job.Excluded: // by a reload, after the launch was decided
		d.abandonRetry(e, abandonedMoved)
		v := decidedBy(DecidedMissed, job.Nodes.Excluded())
		if l.trigger == TriggerRetry || l.trigger == TriggerReboot {
			v.Outcome = DecidedSkipped
		}
		d.record(l.firing, v)
	case d.phase == phaseStopped && l.owed && d.durable() && !d.needsClaim(job):
		l.postponed = true // for the next agent
	case d.phase == phaseStopped:
		v := agentStopped
		switch l.trigger {
		case TriggerRetry:
			v.Outcome = DecidedAbandoned // recorded when its sequence ended
		case TriggerReboot:
			v.Outcome = DecidedRetired // it has no instant that could be missed
		}
		d.record(l.firing, v)
	case now.After(deadline(job, l.at)) && l.expires(job):
		d.record(l.firing, tooLate(job, l.at, now))
	case l.retry != nil && l.retry.phase == retryCancelled:
	case (l.owed || l.tracksFiring() && d.needsClaim(job)) && l.repeat.IsZero() && d.ran(e, l.at):
		// Voters don't prevent this: they grant a process its own claim again.
		d.record(l.firing, skip(CodeManual, "it was already started, manually or as a late firing"))
	case l.owed && e.owed != nil && !l.at.After(e.owed.covered) && !e.owesRound(l.at): // it is recorded as missed
	case l.tracksFiring() && d.dueInPause(l.firing):
		d.record(l.firing, pausedThen)
	case len(e.instances) > 0 && l.owed && job.sequential() && e.owed != nil:
		e.owed.granted, e.owed.busy, l.postponed = l, false, true
	case len(e.instances) > 0 && job.ConcurrencyPolicy == Forbid:
		d.logOverlap(e)
		v := stillRunning
		if l.retry != nil {
			l.retry.phase, v.Outcome = retryWaiting, DecidedDeferred
		}
		d.record(l.firing, v)
	default:
		return true
	}
	return false
}

func (d *Dispatcher) logOverlap(e *entry) {
	d.log.Warn("job is still running", "job", e.name, "instances", len(e.instances), "concurrencyPolicy", e.job.ConcurrencyPolicy)
}

// newInstance turns an admitted launch into an instance. The caller must call startAdmitted.
func (d *Dispatcher) newInstance(l *launch) *instance {
	e, job := l.entry, d.jobOf(l)
	inst := &instance{launch: *l, job: job, ticket: d.ticketFor(l, job)}
	if len(e.instances) > 0 {
		d.logOverlap(e)
		if e.job.ConcurrencyPolicy == Replace {
			inst.replaces = e.cancelInstances(errReplaced)
		}
	}
	d.beginRetries(inst)
	d.register(inst)
	if !l.adHoc {
		d.record(l.firing, l.decision)
	}
	return inst
}

// startAdmitted starts an admitted instance, after the old ones that it replaces have ended, and once it
// has its slots. mu is not held.
func (d *Dispatcher) startAdmitted(inst *instance) {
	if len(inst.replaces) == 0 && inst.ticket.Granted() {
		d.start(inst)
		go d.finish(inst)
		return
	}
	go func() { // both waits can be long, and must not block a launcher
		inst.journaled = false // a crash during the wait must not leave a lost run
		d.logHistoryError(inst.job, d.cfg.History.DropStarted(inst.id))
		for _, old := range inst.replaces {
			<-old.done
		}
		inst.replaces = nil // or each run would keep all earlier ones in memory
		d.awaitSlots(inst)
		d.start(inst)
		d.finish(inst)
	}()
}

// start starts the instance's process, unless the instance was cancelled before. mu is not held.
func (d *Dispatcher) start(inst *instance) {
	defer close(inst.begun)
	defer func() {
		d.mu.Lock()
		d.launchDone(&inst.launch, true)
		d.mu.Unlock()
	}()
	if !inst.journaled {
		d.journal(journalWait, inst.startRecord(inst.job, d.node(), d.now()))
	}
	if inst.ctx.Err() != nil {
		return
	}
	inst.started = d.now()
	process := d.cfg.Runner.Start(d.spec(inst))
	e := inst.event(RunStarted, inst.started)
	e.PID = process.GivenPID() // it may be gone already
	select {
	case <-process.Done():
		if process.Result().StartError != "" {
			e.Kind = StartFailed
		}
	default:
	}
	d.attach(inst, process)
	if e.Kind == RunStarted {
		r := inst.startRecord(inst.job, d.node(), inst.started)
		r.Process = processIdentity(process)
		d.logHistoryError(inst.job, d.cfg.History.AddStarted(r))
		d.log.Info("job started", "job", inst.job.Name, "run", inst.id, "trigger", inst.trigger, "attempt", inst.attempt, "pid", e.PID)
	}
	d.emit(e)
}

// launchDone notes that a launch has become a run with a record, or else that it never will.
func (d *Dispatcher) launchDone(l *launch, started bool) {
	if l.tracksFiring() {
		d.inFlight.remove(l.key())
	}
	e := l.entry
	if l.adHoc || l.at.IsZero() || l.trigger == TriggerRetry || e.job == nil {
		return
	}
	if started && e.chain != nil {
		d.evaluator().follow(&history.Run{Job: e.name, Firing: l.at, Repeat: l.repeat, Attempt: l.attempt, StartedAt: d.now()})
	}
	if e.owed == nil {
		return
	}
	if l.owed {
		e.owed.busy = false
	}
	if started {
		d.cover(e, l.at)
	}
	if e.owed != nil {
		if !started || !e.job.step() { // else follow has settled it, unless the round was repeated meanwhile
			e.owed.list = e.owed.list.without(e.job, l.at, l.at)
		}
		d.saveOwed(e)
	}
}
