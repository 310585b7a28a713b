package core

// Fence protects the promise when a store may have lost writes. Such a write may have granted work that the surviving
// state shows as waiting, or does not show at all. So nothing starts that could have been granted up to the fence.
// It gets the outcome Unknown instead, which users see as a missed firing with the code "fenced".
//
// The store passes a fence to Loop.Change. Gossip does so if the nodes that still have a state are too few to meet
// every majority, and after "cluster recover". A lease store does so if its states were deleted. The scheduler adds one
// after a change of the backend.
type Fence struct {
	// UpTo is the last instant at which a lost write can have been made.
	UpTo Time
	// Lifted is the newest fence of a store that does not apply, because the scheduler has rebuilt the state from
	// complete records during an upgrade.
	Lifted Time
}

// covers reports whether some work may have been granted in a write that was lost.
func (f Fence) covers(r *Round, w *Work) bool { return r.earliestGrant(w) <= f.UpTo }

// Newest returns the newest fence of a store that the state has taken into account.
func (f Fence) Newest() Time { return max(f.UpTo, f.Lifted) }

// fenced returns the state after a read that may have missed writes up to an instant. It withdraws all claims that
// something has not started.
func (s State) fenced(upTo Time) State {
	s = s.clone()
	s.Fence.UpTo = max(s.Fence.UpTo, upTo)
	s.NeverStarted = nil
	s.Clocks.dropGapBehind(s.Fence.UpTo)
	for i := range s.Outbox {
		o := &s.Outbox[i]
		if o.Holder == 0 && max(o.First, o.Asked) <= upTo {
			o.Result, o.Cause = Unknown, Fenced
		}
	}
	return s
}
