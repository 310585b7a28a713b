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

// boot launches the @reboot jobs once per Dispatcher, or makes them pending until the cluster has an
// owner for them. mu is held.
func (d *Dispatcher) boot() {
	if d.booted {
		return
	}
	d.booted = true
	for _, e := range d.jobs {
		job := e.job
		switch {
		case !job.Enabled || !job.Schedule.Reboot() || d.ignores(job):
		case job.Crontab != nil && d.bootRan[job.Crontab.Root]:
			d.record(e.bootFiring(), retire(CodeBootRan, "the @reboot jobs of "+job.Crontab.Root+" have run since this machine booted"))
		case d.needsClaim(job):
			d.reboots[job.Name] = &pendingReboot{name: job.Name}
			d.log.Info("@reboot job deferred until the cluster has an owner for it", "job", job.Name)
		case len(e.instances) > 0 && job.ConcurrencyPolicy != Replace:
			// Such a job is often a service, and two of them would run beside each other forever.
			d.record(e.bootFiring(), retire(CodeRunning, "the instance that an earlier agent started is still running"))
		case !d.skipPaused(e.bootFiring(), d.now()):
			d.fireReboot(e, 0, verdictOf(DecidedRun, d.ownership(job)))
		}
	}
}

// fireReboot launches a one-shot. mu is held.
func (d *Dispatcher) fireReboot(e *entry, token uint64, v verdict) {
	if !d.elect && e.job.ClusterPolicy != election.EveryNode {
		d.ranAlone = append(d.ranAlone, e.name)
	}
	delete(d.reboots, e.name)
	d.fire(e.bootFiring(), token, v)
}

// recordReboots tells the cluster which one-shots ran here before there was an election, so
// that no other node runs them. mu is held.
func (d *Dispatcher) recordReboots() {
	if len(d.ranAlone) == 0 || !d.elect || d.coordinator == nil {
		return
	}
	names, c := d.ranAlone, d.coordinator
	d.ranAlone = nil
	d.workers.Go(func() {
		for _, name := range names {
			ctx, cancel := context.WithTimeout(d.ctx, 10*time.Second)
			err := c.MarkRebootRan(ctx, name)
			cancel()
			if err != nil {
				d.log.Warn("the run of an @reboot job could not be recorded in the cluster: another node may run it too", "job", name, "error", err)
			}
		}
	})
}

// claimableReboots lists the pending one-shots that are present and not being asked for.
// mu is held.
func (d *Dispatcher) claimableReboots() (names []string) {
	for name, p := range d.reboots {
		if e := d.configured(name); e != nil && !p.asking {
			names = append(names, name)
		}
	}
	return names
}

// settleReboots decides about the pending one-shots; ran says which of them the
// coordinator knows to have run. mu is held.
func (d *Dispatcher) settleReboots(ran map[string]bool) {
	if d.elect && d.view != nil && d.jobSet != "" && d.view.JobSetID() != d.jobSet {
		return // the coordinator does not have the new job set yet, and would record the old one
	}
	d.recordReboots()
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
			d.fireReboot(e, 0, verdictOf(DecidedRun, v))
		case job.ClusterPolicy == election.EveryNode:
			d.retireReboot(e, retire(CodeRemoved, "the job's clusterPolicy changed to EveryNode"))
		case v.Action == election.Abandon:
			d.retireReboot(e, verdictOf(DecidedRetired, v))
		case v.Action != election.Run:
			d.rebootWaits(e, p, verdictOf(DecidedPending, v))
		case paused:
			pause.outcome = DecidedPending
			d.rebootWaits(e, p, pause)
		case d.coordinator == nil: // PreferLeader without a manager
			d.fireReboot(e, 0, verdictOf(DecidedRun, v))
		case job.ClusterPolicy == election.Leader:
			p.asking = true
			claims = append(claims, p)
		default:
			p.asking = true
			d.hold()
			c := d.coordinator
			d.workers.Go(func() { d.markReboot(c, p, verdictOf(DecidedRun, v)) })
		}
	}
	if len(claims) > 0 {
		c := d.coordinator
		d.hold()
		d.workers.Go(func() { d.claimReboots(c, claims) })
	}
}

// rebootWaits notes why a one-shot stays pending, once per reason. mu is held.
func (d *Dispatcher) rebootWaits(e *entry, p *pendingReboot, v verdict) {
	if p.notice == v.reason {
		return
	}
	p.notice = v.reason
	d.record(e.bootFiring(), v)
}

