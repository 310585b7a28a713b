package core

// Fallback is one chain's use of the lane Alone on one node. It implements "PreferLeader jobs need no majority".
//
// While a node that should run such a chain can't use the shared store, it plans the chain in a second state, in memory.
// That state begins where the node's copy of the shared one ends. When the store is back, the shared state finds all
// firings since then undecided, and dropDecidedElsewhere leaves out those that were decided alone. This node knows them
// from its Fallback. Other nodes know them from Record.AloneSince, and repeat them if those records have not arrived.
//
// The zero value is that of a chain that has never used the lane.
type Fallback struct {
	used, active bool
	// The lane has decided the firings after from. Once it is no longer active, it has done so up to until.
	from, until Time
	endedAt     Time
}

// Used reports whether the chain needs a state in the lane. Rounds go on there after the store is back.
func (f Fallback) Used() bool { return f.used }

// Active reports whether the chain gets its firings in the lane.
func (f Fallback) Active() bool { return f.active }

// Open prepares the lane for a request. Unlike Begin, it is also for Leader jobs, because it moves no firing.
func (f *Fallback) Open() { f.used = true }

// Begin moves the new firings of a shared chain to the lane, and those that are still within their deadline. The caller
// then passes the result of Chain to the Loop, as after End.
func (f *Fallback) Begin(l *Loop, shared *Chain, now Time) {
	s := l.State(shared.Key)
	decided := s.Progress.Decided
	for _, r := range s.Rounds {
		w := r.Of(shared.name())
		if w == nil || r.Firing == 0 || w.isRetry() {
			continue
		}
		// The copy may show a grant to this node that was never stored. If it has started, its record prevents a repeat.
		if w.Phase == Waiting || w.isHeldBy(l.agent.Holder) {
			decided = min(decided, r.Firing-1)
		}
	}
	from := max(decided, shared.Loaded, f.until, now-shared.Jobs[0].Deadline)
	*f = Fallback{used: true, active: true, from: from}
}

// End returns the new firings of the chain with a name to the shared lane.
func (f *Fallback) End(l *Loop, name string, now Time) {
	f.from = f.since(l, name)
	f.until = max(f.from, l.State(Alone.Key(name)).Progress.Decided)
	f.active, f.endedAt = false, now
}

// since returns the instant after which the lane has decided all firings. A new state there may have begun later than it
// was asked to, after the newest run in the history.
func (f Fallback) since(l *Loop, name string) Time {
	if !f.active {
		return f.from
	}
	return max(f.from, l.State(Alone.Key(name)).Progress.Since)
}

// AloneSince returns the Record.AloneSince of a start in the lane. Only a scheduled first job stands for earlier
// firings, and not for those that a wrong clock has passed over.
func (f Fallback) AloneSince(l *Loop, s Start) Time {
	if s.Firing == 0 {
		return l.clock.Wall - 1
	}
	j := l.chains[s.Chain].chain.job(s.Job)
	if s.Request != 0 || j == nil || j.isStep() {
		return s.Firing - 1
	}
	return min(max(f.since(l, Name(s.Chain)), l.agent.ClockJump.Last), s.Firing-1)
}

// decided returns the firings that the shared state has to leave out.
func (f Fallback) decided() Span { return Span{f.from + 1, f.until} }

// limitFence implements "PreferLeader firings are not dropped while an agent runs" for a store that comes back with a
// fence, as when a cluster shrinks to its survivor. Without the store, this node would have run the firings after those
// that it has decided alone. So the fence does not apply to them.
func (f Fallback) limitFence(fence Time) Time {
	switch {
	case f.active:
		return min(fence, f.from)
	case f.endedAt != 0 && fence <= f.endedAt+ClockTolerance:
		return min(fence, f.until)
	}
	return fence
}

// ClockWasSetBack keeps the shared state from leaving out a time that now lies in the future.
func (f *Fallback) ClockWasSetBack(now Time) {
	if f.until > now+ClockTolerance {
		f.from, f.until = min(f.from, now), now
	}
}

// Chain returns the counterpart of a shared chain in the lane.
func (f Fallback) Chain(shared *Chain) *Chain {
	c := &Chain{Key: Alone.Key(shared.name()), Jobs: shared.Jobs, MaxWaiting: shared.MaxWaiting}
	if f.active {
		c.Timetable, c.Previous = shared.Timetable, shared.Previous
		c.Loaded = max(shared.Loaded, f.from)
	} else {
		c.Timetable, c.Previous = Never, shared.Timetable
		c.Loaded = max(shared.Loaded, f.until)
	}
	return c
}

// startedInOtherLane reports whether the firing of a stored grant has started meanwhile. A Fallback begins when a write
// takes too long, and that write may still succeed. So both lanes can grant the same firing.
func (l *Loop) startedInOtherLane(t *trackedChain, s Start) bool {
	lane, j := t.chain.lane(), t.chain.job(s.Job)
	isFiring := s.Request == 0 && s.Attempt == 1 && j != nil && !j.isStep()
	if !isFiring || lane == Local {
		return false
	}
	twin := s.Run
	twin.Chain = Alone.Key(t.chain.name())
	if lane == Alone {
		twin.Chain = Shared.Key(t.chain.name())
	}
	if other := l.chains[twin.Chain]; other != nil && other.journal[twin] != nil {
		return true
	}
	for r := range l.cluster.Facts(lane, s.Job).all {
		if r.Firing == s.Firing && (lane == Alone || r.AloneSince != 0) {
			return true
		}
	}
	return false
}
