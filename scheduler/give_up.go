package scheduler

import (
	"cmp"
	"context"
	"slices"

	"github.com/yacron2/yacron2/core"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/outcome"
)

// This file implements "cancel -lost". The user's decision travels as a core.Release, which frees both the job's state
// and the slots of the run.

var errGivenUp = cancelError{Text: "a user gave the run up while its node did not answer", Code: history.Requested}

// GiveUp makes the cluster record the job's abandoned runs as lost, waits until it has, and returns their nodes. If this node has
// runs of the job whose end the container engine does not confirm, GiveUp ends only those runs.
// The error is ErrUnknownJob, ErrStopping or ErrUnconfirmed.
func (d *Dispatcher) GiveUp(ctx context.Context, name string) (nodes []string, err error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if unconfirmed := d.runs.unconfirmedRunsOf(name); len(unconfirmed) > 0 {
		return []string{d.node()}, d.runs.giveUpUnconfirmed(ctx, unconfirmed)
	}
	e := d.plan.configured(name)
	switch {
	case e == nil || e.chain == nil:
		return nil, ErrUnknownJob
	case d.phase != phaseRunning:
		return nil, ErrStopping
	case d.plan.elect && !d.roles.reachable: // This node may be the one that is cut off.
		return nil, ErrUnconfirmed
	}
	abandoned := slices.DeleteFunc(d.claimsOf(e), func(c core.Claim) bool { return !d.isAbandoned(e, c) })
	for _, c := range abandoned {
		node := cmp.Or(d.roles.nodeOf(c.Holder), "unknown")
		nodes = append(nodes, node)
		d.log.Warn("giving up a run on request", "job", name, "firing", timeOf(c.Firing), "node", node)
		d.outcomes.addRelease(core.Release{Run: c.Run, Holder: c.Holder, Result: core.Lost})
	}
	d.loop.ClusterChanged()
	d.wakeLoop()

	ctx, cancel := context.WithTimeout(ctx, durationOf(core.RequestLimit))
	defer cancel()
	isGivenUp := func(c core.Claim) bool { return slices.Contains(abandoned, c) }
	if d.mu.await(ctx, func() bool { return e.chain == nil || !slices.ContainsFunc(d.claimsOf(e), isGivenUp) }) != nil {
		return nil, ErrUnconfirmed
	}
	return nodes, nil
}

// isAbandoned reports whether the holder of a run does not answer, or has recorded nothing about a run that was due long ago.
func (d *Dispatcher) isAbandoned(e *trackedJob, c core.Claim) bool {
	if d.roles.Presence(c.Holder) != core.Alive {
		return true
	}
	isOverdue := c.Firing != 0 && d.now().Sub(timeOf(c.Firing)) > outcome.RecordWait
	isOfClaim := func(r core.Record) bool {
		return r.Firing == c.Firing && r.Request == c.Request && r.Attempt == c.Attempt
	}
	facts := d.roles.factsOf(e)
	return isOverdue && c.Holder != d.me && !slices.ContainsFunc(slices.Concat(facts.Running, facts.Ended), isOfClaim)
}

// claimsOf returns the runs of a job that the shared state shows as granted.
func (d *Dispatcher) claimsOf(e *trackedJob) (claims []core.Claim) {
	key := sharedLane.Key(e.chain.id)
	for _, r := range d.loop.Rounds(key) {
		if w := r.Of(e.id); w != nil && w.Phase == core.Granted {
			run := core.Run{Chain: key, Job: w.Job, Firing: r.Firing, Request: w.Request, Attempt: w.Attempt}
			claims = append(claims, core.Claim{Run: run, Holder: w.Holder})
		}
	}
	return claims
}

// wasGivenUp reports whether a user has given up a holder's run.
func (r *roles) wasGivenUp(run core.Run, holder core.Holder) bool {
	return slices.Contains(r.releases(run.Job), core.Release{Run: run, Holder: holder, Result: core.Lost})
}

// endGivenUpRuns cancels the runs of this node that a user has given up, because other runs may be starting beside them.
func (d *Dispatcher) endGivenUpRuns() {
	for run, active := range d.runs.byRun {
		if active.ctx.Err() == nil && d.roles.wasGivenUp(run, d.me) {
			d.runs.stop(active, errGivenUp)
		}
	}
}