// retireReboot drops a one-shot that will not run here. mu is held.
func (d *Dispatcher) retireReboot(e *entry, v verdict) {
	delete(d.reboots, e.name)
	d.log.Info("@reboot job retired", "job", e.name, "reason", v.reason)
	d.record(e.bootFiring(), v)
	d.recorder.event(Event{Kind: RebootRetired, At: d.now(), Job: e.lastJob, Trigger: TriggerReboot, Decision: e.decided.newest()})
}

// claimReboots asks the cluster for Leader one-shots. A grant is the record that they
// ran, so they run at most once.
func (d *Dispatcher) claimReboots(c Coordinator, asked []*pendingReboot) {
	d.recorder.event(Event{Kind: ClaimsAsked, At: d.now(), Asked: len(asked)})
	verdicts := requestClaims(d.ctx, c, claimsOf(asked), 30*time.Second)
	again := false
	d.mu.Lock()
	for i, p := range asked {
		v := verdicts[i]
		e := d.configured(p.name)
		switch {
		case d.reboots[p.name] != p:
			// Started manually, retired or stopped meanwhile; a grant is void.
		case v.Outcome == election.Pending, e == nil:
			// A grant to a job that is absent for the moment is repeated to the
			// same instance when it is back.
			again = true
			if e != nil {
				d.rebootWaits(e, p, verdict{outcome: DecidedPending, code: CodeUnsettled, reason: v.Reason})
			}
		case v.Outcome == election.Denied:
			d.retireReboot(e, verdict{outcome: DecidedRetired, code: CodeDenied, reason: denied(v).reason, owner: v.Holder})
		case v.RunningOn != "" && e.job.ConcurrencyPolicy != Allow:
			delete(d.reboots, p.name)
			d.record(e.bootFiring(), runningElsewhere(v.RunningOn, e.job))
		default:
			d.fireReboot(e, v.Token, d.grantedHere())
		}
	}
	d.mu.Unlock()
	d.askAgain(again, asked...)
}

// markReboot records a PreferLeader one-shot as run, then runs it.
func (d *Dispatcher) markReboot(c Coordinator, p *pendingReboot, v verdict) {
	d.mu.Lock()
	set := d.jobSet
	d.mu.Unlock()
	ctx, cancel := context.WithTimeout(d.ctx, 10*time.Second)
	err := c.MarkRebootRan(ctx, p.name)
	cancel()
	d.mu.Lock()
	e := d.configured(p.name)
	again := false
	switch {
	case d.reboots[p.name] != p:
	case d.jobSet != set, e == nil: // a reload came in between: record it under the new job set
		again = true
	default:
		if err != nil {
			// PreferLeader accepts a duplicate to avoid a miss.
			d.log.Warn("failed to record the @reboot job in the cluster, running it anyway", "job", p.name, "error", err)
		}
		d.fireReboot(e, 0, v)
	}
	d.mu.Unlock()
	d.askAgain(again, p)
}

// askAgain allows pending one-shots to be claimed again, after a delay if pause is set, and releases
// their goroutine's hold.
func (d *Dispatcher) askAgain(pause bool, asked ...*pendingReboot) {
	if pause {
		d.mu.Lock()
		changed := d.changed
		d.mu.Unlock()
		d.pauseClaims(rebootPause, changed)
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	for _, p := range asked {
		p.asking = false
	}
	d.release()
	d.wakeLoop()
}

// takeReboot makes a manual start of a pending one-shot its boot run, and records that in
// the cluster before the launch. It returns the error of startable.
func (d *Dispatcher) takeReboot(ctx context.Context, name string) error {
	d.mu.Lock()
	err := d.startable(name)
	pending, c := err == nil && d.reboots[name] != nil, d.coordinator
	if pending {
		delete(d.reboots, name)
		d.record(d.entries[name].bootFiring(), verdict{outcome: DecidedRetired, code: CodeManual,
			reason: "a manual start counted as its boot run", owner: d.node()})
	}
	d.mu.Unlock()
	if !pending || c == nil {
		return err
	}
	if err := c.MarkRebootRan(ctx, name); err != nil {
		d.log.Warn("manual start of an @reboot job could not be recorded in the cluster", "job", name, "error", err)
	}
	return nil
}
