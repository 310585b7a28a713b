package scheduler

import (
	"slices"
	"time"

	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/run"
)

// Adopt takes over runs of an earlier agent whose processes are still running. From now on they are
// instances of their jobs as these are configured now, including concurrency policies, time limits,
// cancellation, retries and the record of their end. It is called once, after the first Apply and before
// Start, so that no firing comes first.
func (d *Dispatcher) Adopt(runs []history.Run) {
	d.mu.Lock()
	defer d.mu.Unlock()
	byStart := func(a, b history.Run) int { return a.StartedAt.Compare(b.StartedAt) }
	for _, r := range slices.SortedFunc(slices.Values(runs), byStart) {
		if r.Process == nil {
			continue
		}
		inst := d.adoptedInstance(r)
		d.register(inst)
		go func() {
			d.attach(inst, run.Adopt(d.spec(inst), *r.Process))
			d.log.Info("a job of an earlier agent is still running", "job", r.Job, "run", r.ID, "pid", r.Process.PID, "started", r.StartedAt)
			close(inst.begun)
			d.finish(inst)
		}()
	}
}

// adoptedInstance builds the instance for a run of an earlier agent. mu is held.
func (d *Dispatcher) adoptedInstance(r history.Run) *instance {
	e := d.entries[r.Job]
	if e == nil { // the job was removed since
		e = &entry{name: r.Job, lastJob: &Job{
			Name: r.Job, FailsWhen: FailsWhen{NonzeroReturn: true}, KillTimeout: 30 * time.Second, MaxLineLength: 1 << 20,
		}}
		d.entries[r.Job] = e
	}
	f := &firing{entry: e, at: r.Firing, repeat: r.Repeat, trigger: Trigger(r.Trigger)}
	inst := &instance{
		launch: launch{firing: f, id: r.ID, attempt: r.Attempt, token: r.Token},
		job:    e.lastJob, started: r.StartedAt, ticket: d.slots.Occupy(r.Job, r.StartedAt, r.Uses),
	}
	if (inst.trigger != TriggerManual || inst.inRound()) && inst.job.Enabled && inst.job.Retry.Maximum != 0 {
		d.cancelRetry(e) // of a run that was started before
		retry := &retryState{entry: e, at: r.Firing, repeat: r.Repeat, token: r.Token, count: r.Attempt - 1}
		retry.delay = delayAfter(inst.job.Retry, retry.count)
		e.retry, inst.retry = retry, retry
	}
	return inst
}

// processIdentity returns what a later agent needs to adopt the process; nil if it cannot.
func processIdentity(p Process) *run.Identity {
	process, ok := p.(*run.Process)
	if !ok {
		return nil
	}
	if id := process.Identity(); id.Boot != "" {
		return &id
	}
	return nil
}
