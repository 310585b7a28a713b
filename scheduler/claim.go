package scheduler

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/yacron2/yacron2/election"
)

const (
	// claimBatch bounds how many firings are asked for in one request.
	claimBatch = 10000

	// A claim that is pending is repeated after a pause that grows between these,
	// or at once when the coordinator has a new view.
	claimPauseMin = 100 * time.Millisecond
	claimPauseMax = 2 * time.Second

	// preferWait is how long a PreferLeader job waits for a majority before it starts anyway.
	preferWait = time.Second

	// claimTimeout limits one request. Repeating it is safe and uses the current coordinator.
	claimTimeout = 5 * time.Second
)

// claim claims firings in the background, so that a slow peer delays nothing else.
func (d *Dispatcher) claim(firings []*firing) {
	for batch := range slices.Chunk(firings, claimBatch) {
		d.claims++
		for _, f := range batch {
			d.inFlight[f.key()]++
		}
		d.spawnBusy(func() {
			d.settleClaims(batch)
			for _, f := range batch {
				d.inFlight.remove(f.key())
			}
			d.claims--
		})
	}
}

// settleClaims asks until every firing of the batch is granted, denied or missed. It unlocks mu meanwhile.
func (d *Dispatcher) settleClaims(batch []*firing) {
	for pause := claimPauseMin; ; {
		changed, delay := d.changed, pause
		ask, wait, limit := d.claimable(batch)
		if len(ask) > 0 {
			d.emit(Event{Kind: ClaimsAsked, At: d.now(), Asked: len(ask)})
			for i, v := range d.request(d.ctx, claimsOf(ask), min(limit, claimTimeout)) {
				if !d.claimAnswered(ask[i], v) {
					wait = append(wait, ask[i])
				}
			}
			delay = min(pause, limit)
		}
		if batch = wait; len(batch) == 0 {
			return
		}
		pause = min(2*pause, claimPauseMax)
		if d.pauseClaims(delay, changed) {
			pause = claimPauseMin
		}
	}
}

// claimable ends the expired firings of a batch and splits the others into those to claim now and those
// that wait. limit is the time that the most urgent one has left.
func (d *Dispatcher) claimable(batch []*firing) (ask, wait []*firing, limit time.Duration) {
	now := d.now()
	for _, f := range batch {
		job := f.entry.job
		if job == nil || !job.Enabled {
			d.record(f, jobRemoved)
			continue
		}
		until := deadline(job, f.at)
		v := d.ownership(job)
		prefer := job.ClusterPolicy == election.PreferLeader
		if prefer && !f.asked.IsZero() {
			until = earlier(until, now.Add(d.preferTimeout(job, v)-time.Since(f.asked)))
		}
		switch {
		case d.phase > phaseRunning && d.hasSuccessor():
			d.record(f, skip(election.CodeStopping, "the agent stopped before its claim was settled; another node takes it over"))
			d.cfg.History.Remind(job.Name, f.at)
		case d.phase > phaseRunning && d.leaveOwed(f):
		case d.phase > phaseRunning:
			d.record(f, miss(election.CodeStopping, "the agent stopped before its claim was settled"))
		case prefer && !f.asked.IsZero() && d.cfg.History.Settled(job.Name, f.at):
			d.record(f, Decided{Outcome: DecidedDenied, Code: CodeDenied, Reason: "another node has run this firing or recorded that it was missed"})
		case prefer && v.Action == election.Run && (f.refused || !now.Before(until) || !d.mustClaim(job)):
			d.fire(f, 0, decidedBy(DecidedRun, v)) // PreferLeader accepts a duplicate to avoid a miss
		case now.After(deadline(job, f.at)):
			d.recordMiss(f, unsettled(f, job))
		case f.refused, d.coordinator == nil, v.Action != election.Run && v.Code == election.CodeConflict:
			// Keep asking even if ownership has moved: only this node can use votes whose responses were
			// lost, and if another node holds the firing, the denial says so. A conflict suspends Leader
			// jobs.
			d.pending(f, v.Code, v.Reason)
			wait = append(wait, f)
		default:
			ask, f.asked = append(ask, f), cmp.Or(f.asked, time.Now())
			if left := max(until.Sub(now), claimPauseMin); limit == 0 || left < limit {
				limit = left
			}
		}
	}
	return ask, wait, limit
}

// preferTimeout returns how long a firing of a PreferLeader job waits for a grant before it starts without
// one.
func (d *Dispatcher) preferTimeout(job *Job, v election.Decision) time.Duration {
	window := max(job.StartingDeadline, onTime)
	if v.Code == election.CodeNoHolder && d.view.Lease().Fresh {
		return window - window/4 // the store answers, so a node will soon hold the lease
	}
	return min(preferWait, window/2)
}

