package scheduler

import (
	"context"
	"time"

	"github.com/yacron2/yacron2/election"
)

// rebootPause is how long a pending one-shot that was asked for waits before it is asked
// for again, unless the coordinator has a new view.
const rebootPause = time.Second

// pendingReboot is an @reboot one-shot that waits until it is clear which node runs it.
// It is known by its name: a job that is absent for a moment stays pending, and a name
// that is reused runs its current definition.
type pendingReboot struct {
	name   string
	asking bool // a claim or a record is under way
	notice string
}

func (p *pendingReboot) claim() election.Firing { return election.Firing{Job: p.name} }

func (e *entry) bootFiring() *firing { return &firing{entry: e, trigger: TriggerReboot} }

// SkipReboots sets, before Start, for which values of Crontab.Root the @reboot jobs have run since the
// machine booted.
func (d *Dispatcher) SkipReboots(ran map[string]bool) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.bootRan = ran
}

// boot launches the @reboot jobs, or makes them pending until the cluster has an
// owner for them.
func (d *Dispatcher) boot() {
	for _, e := range d.jobs {
		job := e.job
		switch {
		case !job.Enabled || !job.Schedule.Reboot() || d.ignores(job) || d.ranBefore(job.Name):
		case job.Crontab != nil && d.bootRan[job.Crontab.Root]:
			d.record(e.bootFiring(), retire(CodeBootRan, "the @reboot jobs of "+job.Crontab.Root+" have run since this machine booted"))
		case d.needsClaim(job):
			d.reboots[job.Name] = &pendingReboot{name: job.Name}
			d.log.Info("@reboot job deferred until the cluster has an owner for it", "job", job.Name)
		case len(e.instances) > 0 && job.ConcurrencyPolicy != Replace:
			// Such a job is often a service, and two of them would run beside each other forever.
			d.record(e.bootFiring(), retire(CodeRunning, "the instance that an earlier agent started is still running"))
		case !d.skipPaused(e.bootFiring(), d.now()):
			d.fireReboot(e, 0, decidedBy(DecidedRun, d.ownership(job)))
		}
	}
}

// fireReboot launches a one-shot.
func (d *Dispatcher) fireReboot(e *entry, token uint64, v Decided) {
	if !d.elect && e.job.ClusterPolicy != election.EveryNode {
		d.ranAlone = append(d.ranAlone, e.name)
	}
	delete(d.reboots, e.name)
	d.fire(e.bootFiring(), token, v)
}

// markRebootRan tells the cluster that a one-shot runs here, so that no other node runs it. A failure
// does not prevent the run. It unlocks mu meanwhile.
func (d *Dispatcher) markRebootRan(ctx context.Context, name string) {
	c := d.coordinator
	if c == nil {
		return
	}
	d.unlocked(func() {
		ctx, cancel := context.WithTimeout(ctx, 10*time.Second)
		defer cancel()
		if err := c.MarkRebootRan(ctx, name); err != nil {
			d.log.Warn("the run of an @reboot job could not be recorded in the cluster: another node may run it too", "job", name, "error", err)
		}
	})
}

// settleReboots decides about the pending one-shots; ran says which of them the
// coordinator knows to have run.
func (d *Dispatcher) settleReboots(ran map[string]bool) {
	if d.elect && d.view != nil && d.jobSet != "" && d.view.JobSetID() != d.jobSet {
		return // the coordinator does not have the new job set yet, and would record the old one
	}
	if names := d.ranAlone; len(names) > 0 && d.elect && d.coordinator != nil {
		d.ranAlone = nil
		d.spawn(func() {
			for _, name := range names {
				d.markRebootRan(d.ctx, name)
			}
		})
	}
	if len(d.reboots) == 0 {
		return
	}
	var claims []*pendingReboot
	for _, e := range d.jobs { // in configuration order
		p := d.reboots[e.name]
		if p == nil || p.asking {
			continue
		}
		job := e.job
		v := job.restrict(election.DecideReboot(job.ClusterPolicy, d.elect, d.view.Among(job.Nodes), job.Name, ran[job.Name]), election.Defer)
		pause, paused := d.pausedNow(e.name, d.now())
		switch {
		case !job.Enabled:
			d.retireReboot(e, retire(CodeRemoved, "the job was disabled before it could run"))
		case !job.Schedule.Reboot():
			d.retireReboot(e, retire(CodeRemoved, "the job is no longer an @reboot job"))
		case !d.elect:
			d.fireReboot(e, 0, decidedBy(DecidedRun, v))
		case job.ClusterPolicy == election.EveryNode:
			d.retireReboot(e, retire(CodeRemoved, "the job's clusterPolicy changed to EveryNode"))
		case v.Action == election.Abandon:
			d.retireReboot(e, decidedBy(DecidedRetired, v))
		case v.Action != election.Run:
			d.rebootWaits(e, p, decidedBy(DecidedPending, v))
		case paused:
			pause.Outcome = DecidedPending
			d.rebootWaits(e, p, pause)
		case d.coordinator == nil: // PreferLeader without a manager
			d.fireReboot(e, 0, decidedBy(DecidedRun, v))
		case job.ClusterPolicy == election.Leader:
			p.asking = true
			claims = append(claims, p)
		default:
			p.asking = true
			d.spawnBusy(func() { d.markAndFireReboot(p, decidedBy(DecidedRun, v)) })
		}
	}
	if len(claims) > 0 {
		d.spawnBusy(func() { d.claimReboots(claims) })
	}
}

