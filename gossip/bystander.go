package gossip

import (
	"time"

	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/internal/notify"
)

// A bystander is a confined worker that is not on the shortlist: it neither owns a job, nor is a candidate for a job, nor has a
// run of a Leader or PreferLeader job. No failover waits for a bystander, and most workers of a large fleet are bystanders, so
// their links send few pings, skip most scheduled exchanges, and always have the longer timeouts. Changes are still
// announced at once.
//
// Each voter decides for its own link, and tells the worker in the brief.
const (
	bystanderPingEvery = 15 * time.Second
	bystanderIdleLimit = 20 * time.Second // as confinedIdleLimit
	// bystanderPollEvery is the least time between two checks for changes whose announcement was lost. The first round
	// after that time makes the check.
	bystanderPollEvery = 4 * time.Minute
	// bystanderRepeatAfter is how long a beat of the store may stay unconfirmed before it is sent again. More frequent
	// repetitions to a whole fleet would delay the confirmations further.
	bystanderRepeatAfter = 10 * time.Second
)

// setBystander records whether the confined worker at either end of the link is a bystander. A worker that starts to
// matter is checked immediately, because it may have failed since the last ping.
func (l *link) setBystander(s *session, isBystander bool) {
	if wasBystander := l.bystander.Swap(isBystander); wasBystander && !isBystander {
		notify.Send(s.pingNow)
		notify.Send(l.want)
		notify.Send(l.compare)
	}
}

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
