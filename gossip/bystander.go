package gossip

import (
	"time"

	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/internal/notify"
)

// A bystander is a confined worker that is not on the shortlist: it neither owns a job, nor is a candidate for a job, nor has a
// run of a Leader or PreferLeader job. No failover waits for a bystander, and most workers of a large fleet are bystanders, so
// their links send few pings, skip most scheduled exchanges, and always have the longer timeouts. Changes are still
// announced at once, except for repeated changes of the pool.
//
// Each voter decides for its own link, and tells the worker in the brief.
const (
	bystanderPingEvery = 15 * time.Second
	bystanderIdleLimit = 20 * time.Second // as confinedIdleLimit
	// bystanderRecheckAfter replaces recheckAfter, because the pings of a whole fleet can be late at once.
	bystanderRecheckAfter = 250 * time.Millisecond
	// bystanderPollEvery is the least time between two checks for changes whose announcement was lost. The first round
	// after that time makes the check.
	bystanderPollEvery = 4 * time.Minute
	// bystanderRepeatAfter is how long a beat of the store may stay unconfirmed before it is sent again. More frequent
	// repetitions to a whole fleet would delay the confirmations further.
	bystanderRepeatAfter = 10 * time.Second
	// bystanderRequest replaces patientRequest. Pings still detect a failure, and repeating the requests of a whole fleet
	// would only add to the load that has delayed them.
	bystanderRequest = time.Minute
)

// bystanderPace limits how often a voter announces the changes of pools to bystanders. Each announcement costs an exchange
// with every bystander, and on an overloaded fleet that work causes further changes. The pause between two announcements
// therefore doubles for as long as changes have to wait for it.
//
// An outdated pool cannot leave a job without an owner, because a worker that becomes a candidate ceases to be a
// bystander, and is told so at once.
type bystanderPace struct {
	last      time.Time
	doublings int
	hasWaited bool // a change has been postponed since last
}

const maxDoublings = 4

// allow reports whether a change may be announced now, by a voter with a number of peers.
func (p *bystanderPace) allow(now time.Time, peers int) bool {
	if pause := paceInterval(peers, paceEvery) << p.doublings; now.Sub(p.last) < pause {
		p.hasWaited = true
		return false
	}
	next := bystanderPace{last: now}
	if p.hasWaited {
		next.doublings = min(p.doublings+1, maxDoublings)
	}
	*p = next
	return true
}

// setBystander records whether the confined worker at either end of the link is a bystander. A worker that starts to
// matter is checked immediately, because it may have failed since the last ping.
func (l *link) setBystander(s *session, isBystander bool) {
	if wasBystander := l.bystander.Swap(isBystander); wasBystander && !isBystander {
		notify.Send(s.pingNow)
		notify.Send(l.want)
		notify.Send(l.compare)
	}
}

// ofBystander reports whether either end of the session is a bystander.
func (s *session) ofBystander() bool { return s.bystander != nil && s.bystander() }

// maySkipPoll reports whether a periodic check that last ran at the given time can wait.
func (l *link) maySkipPoll(last time.Time) bool {
	return l.bystander.Load() && time.Since(last) < bystanderPollEvery
}

// skipRound completes a scheduled round without an exchange if the link belongs to a bystander, and reports whether it has
// done so. A peer with different jobs needs every round, because the rounds decide when it counts as drifted.
func (l *link) skipRound(exchanged time.Time) bool {
	if !l.maySkipPoll(exchanged) || l.m.table.read(l.row).peer.Status != election.StatusAgreed {
		return false
	}
	l.m.table.setLastSeen(l.row, *l.session.frames.lastRead.Load())
	l.endRound()
	return true
}

// setLastSeen changes a row without an exchange. The view shows the change at the end of the round.
func (t *table) setLastSeen(r *row, at time.Time) {
	t.mu.Lock()
	defer t.mu.Unlock()
	r.peer.LastSeen = at
}
