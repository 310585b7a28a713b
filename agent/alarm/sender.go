package alarm

import (
	"cmp"
	"slices"
	"time"

	"github.com/yacron2/yacron2/internal/lists"
	"github.com/yacron2/yacron2/internal/timing"
)

// candidate is a running node that has onProblem.
type candidate struct {
	Member
	since time.Time // see Watcher.SendsProblemsSince
}

// rank orders the candidates by how complete their information is. Voters with a majority come first, with rank 0.
func (c candidate) rank() int {
	switch {
	case c.Stopping: // The node has withdrawn because its clock is wrong, so the other nodes do not rely on it.
		return 3
	case c.Worker:
		return 2
	case !c.Majority:
		return 1
	}
	return 0
}

// compareCandidates puts the oldest process of the best rank first. A node that has just started, or that keeps
// restarting, thus never takes over from one that has the records.
func compareCandidates(a, b candidate) int {
	return cmp.Or(cmp.Compare(a.rank(), b.rank()), a.since.Compare(b.since), cmp.Compare(a.Name, b.Name))
}

// sender implements [Watcher.ProblemSender].
func (w *problemWatcher) sender() string {
	if senders := w.senders(); len(senders) > 0 {
		return senders[0]
	}
	return ""
}

// senders returns the reachable nodes that have onProblem, in the order in which they try to deliver a message.
func (w *problemWatcher) senders() []string {
	role := w.cfg.Role()
	var candidates []candidate
	if since := w.offeredSince(); !since.IsZero() {
		self := Member{Name: w.cfg.Node(), Majority: role.Majority, Worker: role.Worker, Stopping: role.view.WrongClock()}
		candidates = append(candidates, candidate{self, since})
	}
	others := w.cfg.ProblemSenders()
	for _, m := range role.Members {
		since, hasOffered := others[m.Name]
		isEligible := hasOffered && !m.Stopping && !m.Confined
		if isEligible && w.answers(m) {
			candidates = append(candidates, candidate{m, since})
		}
	}
	slices.SortFunc(candidates, compareCandidates)
	return lists.Map(candidates, func(c candidate) string { return c.Name })
}

// offeredSince implements [Watcher.SendsProblemsSince].
func (w *problemWatcher) offeredSince() time.Time {
	if since := w.sendsSince.Load(); since != nil {
		return *since
	}
	return time.Time{}
}

// offerToSend tells the other nodes whether this one can send onProblem, if that has changed.
func (w *problemWatcher) offerToSend(can bool) {
	var changed bool
	if can {
		changed = w.sendsSince.CompareAndSwap(nil, new(time.Now().UTC()))
	} else {
		changed = w.sendsSince.Swap(nil) != nil
	}
	if changed {
		w.cfg.SenderChanged()
	}
}

// yieldSending renews this node's offer, which moves it behind all other senders of its rank.
func (w *problemWatcher) yieldSending(now time.Time) {
	latest := now.UTC()
	for _, since := range w.cfg.ProblemSenders() {
		latest = timing.Later(latest, since.Add(time.Millisecond)) // the clocks may differ
	}
	if old := w.sendsSince.Load(); old != nil && w.sendsSince.CompareAndSwap(old, &latest) {
		w.cfg.SenderChanged()
	}
}

// answers reports whether another node is known to run.
func (w *problemWatcher) answers(m Member) bool { return !m.Unreachable && w.cfg.Reaches(m.Name) }
