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

// claim claims firings in the background, so that a slow peer delays nothing else. mu is held.
func (d *Dispatcher) claim(firings []*firing) {
	for batch := range slices.Chunk(firings, claimBatch) {
		d.claims++
		d.hold()
		for _, f := range batch {
			d.inFlight[f.key()]++
		}
		d.workers.Go(func() { d.settleClaims(batch) })
	}
}

// settleClaims asks until every firing of the batch is granted, denied or missed.
func (d *Dispatcher) settleClaims(batch []*firing) {
	all, pause := batch, claimPauseMin
	for {
		ask, wait, coordinator, limit, changed := d.claimable(batch)
		delay := pause
		if batch = wait; len(ask) > 0 {
			batch = append(batch, d.claimOnce(coordinator, ask, limit)...)
			delay = min(pause, limit)
		}
		if len(batch) == 0 {
			break
		}
		if d.pauseClaims(delay, changed) {
			pause = claimPauseMin
		} else {
			pause = min(2*pause, claimPauseMax)
		}
	}
	d.mu.Lock()
	for _, f := range all {
		d.inFlight.remove(f.key())
	}
	d.claims--
	d.release()
	d.mu.Unlock()
}

// claimable ends the expired firings of a batch and splits the others into those to claim now and those
// that wait. It also returns the coordinator and timeout to use.
func (d *Dispatcher) claimable(batch []*firing) (ask, wait []*firing, c Coordinator, limit time.Duration, changed <-chan struct{}) {
	d.mu.Lock()
	defer d.mu.Unlock()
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
			d.record(f, verdict{outcome: DecidedDenied, code: CodeDenied, reason: "another node has run this firing or recorded that it was missed"})
		case prefer && v.Action == election.Run && (f.refused || !now.Before(until) || !d.mustClaim(job)):
			d.fire(f, 0, verdictOf(DecidedRun, v)) // PreferLeader accepts a duplicate to avoid a miss
		case now.After(deadline(job, f.at)):
			d.recordMiss(f, unsettled(f, job))
		case f.refused, d.coordinator == nil, v.Action != election.Run && v.Code == election.CodeConflict:
			// Keep asking even if ownership has moved: only this node can use votes whose responses were
			// lost, and if another node holds the firing, the denial says so. A conflict suspends Leader
			// jobs.
			d.pending(f, v.Code, v.Reason)
			wait = append(wait, f)
		default:
			ask = append(ask, f)
			if left := max(until.Sub(now), claimPauseMin); limit == 0 || left < limit {
				limit = left
			}
		}
	}
	return ask, wait, d.coordinator, max(limit, time.Millisecond), d.changed
}

// preferTimeout returns how long a firing of a PreferLeader job waits for a grant before it starts without
// one. mu is held.
func (d *Dispatcher) preferTimeout(job *Job, v election.Decision) time.Duration {
	window := max(job.StartingDeadline, onTime)
	if v.Code == election.CodeNoHolder && d.view.Lease().Fresh {
		return window - window/4 // the store answers, so a node will soon hold the lease
	}
	return min(preferWait, window/2)
}

// claimOnce asks for the firings once and returns those that are still pending.
func (d *Dispatcher) claimOnce(c Coordinator, ask []*firing, limit time.Duration) (pending []*firing) {
	for _, f := range ask {
		if f.asked.IsZero() {
			f.asked = time.Now()
		}
	}
	d.recorder.event(Event{Kind: ClaimsAsked, At: d.now(), Asked: len(ask)})
	verdicts := requestClaims(d.ctx, c, claimsOf(ask), min(limit, claimTimeout))

	d.mu.Lock()
	defer d.mu.Unlock()
	for i, f := range ask {
		v := verdicts[i]
		switch v.Outcome {
		case election.Granted:
			d.granted(f, v)
		case election.Denied:
			job := f.entry.job
			switch {
			case v.Unclaimable && d.unchanged(f) && job.ClusterPolicy == election.PreferLeader:
				// A Leader job is not claimed again: the proof that no process holds the firing depends
				// on one cluster size, which a host name that resolves to the wrong node can change for
				// a while.
				f.number++
				d.pending(f, v.Code, v.Reason)
				pending = append(pending, f)
			case v.Holder == "" && job != nil && job.ClusterPolicy == election.PreferLeader:
				f.refused = true // no other node is known to have it, so it starts anyway
				pending = append(pending, f)
			case v.Holder == "":
				f.refused = true
				d.recordMiss(f, denied(v))
			default:
				d.record(f, denied(v))
				d.watchHolder(f, v)
			}
		default:
			d.pending(f, CodeUnsettled, v.Reason)
			pending = append(pending, f)
		}
	}
	return pending
}

