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
	for len(firings) > 0 {
		n := min(len(firings), claimBatch)
		batch := firings[:n:n]
		firings = firings[n:]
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
		if len(ask)+len(wait) == 0 {
			break
		}
		batch = wait
		if len(ask) > 0 {
			batch = append(batch, d.askOnce(coordinator, ask, limit)...)
			if len(batch) == 0 {
				break
			}
		}
		if len(ask) > 0 {
			limit = min(pause, limit)
		} else {
			limit = pause
		}
		if d.pauseClaims(limit, changed) {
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

// AwaitClaims waits until no claim is under way, or for ctx. It is called before the coordinator is
// removed: firings granted by then still start here.
func (d *Dispatcher) AwaitClaims(ctx context.Context) {
	_ = d.awaitZero(ctx, &d.claims)
}

// pauseClaims waits before a claim is repeated and reports whether a change ended the wait. Jitter
// separates competing claimants. A short pause also follows a change, because changes come in bursts and
// new votes cause them.
func (d *Dispatcher) pauseClaims(pause time.Duration, changed <-chan struct{}) (cut bool) {
	timer := time.NewTimer(d.jitter(pause))
	defer timer.Stop()
	select {
	case <-timer.C:
	case <-d.ctx.Done():
	case <-changed:
		cut = true
		timer.Reset(d.jitter(claimPauseMin))
		select {
		case <-timer.C:
		case <-d.ctx.Done():
		}
	}
	return cut
}

func earlier(a, b time.Time) time.Time {
	if b.Before(a) {
		return b
	}
	return a
}

// jitter returns a random duration between half of pause and pause.
func (d *Dispatcher) jitter(pause time.Duration) time.Duration {
	return pause/2 + time.Duration(d.cfg.Random()*float64(pause/2))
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
			d.decide(f, verdict{outcome: DecidedSkipped, code: CodeRemoved, reason: "the job was removed or disabled meanwhile"})
			continue
		}
		until := deadline(job, f.at)
		v := job.Decide(d.elect, d.view)
		prefer := job.ClusterPolicy == election.PreferLeader
		if prefer && !f.asked.IsZero() {
			until = earlier(until, now.Add(d.preferTimeout(job, v)-time.Since(f.asked)))
		}
		switch {
		case d.phase > phaseRunning && d.succeeded():
			d.decide(f, verdict{outcome: DecidedSkipped, code: election.CodeStopping,
				reason: "the agent stopped before its claim was settled; another node takes it over"})
			d.cfg.History.Remind(job.Name, f.at)
		case d.phase > phaseRunning && d.leaves(f):
		case d.phase > phaseRunning:
			d.decide(f, verdict{outcome: DecidedMissed, code: election.CodeStopping,
				reason: "the agent stopped before its claim was settled"})
		case prefer && !f.asked.IsZero() && d.cfg.History.Settled(job.Name, f.at):
			d.decide(f, verdict{outcome: DecidedDenied, code: CodeDenied, reason: "another node has run this firing or recorded that it was missed"})
		case prefer && v.Action == election.Run && (f.refused || !now.Before(until) || !d.mustClaim(job)):
			d.fire(f, verdictOf(DecidedRun, v)) // PreferLeader accepts a duplicate to avoid a miss
		case now.After(deadline(job, f.at)):
			d.lose(f, unsettled(f, job))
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

// askOnce asks for the firings once and returns those that are still pending.
func (d *Dispatcher) askOnce(c Coordinator, ask []*firing, limit time.Duration) (pending []*firing) {
	request := make([]election.Firing, len(ask))
	for i, f := range ask {
		request[i] = f.claim()
		if f.asked.IsZero() {
			f.asked = time.Now()
		}
	}
	ctx, cancel := context.WithTimeout(d.ctx, min(limit, claimTimeout))
	defer cancel()
	d.records.event(Event{Kind: ClaimsAsked, At: d.now(), Asked: len(ask)})
	verdicts := c.Claim(ctx, request)

	d.mu.Lock()
	defer d.mu.Unlock()
	for i, f := range ask {
		v := verdictAt(verdicts, i)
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
				d.lose(f, denied(v))
			default:
				d.decide(f, denied(v))
				d.held(f, v)
			}
		default:
			d.pending(f, CodeUnsettled, v.Reason)
			pending = append(pending, f)
		}
	}
	return pending
}

// verdictAt treats a missing verdict as pending.
func verdictAt(verdicts []election.Verdict, i int) election.Verdict {
	if i < len(verdicts) {
		return verdicts[i]
	}
	return election.Verdict{}
}

// granted starts a firing that the cluster granted to this process. mu is held.
func (d *Dispatcher) granted(f *firing, v election.Verdict) {
	if job := f.entry.job; v.RunningOn != "" && job != nil && job.ConcurrencyPolicy != Allow && job.ClusterPolicy == election.Leader {
		d.decide(f, runningElsewhere(v.RunningOn, job))
		return
	}
	// admit checks the deadline again.
	d.enqueue(&launch{entry: f.entry, firing: f, trigger: f.trigger, attempt: 1, token: v.Token, verdict: d.grantedHere()})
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
		reason: fmt.Sprintf("the job still runs on %s, and concurrencyPolicy is %s", node, job.ConcurrencyPolicy)}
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
	d.decide(f, verdict{outcome: DecidedPending, code: code, reason: reason})
}

