package scheduler

import (
	"context"
	"errors"
	"slices"

	"github.com/yacron2/yacron2/election"
)

// phase is the life-cycle state of a Dispatcher.
type phase int

const (
	phaseNew phase = iota
	phaseRunning
	phaseQuiesced // no new firings
	phaseStopped  // nothing starts any more; the last goroutines end, or have ended
)

// Start begins scheduling. Cancelling ctx stops new firings like Quiesce; running jobs continue until
// Stop. @reboot jobs run once, with the first plan.
func (d *Dispatcher) Start(ctx context.Context) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.phase != phaseNew {
		return errors.New("dispatcher: already started")
	}
	d.phase = phaseRunning
	d.ctx, d.cancel = context.WithCancel(context.WithoutCancel(ctx))
	d.clock.reset(d.now())
	d.startedAt = d.clock.wall
	if d.incoming != nil {
		d.startedAt = earlier(d.startedAt, d.incoming.At)
		defer d.resumeWaiting()
	}
	if d.planned {
		// Firings from before the start are left to reviewDowntime.
		d.table = NewTimetable(d.plannedJobs(), d.startedAt)
		d.restore()
	}
	go d.recorder.run(d.log)
	d.slots.Start(slices.ContainsFunc(d.plannedJobs(), (*Job).limited))
	d.workers.Go(func() { d.loop(ctx) })
	return nil
}

// Quiesce permanently stops new firings: pending retries and claims end, manual starts get ErrStopping.
// Running jobs continue, and firings already granted still start. Firings that wait for an owner are
// left to the other nodes.
func (d *Dispatcher) Quiesce() {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.quiesce()
}

func (d *Dispatcher) quiesce() {
	if d.phase > phaseRunning {
		return
	}
	d.phase = phaseQuiesced
	close(d.quiesced)
	for _, e := range d.jobs {
		switch r := e.retry; {
		case r == nil:
		case !d.retrySurvivesStop(e.job):
			d.abandonRetry(e, abandonedStopping)
		case r.phase == retryNone, r.phase == retryPlanned: // if the run fails, its record names the next attempt
		default:
			d.cancelRetry(e) // the next owner finds the pending retry in the failure record
		}
	}
	d.endOwed()
	d.endOpen(d.now())
	for name, p := range d.reboots {
		if !p.asking { // what is granted now would never run anywhere else
			delete(d.reboots, name)
		}
	}
	d.announceChange()
}

// Drain waits until nothing runs, starts or waits for a claim any more, or for ctx.
func (d *Dispatcher) Drain(ctx context.Context) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.await(ctx, func() bool { return d.busy == 0 })
}

// AwaitClaims waits until no claim is under way, or for ctx. It is called before the coordinator is
// removed: firings granted by then still start here.
func (d *Dispatcher) AwaitClaims(ctx context.Context) {
	d.mu.Lock()
	defer d.mu.Unlock()
	_ = d.await(ctx, func() bool { return d.claims == 0 })
}

// await waits for a condition, which is checked after each release, or for ctx. It unlocks mu meanwhile.
func (d *Dispatcher) await(ctx context.Context, done func() bool) error {
	for !done() {
		if err := ctx.Err(); err != nil {
			return err
		}
		released := d.released
		d.unlocked(func() {
			select {
			case <-ctx.Done():
			case <-released:
			}
		})
	}
	return nil
}

// unlocked calls f without mu. The state may be different afterwards.
func (d *Dispatcher) unlocked(f func()) {
	d.mu.Unlock()
	defer d.mu.Lock()
	f()
}

// spawn calls f in a new goroutine, with mu held.
func (d *Dispatcher) spawn(f func()) {
	d.workers.Go(func() {
		d.mu.Lock()
		defer d.mu.Unlock()
		f()
	})
}

// spawnBusy is spawn for work that Drain waits for.
func (d *Dispatcher) spawnBusy(f func()) {
	d.hold()
	d.spawn(func() {
		defer d.release()
		f()
	})
}

