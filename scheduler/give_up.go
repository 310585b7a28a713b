package scheduler

import (
	"cmp"
	"context"
	"slices"

	"github.com/yacron2/yacron2/core"
	"github.com/yacron2/yacron2/scheduler/history"
)

// This file implements "cancel -lost". The user's decision travels as a core.Release, which frees both the job's state
// and the slots of the run.

var errGivenUp = cancelError{Text: "a user gave the run up while its node did not answer", Code: history.Requested}

// GiveUp makes the cluster record the job's runs on silent nodes as lost, waits until it has, and returns those nodes.
// The error is ErrUnknownJob, ErrStopping or ErrUnconfirmed.
func (d *Dispatcher) GiveUp(ctx context.Context, name string) (nodes []string, err error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	e := d.plan.configured(name)
	switch {
	case e == nil || e.chain == nil:
		return nil, ErrUnknownJob
	case d.phase != phaseRunning:
		return nil, ErrStopping
	case d.plan.elect && !d.roles.reachable: // This node may be the one that is cut off.
		return nil, ErrUnconfirmed
	}
	silent := slices.DeleteFunc(d.claimsOf(e), func(c core.Claim) bool { return d.roles.Presence(c.Holder) == core.Alive })
	for _, c := range silent {
		node := cmp.Or(d.roles.nodeOf(c.Holder), "unknown")
		nodes = append(nodes, node)
		d.log.Warn("giving up a run on request", "job", name, "firing", timeOf(c.Firing), "node", node)
		d.outcomes.addRelease(core.Release{Run: c.Run, Holder: c.Holder, Result: core.Lost})
	}
	d.loop.ClusterChanged()
	d.wakeLoop()

	ctx, cancel := context.WithTimeout(ctx, durationOf(core.RequestLimit))
	defer cancel()
	isGivenUp := func(c core.Claim) bool { return slices.Contains(silent, c) }
	if d.mu.await(ctx, func() bool { return e.chain == nil || !slices.ContainsFunc(d.claimsOf(e), isGivenUp) }) != nil {
		return nil, ErrUnconfirmed
	}
	return nodes, nil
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
