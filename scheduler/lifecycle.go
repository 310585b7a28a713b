package scheduler

import (
	"context"
	"errors"
	"maps"
	"time"

	"github.com/yacron2/yacron2/core"
)

// phase is the life-cycle state of a Dispatcher.
type phase int

const (
	phaseNew phase = iota
	phaseRunning
	phaseQuiesced // The agent gets no new grants.
	phaseStopped  // Nothing starts any more. The last goroutines are ending, or have ended.
)

// reportWait is how long Stop tries to write the results of runs to the shared store. See also AwaitResultsStored.
const reportWait = time.Second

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
	d.runs.endUnadopted()
	d.manual.resubmit(d.runs.incoming)
	go d.events.run(d.log)
	d.workers.Go(func() { d.run(ctx) })
	d.workers.Go(func() { d.cfg.Files.Maintain(d.ctx) })
	return nil
}

// Quiesce permanently stops new firings, retries and steps, and manual starts get ErrStopping. Running jobs
// continue. Work that was already granted still starts, and so do PreferLeader firings that an outage has delayed.
// Other waiting work is left to the other nodes or to the next agent. If no agent can take it over, it is recorded as missed.
func (d *Dispatcher) Quiesce() {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.quiesce()
}

func (d *Dispatcher) quiesce() {
	if d.phase > phaseRunning {
		return
	}
	switch {
	case !d.isDelaying():
	case d.hasSuccessor:
		d.leaveDelayed()
	default:
		d.startDelayed()
	}
	d.phase = phaseQuiesced
	d.runs.cancelWaiting()
	d.reboots.stop()
	d.plan.configure()
}

// Drain waits until no job is running, starting or being granted, or until ctx ends.
func (d *Dispatcher) Drain(ctx context.Context) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.mu.await(ctx, d.drained)
}

func (d *Dispatcher) drained() bool { return d.unfinished() == 0 }

// unfinished counts what a stopping agent waits for: runs, grants that are being written, and chains with delayed firings.
func (d *Dispatcher) unfinished() int { return d.busy + d.stores.granting + len(d.plan.finishing) }

// AwaitRuns applies the newest cluster view, and then waits until the runs granted to this node so far have
// finished or ctx ends. After Suspend the error is ErrStopping, because the runs may go on under the next
// agent.
func (d *Dispatcher) AwaitRuns(ctx context.Context) error {
	d.pass()
	d.mu.Lock()
	defer d.mu.Unlock()
	if err := d.mu.await(ctx, func() bool { return d.stores.granting == 0 }); err != nil {
		return err
	}
	runs := maps.Clone(d.runs.byRun)
	err := d.mu.await(ctx, func() bool {
		maps.DeleteFunc(runs, func(run core.Run, active *activeRun) bool { return d.runs.byRun[run] != active })
		return len(runs) == 0
	})
	if d.hasSuccessor {
		return ErrStopping
	}
	return err
}

// AwaitClaims waits until no grant is being written, or until ctx ends. It is called before the coordinator is
// removed: work that is granted by then still starts here.
func (d *Dispatcher) AwaitClaims(ctx context.Context) {
	d.mu.Lock()
	defer d.mu.Unlock()
	_ = d.mu.await(ctx, func() bool { return d.stores.granting == 0 })
}

// AwaitResultsStored waits until the shared store has the results of this node's runs and has freed their slots,
// or until ctx ends. Unlike Stop, it also waits while the store is unreachable. Call it after Quiesce and Drain.
func (d *Dispatcher) AwaitResultsStored(ctx context.Context) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.cancel == nil { // The Dispatcher was never started.
		return nil
	}
	d.writeResults()
	return d.mu.await(ctx, func() bool { return !d.loop.OwesSharedWrites() })
}

// writeResults begins to write the results of finished runs immediately.
func (d *Dispatcher) writeResults() {
	d.loop.ClusterChanged()
	d.carryOut()
}

// Stop quiesces, drains, cancels what still runs when ctx ends, and ends every goroutine. It returns the
// context's error if runs had to be cancelled. It is idempotent.
func (d *Dispatcher) Stop(ctx context.Context) error {
	d.mu.Lock()
	if d.cancel == nil { // The Dispatcher was never started.
		d.phase = phaseStopped
		d.mu.Unlock()
		return nil
	}
	d.quiesce()
	err := d.mu.await(ctx, d.drained)
	d.runs.cancelAll()
	_ = d.mu.await(context.Background(), func() bool { return d.busy == 0 })
	if d.ctx.Err() == nil {
		last, cancel := context.WithTimeout(d.ctx, reportWait)
		defer cancel()
		d.writeResults()
		_ = d.mu.await(last, func() bool { return len(d.stores.updates) == 0 && (!d.loop.Unreported() || !d.roles.reachable) })
		d.reboots.giveUp()
	}
	d.mu.Unlock()
	d.cancel()
	d.workers.Wait()
	d.runs.containers.Close()
	d.cfg.Files.Close()
	d.events.stop()
	return err
}