// hold counts one more thing that Drain waits for; release ends it.
func (d *Dispatcher) hold() { d.busy++ }

func (d *Dispatcher) release() {
	d.busy--
	close(d.released)
	d.released = make(chan struct{})
}

// Stop quiesces, drains, cancels what still runs when ctx ends, and ends every goroutine. It returns the
// context's error if runs had to be cancelled. It is idempotent.
func (d *Dispatcher) Stop(ctx context.Context) error {
	d.mu.Lock()
	if d.cancel == nil { // never started
		d.phase = phaseStopped
		d.mu.Unlock()
		return nil
	}
	d.quiesce()
	err := d.await(ctx, func() bool { return d.busy == 0 })
	d.phase = phaseStopped // no instance is admitted from now on
	d.mu.Unlock()
	d.cancel()
	d.CancelAll()
	d.workers.Wait()
	d.runs.Wait()
	d.slots.Stop()
	d.recorder.stop()
	return err
}

// Plan is a configuration as the Dispatcher sees it.
type Plan struct {
	Jobs  []*Job // in configuration order, names unique
	Elect bool   // election is configured
	// Backend names the cluster backend that grants claims; "" without election.
	Backend string
	// JobSet is the ID under which the cluster records which @reboot jobs have run; "" if there is
	// no election.
	JobSet string
	Node   string // this node's name from now on; "" keeps it
}

// Apply puts a plan into effect, before or after Start; running instances keep the
// job they were started with.
func (d *Dispatcher) Apply(plan Plan) {
	d.pass() // with the newest view
	d.mu.Lock()
	defer d.mu.Unlock()
	now := d.now()
	if d.phase == phaseRunning && d.planned {
		d.tick(now, nil) // fire what is due under the old plan
	}
	plan.Jobs = d.keepRounds(plan.Jobs)
	before := d.entries
	d.entries = make(map[string]*entry, len(plan.Jobs))
	d.jobs = make([]*entry, 0, len(plan.Jobs))
	for _, job := range plan.Jobs {
		e := before[job.Name]
		if e == nil {
			e = &entry{name: job.Name}
		}
		delete(before, job.Name)
		d.entries[job.Name] = e
		d.jobs = append(d.jobs, e)
		if !job.Enabled {
			d.abandonRetry(e, abandonedDisabled)
		}
		if job.Excluded && (!plan.Elect || job.ClusterPolicy == election.EveryNode) {
			d.abandonRetry(e, abandonedMoved)
		}
		d.reloadOpen(e, job)
		d.reloadOwed(e, job)
		e.job, e.lastJob = job, job
	}
	for name, e := range before {
		d.abandonRetry(e, abandonedRemoved)
		d.reloadOpen(e, nil)
		d.reloadOwed(e, nil)
		e.job = nil
		d.logs.drop(e)
		if len(e.instances) > 0 {
			d.entries[name] = e
		}
	}
	d.linkChains()
	d.claimed.forget(d.entries)
	d.elect, d.jobSet, d.backend.Name = plan.Elect, plan.JobSet, plan.Backend
	if plan.Node != "" {
		d.name.Store(&plan.Node)
	}
	d.planned = true
	if d.table != nil {
		d.table.Replace(plan.Jobs, now)
	} else if d.phase == phaseRunning {
		d.table = NewTimetable(plan.Jobs, now)
		d.restore()
	}
	d.saveJobs()
	d.announceChange()
}

// plannedJobs returns the jobs in configuration order.
func (d *Dispatcher) plannedJobs() []*Job {
	jobs := make([]*Job, len(d.jobs))
	for i, e := range d.jobs {
		jobs[i] = e.job
	}
	return jobs
}

// configured returns the entry of a job in the current plan, or nil.
func (d *Dispatcher) configured(name string) *entry {
	if e := d.entries[name]; e != nil && e.job != nil {
		return e
	}
	return nil
}