// claimAnswered acts on the cluster's verdict, and reports whether the claim is over.
func (d *Dispatcher) claimAnswered(f *firing, v election.Verdict) (over bool) {
	job := f.entry.job
	prefer := job != nil && job.ClusterPolicy == election.PreferLeader
	switch {
	case v.Outcome == election.Pending:
		d.pending(f, CodeUnsettled, v.Reason)
		return false
	case v.Outcome == election.Granted && v.RunningOn != "" && job != nil && job.ConcurrencyPolicy != Allow && job.ClusterPolicy == election.Leader:
		d.record(f, runningElsewhere(v.RunningOn, job))
	case v.Outcome == election.Granted:
		d.fire(f, v.Token, d.grantedHere()) // admit checks the deadline again
	case prefer && v.Unclaimable && d.unchanged(f):
		// A Leader job is not claimed again: the proof that no process holds the firing depends on one
		// cluster size, which a host name that resolves to the wrong node can change for a while.
		f.number++
		d.pending(f, v.Code, v.Reason)
		return false
	case prefer && v.Holder == "":
		f.refused = true // no other node is known to have it, so it starts anyway
		return false
	case v.Holder == "":
		f.refused = true
		d.recordMiss(f, denied(v))
	default:
		d.record(f, denied(v))
		d.watchHolder(f, v)
	}
	return true
}

// grantedHere is the decision on a granted firing.
func (d *Dispatcher) grantedHere() Decided {
	return Decided{Outcome: DecidedRun, Code: CodeGranted, Owner: d.node(),
		Reason: "the cluster granted this firing to this node"}
}

// runningElsewhere is the decision on a granted firing of a job that a peer still runs.
// Replace ends instances of its own node only, so it waits like Forbid.
func runningElsewhere(node string, job *Job) Decided {
	return Decided{Outcome: DecidedSkipped, Code: CodeRunningElsewhere, Owner: node,
		Reason: fmt.Sprintf("the job is still running on %s, and concurrencyPolicy is %s", node, job.ConcurrencyPolicy)}
}

// denied returns the decision for a firing that the cluster did not grant. If no holder is known (votes
// were split, or voters lacked the state to vote), the firing is missed.
func denied(v election.Verdict) Decided {
	if v.Holder == "" {
		return miss(cmp.Or(v.Code, CodeDenied), cmp.Or(v.Reason, "the cluster did not grant this firing to this node"))
	}
	return Decided{Outcome: DecidedDenied, Code: CodeDenied, Reason: cmp.Or(v.Reason, "this firing is held by "+v.Holder), Owner: v.Holder}
}

// pending notes why a firing is not settled yet.
func (d *Dispatcher) pending(f *firing, code, reason string) {
	reason = cmp.Or(reason, "no majority answered")
	if f.code == code && f.reason == reason {
		return
	}
	f.code, f.reason = code, reason
	d.record(f, Decided{Outcome: DecidedPending, Code: code, Reason: reason})
}

// unsettled is the decision on a firing whose claim was not settled in time.
func unsettled(f *firing, job *Job) Decided {
	return miss(cmp.Or(f.code, CodeUnsettled), fmt.Sprintf(
		"not granted within the starting deadline of %s: %s", job.StartingDeadline, cmp.Or(f.reason, "no node was reachable")))
}

// pauseClaims waits before a claim is repeated and reports whether a change ended the wait. Jitter
// separates competing claimants. A short pause also follows a change, because changes come in bursts and
// new votes cause them. It unlocks mu meanwhile.
func (d *Dispatcher) pauseClaims(pause time.Duration, changed <-chan struct{}) (interrupted bool) {
	d.mu.Unlock()
	select {
	case <-time.After(d.jitter(pause)):
	case <-d.ctx.Done():
	case <-changed:
		interrupted = true
	}
	d.mu.Lock()
	if interrupted {
		d.pauseClaims(claimPauseMin, nil)
	}
	return interrupted
}

// jitter returns a random duration between half of pause and pause.
func (d *Dispatcher) jitter(pause time.Duration) time.Duration {
	return pause/2 + time.Duration(d.cfg.Random()*float64(pause/2))
}

// claimAsync claims each item once, in the background, and calls answered for it.
func claimAsync[T interface{ claim() election.Firing }](d *Dispatcher, items []T, answered func(T, election.Verdict)) {
	for batch := range slices.Chunk(items, claimBatch) {
		keys := claimsOf(batch)
		d.spawn(func() {
			for i, v := range d.request(d.ctx, keys, claimTimeout) {
				answered(batch[i], v)
			}
			d.wakeLoop()
		})
	}
}

func claimsOf[T interface{ claim() election.Firing }](items []T) []election.Firing {
	request := make([]election.Firing, len(items))
	for i, item := range items {
		request[i] = item.claim()
	}
	return request
}

// request claims keys once and returns a verdict for each. Without a coordinator they are pending. It
// unlocks mu meanwhile.
func (d *Dispatcher) request(ctx context.Context, keys []election.Firing, timeout time.Duration) []election.Verdict {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	verdicts := make([]election.Verdict, len(keys))
	if c := d.coordinator; c != nil {
		d.unlocked(func() { copy(verdicts, c.Claim(ctx, keys)) })
	}
	for i, v := range verdicts {
		if v.Outcome == election.Granted && v.RunningOn == "" {
			verdicts[i].RunningOn = d.heldBy(keys[i].Job)
		}
	}
	return verdicts
}
