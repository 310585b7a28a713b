package health

import (
	"time"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/internal/wallclock"
)

// ClockTrouble describes how the clock of a node differs from the clocks of other nodes. It returns
// nil if the clocks agree, or if the other nodes have already found that their own clocks are wrong.
func ClockTrouble(view *election.View) *Problem {
	var differences []string
	for _, other := range view.ClockOffsets() {
		// With gossip, MemberTroubles reports the clocks of other nodes.
		if view.WrongClock() || view.Lease() != nil && !other.Wrong {
			differences = append(differences, offsetText(-other.Ahead)+" "+other.Node)
		}
	}
	if len(differences) == 0 {
		return nil
	}
	cause := "The clock of " + view.NodeName() + " is " + list(differences[:min(len(differences), 3)])
	if view.WrongClock() {
		cause += ", so the node leaves the cluster's jobs to the other nodes"
	}
	return new(Trouble(CodeClock, view.NodeName(), cause+". Synchronize the clocks with NTP."))
}

func offsetText(ahead time.Duration) string {
	if ahead < 0 {
		return durationText(ahead.Abs()) + " behind"
	}
	return durationText(ahead) + " ahead of"
}

// heldUntil returns Progress.HeldUntil if the clock keeps the job from starting for more than a moment, and otherwise zero.
func (e *evaluator) heldUntil() time.Time {
	until := e.Firings.Progress.HeldUntil
	if len(e.Definition.After) > 0 || !wallclock.InFuture(until, e.now) {
		return time.Time{}
	}
	if next := e.nextFiring(e.now); next.IsZero() || next.After(until) {
		return time.Time{}
	}
	return until
}

// heldByClock finds a job that does not start, because the firings up to the clock's current time
// have already been decided.
func (s subject) heldByClock() (found []condition) {
	add := func(node string, until time.Time) {
		if until.IsZero() || s.Pause != nil {
			return
		}
		detail := "no firing starts until " + instantText(api.At(until)) + ", because the job's state is newer than the clock:" +
			" the clock is behind, or it was ahead and has been set back"
		f := stopped(CodeClock, node, failureText(node, detail), "Check the clock and NTP. To run the job now", "")
		f.advise(s.start(node))
		found = append(found, f)
	}
	add("", s.Shared.HeldUntil)
	for _, p := range s.Places {
		add(p.Name, p.HeldUntil)
	}
	return found
}

// clockCause returns an addition to the detail of a condition if a wrong clock keeps the job's hosts from running it.
func (s subject) clockCause() string {
	if len(s.SteppedAside) == 0 {
		return ""
	}
	return "; the clock of " + list(s.SteppedAside) + " is wrong, so synchronize it with NTP"
}
