package core

import (
	"maps"
	"slices"
)

// A node that loses the majority during a write may leave a grant or a ticket in the store without learning of it. If
// some other node still hears that node, it never counts as absent, and its job would count as running for as long as
// the fault lasts. The node therefore gives up such claims in the history, which spreads through any voter, and the
// other nodes remove them from the states. recorded_end.go does the same with the record of a run.

// Release says that a holder's claims to a run are given up. A claim is a grant or a ticket. The
// JSON field names are part of the stored format.
type Release struct {
	Run
	Holder Holder
	// Result is set if the run is over, but has left no record that proves its end. The Release then covers all claims.
	// It is Lost if a user has given up the run, or if the holder has restarted and its journal lacks the run.
	Result Result `json:",omitempty"`
	Unmet  bool   `json:",omitempty"` // See Entry.Unmet.
	// If Result is not set, the holder has not used, and will never use, its grants up to Token and
	// its tickets up to Due. It may still claim the run again, with higher values.
	Token uint64 `json:",omitempty"`
	Due   Time   `json:",omitempty"`
}

// releaseAfter is how long a node tries to store whether it has used a claim, before it releases
// the claim. It exceeds grantLimit, so a write that is still in progress can no longer start a
// released grant.
const releaseAfter = grantLimit + 2000

// releaseOf combines the releases of a run by a holder.
func (f JobFacts) releaseOf(run Run, h Holder) (all Release) {
	for _, r := range f.Releases {
		if r.Run == run && r.Holder == h {
			all.Result, all.Token, all.Due = max(all.Result, r.Result), max(all.Token, r.Token), max(all.Due, r.Due)
			all.Unmet = all.Unmet || r.Unmet
		}
	}
	return all
}

// voids reports whether the ticket no longer counts. The ticket of a running process has no Due.
func (r Release) voids(t Ticket) bool { return r.Result != 0 || t.Due != 0 && t.Due <= r.Due }

// acceptRelease implements "a firing is missed if its node has lost the majority before it could use the grant". The
// work is not granted again, so that the history cannot cause a second start.
func (p *planner) acceptRelease(r *Round, w *Work) {
	switch release := p.in.Facts[w.Job].releaseOf(p.chain.run(r, w), w.Holder); {
	case release.Result == Lost:
		p.endRunOfGoneHolder(r, w)
	case release.Result != 0:
		w.Finish(release.Result, p.in.Now)
		if release.Unmet {
			p.markUnmet(r, w)
		}
	case release.Token == 0 || w.Token > release.Token:
	case w.Kind == Manual: // The caller was told that the start is not confirmed.
		w.returnGrant()
		w.end(Cancelled, Resolved)
	case w.isRetry():
		w.returnGrant()
		w.end(Cancelled, Released)
	default:
		w.returnGrant()
		w.end(Missed, Released)
	}
}

// proposedGrant is the newest grant of a run that this node has tried to write.
type proposedGrant struct {
	token uint64
	at    Time // at is the uptime of the write.
}

// mayBeReleased reports whether the grant may be given up with a Release. It returns false for the
// first attempt of an @reboot job, which has no firing that could be recorded as missed.
func (s Start) mayBeReleased() bool { return s.Firing != 0 || s.Kind == Manual || s.Attempt > 1 }

// releaseGrants releases a chain's grants if this node has been unable to store that they are
// unused or have ended.
func (l *Loop) releaseGrants(t *trackedChain) {
	if t.backoff == 0 || LaneOf(t.key) != Shared {
		return
	}
	for _, run := range slices.SortedFunc(maps.Keys(t.proposedGrants), compareRuns) {
		if g := t.proposedGrants[run]; l.clock.Uptime-g.at >= releaseAfter {
			l.out.Release = append(l.out.Release, Release{Run: run, Holder: l.agent.Holder, Token: g.token})
			delete(t.proposedGrants, run)
		}
	}
	l.releaseInheritedGrants(t)
	for _, run := range t.endedRuns() {
		e := t.journal[run]
		hasRecord := e.Result == Succeeded || e.Result == Failed || e.Result == Lost
		if !hasRecord && !e.released && l.clock.Wall-e.EndedAt >= releaseAfter {
			l.out.Release = append(l.out.Release, Release{Run: run, Holder: l.agent.Holder, Result: e.Result, Unmet: e.Unmet})
			e.released = true
		}
	}
}

// releaseInheritedGrants gives up the grants of an earlier agent process that are not in the journal. reportOwnRuns normally
// records such runs as lost in the state. A release is needed only if this node has been unable to write the state for a while.
func (l *Loop) releaseInheritedGrants(t *trackedChain) {
	s, err := t.decode(t.value)
	if err != nil || l.clock.Uptime-t.failingSince < releaseAfter {
		return
	}
	for r, w := range s.Rounds.all() {
		run := t.chain.run(r, w)
		if !w.isHeldBy(l.agent.Holder) || t.journal[run] != nil || t.unusedGrants[run] {
			continue
		}
		if l.cluster.Facts(Shared, w.Job).releaseOf(run, w.Holder).Result == 0 {
			l.out.Release = append(l.out.Release, Release{Run: run, Holder: w.Holder, Result: Lost})
		}
	}
}

// rememberTickets notes the waiting tickets of this node that the newest plan of the shared limits contains.
func (l *Loop) rememberTickets() {
	for _, t := range l.slots.next {
		if t.Holder == l.agent.Holder && t.Due != 0 {
			put(&l.slots.proposed, t.Run, max(t.Due, l.slots.proposed[t.Run]))
		}
	}
}

// releaseTickets releases the tickets of runs that have no process, if this node keeps failing to
// write the shared limits.
func (l *Loop) releaseTickets() {
	s := &l.slots
	if s.backoff == 0 || s.updating || l.clock.Uptime-s.failingSince < releaseAfter {
		return
	}
	for _, run := range slices.SortedFunc(maps.Keys(s.proposed), compareRuns) {
		if s.running[run] == nil {
			l.out.Release = append(l.out.Release, Release{Run: run, Holder: l.agent.Holder, Due: s.proposed[run]})
			delete(s.held, run)
		}
	}
	s.proposed = nil
}

// renewReleased raises Ticket.Due of this node's waiting tickets above Release.Due, so that the
// other nodes do not discard the tickets.
func (l *Loop) renewReleased(tickets []Ticket) []Ticket {
	for i, t := range tickets {
		if t.Due != 0 {
			tickets[i].Due = max(t.Due, l.factsOf(t).releaseOf(t.Run, t.Holder).Due+1)
		}
	}
	return tickets
}

func (l *Loop) factsOf(t Ticket) JobFacts { return l.cluster.Facts(LaneOf(t.Chain), t.Job) }
