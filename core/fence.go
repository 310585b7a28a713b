package core

// Fence holds the time up to which a store may have lost writes, and prevents duplicate runs after such a loss. A lost
// write may have granted work that the surviving state shows as waiting, or does not show at all. Work that could have
// been granted at or before the time of the fence therefore never starts. Such work gets the outcome Unknown, which
// users see as a missed firing with the code "fenced".
//
// The store passes the time of the fence to Loop.Change. A fence is set in these cases:
//
//   - The gossip store sets a fence after "cluster recover". It also sets one when so few nodes still hold a state that
//     the other nodes could form a majority, because that majority may have accepted a newer write.
//   - A lease store sets a fence if its states were deleted.
//   - The scheduler sets a fence after the backend has changed, and for local states whose grants were lost because of
//     a full disk or a damaged log.
type Fence struct {
	// UpTo is the latest time at which a lost write could have happened.
	UpTo Time
	// Lifted is the newest fence that can be ignored, because the scheduler rebuilt the state from a complete
	// history during an upgrade.
	Lifted Time
}

// covers reports whether w may have been granted in a write that was lost.
func (f Fence) covers(r *Round, w *Work) bool { return r.earliestGrant(w) <= f.UpTo }

// Newest returns the latest fence time that the state has already processed.
func (f Fence) Newest() Time { return max(f.UpTo, f.Lifted) }

// fenced returns a copy of the state that allows for lost writes up to the given time. It discards the
// evidence that firings never started, because a lost write may have started them.
func (s State) fenced(upTo Time) State {
	s = s.clone()
	s.Fence.UpTo = max(s.Fence.UpTo, upTo)
	s.NeverStarted = nil
	s.Clocks.dropGapBehind(s.Fence.UpTo)
	for i := range s.Outbox {
		o := &s.Outbox[i]
		if o.Holder == 0 && max(o.First, o.RequestedAt) <= upTo {
			o.Result, o.Cause = Unknown, Fenced
		}
	}
	return s
}

// fenceExemption returns by how much the chain lowers the fence of its store. It implements "PreferLeader firings are
// not dropped while an agent runs": a firing that is still within its deadline starts unless the history shows a run.
// A store sets its fence slightly ahead, to allow for the clocks of other nodes.
func (c *Chain) fenceExemption() Time {
	if !c.NeedsNoMajority || c.lane() != Shared {
		return 0
	}
	return c.backlogPolicy().Deadline + ClockTolerance
}

// lostUpTo returns the fence as the store has reported it, or 0.
func (p *planner) lostUpTo() Time {
	if p.state.Fence.UpTo == 0 {
		return 0
	}
	return p.state.Fence.UpTo + p.chain.fenceExemption()
}