// unsettled is the verdict on a firing whose claim was not settled in time.
func unsettled(f *firing, job *Job) verdict {
	code, reason := f.code, f.reason
	if code == "" {
		code, reason = CodeUnsettled, "nobody could be asked"
	}
	return verdict{outcome: DecidedMissed, code: code, reason: fmt.Sprintf(
		"not granted within the starting deadline of %s: %s", job.StartingDeadline, reason)}
}

// claim returns what is to be claimed for the firing: see election.Firing.Claim.
func (f *firing) claim() election.Firing {
	if !f.repeat.IsZero() {
		// The votes on the original instant are taken, or forgotten. Some stores round up to a second.
		return election.Firing{Job: f.entry.name, At: f.repeat.Add(-time.Second)}
	}
	return election.Firing{Job: f.entry.name, At: f.at}.Claim(f.number + 1)
}

// request asks the cluster for firings once, in goroutines of their own, and calls answered for each,
// with mu held. mu is held.
func (d *Dispatcher) request(firings []election.Firing, answered func(i int, v election.Verdict)) {
	from := 0
	for batch := range slices.Chunk(firings, claimBatch) {
		c, first := d.coordinator, from
		from += len(batch)
		d.workers.Go(func() {
			ctx, cancel := context.WithTimeout(d.ctx, claimTimeout)
			defer cancel()
			verdicts := c.Claim(ctx, batch)
			d.mu.Lock()
			defer d.mu.Unlock()
			for i := range batch {
				v := verdictAt(verdicts, i)
				answered(first+i, v)
			}
			d.wakeLoop()
		})
	}
}

// needsClaim reports whether one node of the cluster runs the firings of a job. mu is held.
func (d *Dispatcher) needsClaim(job *Job) bool {
	return d.elect && job.ClusterPolicy != election.EveryNode
}

// mustClaim reports whether a firing of the job must be granted by the cluster before it
// starts. A PreferLeader job starts without that where no majority can be asked. mu is held.
func (d *Dispatcher) mustClaim(job *Job) bool {
	return d.needsClaim(job) && (job.ClusterPolicy == election.Leader ||
		d.coordinator != nil && d.view != nil && d.view.Quorate())
}

// mayClaim reports whether a firing of the job is this node's according to a decision. The
// owner of a PreferLeader job claims while its view still converges, and only starts the job
// if the claim is granted. mu is held.
func (d *Dispatcher) mayClaim(job *Job, v election.Decision) bool {
	return v.Action == election.Run ||
		job.ClusterPolicy == election.PreferLeader && v.Code == election.CodeHold && v.Owner == d.node() && d.mustClaim(job)
}
