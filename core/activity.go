package core

// activity sums up what one job has in all rounds.
type activity struct {
	runsHere         bool // granted to this node
	runsElsewhere    bool // on another node that is alive, or outside of this state
	runsOnSilentNode bool
	retryWaits       bool
	catchingUp       bool // see planner.isCatchingUp

	// A pass updates these as it goes from the oldest round to the newest.
	newerWaiting      int  // first attempts that it has not reached
	olderIsQueued     bool // older work is ready, and lacks its slots or its assignment
	olderCatchUpWaits bool
	queueFits         bool // the queue was counted, and is not too long
}

// isRunning reports whether the job counts as running for its concurrency policy. A run on a silent node does not
// count, or a dead node would stop the job for a day.
func (a *activity) isRunning() bool { return a.runsHere || a.runsElsewhere }

// isBusy reports whether the result of an earlier round is still open.
func (a *activity) isBusy() bool { return a.isRunning() || a.retryWaits }

// activityOf returns the activity of a job.
func (p *planner) activityOf(job string) *activity {
	a := &activity{runsElsewhere: p.conflictsOutsideState(job)}
	for i := range p.state.Rounds {
		r := &p.state.Rounds[i]
		w := p.chain.work(r, job)
		if w == nil {
			continue
		}
		a.catchingUp = a.catchingUp || p.isCatchingUp(w)
		switch {
		case w.isHeldBy(p.in.Agent.Holder):
			a.runsHere = true
		case w.Phase == Granted && p.isAlive(w.Holder):
			a.runsElsewhere = true
		case w.Phase == Granted:
			a.runsOnSilentNode = true
		case w.IsWaitingRetry():
			a.retryWaits = true
		case w.IsWaitingFirstAttempt():
			a.newerWaiting++
		}
	}
	return a
}

// conflictsOutsideState reports whether the concurrency policy of a job objects to a run that this state does not show.
func (p *planner) conflictsOutsideState(job string) bool {
	j := p.chain.job(job)
	switch {
	case j == nil || j.Concurrency == Allow:
		return false
	case j.Concurrency == Forbid:
		return p.in.Facts[job].isRunningOutside(p.chain.lane())
	}
	// With Replace, a start cancels such runs on its own node. A scheduled run that is left on another node from a
	// partition does not count: it may run until it is replaced, and would then stop the job for ever.
	return p.chain.lane() == Shared && p.in.Facts[job].hasUnsharedManualRun()
}

func (p *planner) isAlive(h Holder) bool { return p.in.Presence[h] == Alive }

// isRunning reports whether some work is granted to this node, or to another one that is alive.
func (p *planner) isRunning(w *Work) bool {
	return w.Phase == Granted && (w.Holder == p.in.Agent.Holder || p.isAlive(w.Holder))
}

// isGone reports whether another holder will never report the ends of its runs.
func (p *planner) isGone(h Holder) bool { return h != p.in.Agent.Holder && p.in.Presence[h] == Gone }