// granted starts a firing that the cluster granted to this process. mu is held.
func (d *Dispatcher) granted(f *firing, v election.Verdict) {
	if job := f.entry.job; v.RunningOn != "" && job != nil && job.ConcurrencyPolicy != Allow && job.ClusterPolicy == election.Leader {
		d.record(f, runningElsewhere(v.RunningOn, job))
		return
	}
	// admit checks the deadline again.
	d.fire(f, v.Token, d.grantedHere())
}

// grantedHere is the verdict on a granted firing.
func (d *Dispatcher) grantedHere() verdict {
	return verdict{outcome: DecidedRun, code: CodeGranted, owner: d.node(),
		reason: "the cluster granted this firing to this node"}
}

// runningElsewhere is the verdict on a granted firing of a job that a peer still runs.
// Replace ends instances of its own node only, so it waits like Forbid.
func runningElsewhere(node string, job *Job) verdict {
	return verdict{outcome: DecidedSkipped, code: CodeRunningElsewhere, owner: node,
		reason: fmt.Sprintf("the job is still running on %s, and concurrencyPolicy is %s", node, job.ConcurrencyPolicy)}
}

// denied returns the verdict for a firing that the cluster did not grant. If no holder is known (votes
// were split, or voters lacked the state to vote), the firing is missed.
func denied(v election.Verdict) verdict {
	d := verdict{outcome: DecidedDenied, code: CodeDenied, reason: v.Reason, owner: v.Holder}
	if v.Holder == "" {
		d.outcome, d.code = DecidedMissed, cmp.Or(v.Code, CodeDenied)
	}
	switch {
	case d.reason != "":
	case v.Holder != "":
		d.reason = "this firing is held by " + v.Holder
	default:
		d.reason = "the cluster did not grant this firing to this node"
	}
	return d
}

// pending notes why a firing is not settled yet. mu is held.
func (d *Dispatcher) pending(f *firing, code, reason string) {
	reason = cmp.Or(reason, "no majority answered")
	if f.code == code && f.reason == reason {
		return
	}
	f.code, f.reason = code, reason
	d.record(f, verdict{outcome: DecidedPending, code: code, reason: reason})
}

// unsettled is the verdict on a firing whose claim was not settled in time.
func unsettled(f *firing, job *Job) verdict {
	code, reason := f.code, f.reason
	if code == "" {
		code, reason = CodeUnsettled, "no node was reachable"
	}
	return miss(code, fmt.Sprintf(
		"not granted within the starting deadline of %s: %s", job.StartingDeadline, reason))
}

// pauseClaims waits before a claim is repeated and reports whether a change ended the wait. Jitter
// separates competing claimants. A short pause also follows a change, because changes come in bursts and
// new votes cause them.
func (d *Dispatcher) pauseClaims(pause time.Duration, changed <-chan struct{}) (interrupted bool) {
	select {
	case <-time.After(d.jitter(pause)):
	case <-d.ctx.Done():
	case <-changed:
		d.pauseClaims(claimPauseMin, nil)
		return true
	}
	return false
}

// jitter returns a random duration between half of pause and pause.
func (d *Dispatcher) jitter(pause time.Duration) time.Duration {
	return pause/2 + time.Duration(d.cfg.Random()*float64(pause/2))
}

// claimAsync claims each item once, in the background, and calls answered for it with mu held. mu is held.
func claimAsync[T interface{ claim() election.Firing }](d *Dispatcher, items []T, answered func(T, election.Verdict)) {
	for batch := range slices.Chunk(items, claimBatch) {
		c, request := d.coordinator, claimsOf(batch)
		d.workers.Go(func() {
			verdicts := requestClaims(d.ctx, c, request, claimTimeout)
			d.mu.Lock()
			defer d.mu.Unlock()
			for i, item := range batch {
				answered(item, verdicts[i])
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

// requestClaims returns one verdict for each firing. A missing verdict counts as pending.
func requestClaims(ctx context.Context, c Coordinator, request []election.Firing, timeout time.Duration) []election.Verdict {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	verdicts := make([]election.Verdict, len(request))
	copy(verdicts, c.Claim(ctx, request))
	return verdicts
}