// rebootWaits notes why a one-shot stays pending, once per reason.
func (d *Dispatcher) rebootWaits(e *entry, p *pendingReboot, v Decided) {
	if p.notice == v.Reason {
		return
	}
	p.notice = v.Reason
	d.record(e.bootFiring(), v)
}

// retireReboot drops a one-shot that will not run here.
func (d *Dispatcher) retireReboot(e *entry, v Decided) {
	delete(d.reboots, e.name)
	d.log.Info("@reboot job retired", "job", e.name, "reason", v.Reason)
	d.record(e.bootFiring(), v)
	d.emit(Event{Kind: RebootRetired, At: d.now(), Job: e.lastJob, Trigger: TriggerReboot, Decision: e.decided.newest()})
}

// claimReboots asks the cluster for Leader one-shots. A grant is the record that they
// ran, so they run at most once. It unlocks mu meanwhile.
func (d *Dispatcher) claimReboots(asked []*pendingReboot) {
	d.emit(Event{Kind: ClaimsAsked, At: d.now(), Asked: len(asked)})
	again := false
	for i, v := range d.request(d.ctx, claimsOf(asked), 30*time.Second) {
		p := asked[i]
		e := d.configured(p.name)
		switch {
		case d.reboots[p.name] != p:
			// Started manually, retired or stopped meanwhile; a grant is void.
		case v.Outcome == election.Pending, e == nil:
			// A grant to a job that is absent for the moment is repeated to the
			// same instance when it is back.
			again = true
			if e != nil {
				d.rebootWaits(e, p, Decided{Outcome: DecidedPending, Code: CodeUnsettled, Reason: v.Reason})
			}
		case v.Outcome == election.Denied:
			d.retireReboot(e, Decided{Outcome: DecidedRetired, Code: CodeDenied, Reason: denied(v).Reason, Owner: v.Holder})
		case v.RunningOn != "" && e.job.ConcurrencyPolicy != Allow:
			delete(d.reboots, p.name)
			d.record(e.bootFiring(), runningElsewhere(v.RunningOn, e.job))
		default:
			d.fireReboot(e, v.Token, d.grantedHere())
		}
	}
	d.askAgain(again, asked...)
}

// markAndFireReboot records a PreferLeader one-shot as run, then runs it. It unlocks mu meanwhile.
func (d *Dispatcher) markAndFireReboot(p *pendingReboot, v Decided) {
	set := d.jobSet
	d.markRebootRan(d.ctx, p.name)
	e, pending := d.configured(p.name), d.reboots[p.name] == p
	reloaded := d.jobSet != set || e == nil // it must be recorded under the new job set
	if pending && !reloaded {
		d.fireReboot(e, 0, v)
	}
	d.askAgain(pending && reloaded, p)
}

// askAgain allows pending one-shots to be claimed again. If pause is set, it first waits without mu.
func (d *Dispatcher) askAgain(pause bool, asked ...*pendingReboot) {
	if pause {
		d.pauseClaims(rebootPause, d.changed)
	}
	for _, p := range asked {
		p.asking = false
	}
	d.wakeLoop()
}

// takeReboot makes a manual start of a pending one-shot its boot run, and records that in the cluster. It
// unlocks mu meanwhile.
func (d *Dispatcher) takeReboot(ctx context.Context, name string) {
	if d.startable(name) != nil || d.reboots[name] == nil {
		return
	}
	if _, err := d.entries[name].job.parameterValues(ctx); err != nil {
		return // the start will be refused
	}
	delete(d.reboots, name)
	d.record(d.entries[name].bootFiring(), Decided{Outcome: DecidedRetired, Code: CodeManual,
		Reason: "a manual start counted as its boot run", Owner: d.node()})
	d.markRebootRan(ctx, name)
}
