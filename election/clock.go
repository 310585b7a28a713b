package election

import (
	"slices"
	"time"
)

// ClockOffset describes a node whose clock is too far from this node's.
type ClockOffset struct {
	Node  string
	Ahead time.Duration // negative if its clock is behind
	Wrong bool          // that node has given up its jobs
}

// WrongClock reports whether this node has given up its jobs because the other nodes agree on a different
// time. v may be nil.
func (v *View) WrongClock() bool { return v != nil && v.wrongClock }

// ClockOffsets returns the live nodes whose clocks are too far from this node's. v may be nil.
func (v *View) ClockOffsets() (offsets []ClockOffset) {
	if v == nil {
		return nil
	}
	if l := v.state.Lease; l != nil {
		return l.ClockOffsets
	}
	for _, p := range v.state.Peers {
		if p.Status.Fresh() && p.Skew.TooFar() {
			offsets = append(offsets, ClockOffset{Node: p.NodeName, Ahead: p.Skew.Ahead, Wrong: p.Stopping})
		}
	}
	return offsets
}

// candidatesFor returns the candidates that match a Selector. A node with a wrong clock is left out if at least two other
// nodes can run the job.
func (l *Lease) candidatesFor(s Selector) []Candidate {
	matching := slices.DeleteFunc(slices.Clone(l.Candidates), func(c Candidate) bool { return !s.Matches(c.NodeName, c.Tags) })
	if others := slices.DeleteFunc(slices.Clone(matching), func(c Candidate) bool { return c.WrongClock }); len(others) >= 2 {
		return others
	}
	return matching
}
