package core

import (
	"maps"
	"slices"
)

// This file is the second step of lostAfter: the other nodes count a run as running until a majority confirms that its
// node has been silent for long enough. Unlike a PresenceTracker, this count restarts after any doubt.

// confirmEvery is the shortest time between two requests to confirm the same silence.
const confirmEvery Time = 2000

// silence is an unbroken period in which this node has had a majority, and has not heard from a holder.
type silence struct {
	since     Time // an uptime
	confirmed Time // the length that a majority has confirmed
	awaited   Time // the shortest length that a plan is waiting for; 0 if no plan waits
	nextAsk   Time // the earliest uptime for the next request to confirm it
}

// silences tracks the holders of the runs that have a ContactLimit.
type silences struct {
	heard    map[Holder]string
	majority bool
	// byHolder has a nil value for a holder whose silence does not count at present.
	byHolder map[Holder]*silence
}

func (s *silences) counts(h Holder) bool { return s.majority && s.heard[h] == "" }

// Hears tells the Loop which holders show signs of life, and whether this node reaches a majority or the lease store.
// The Loop keeps the map.
func (l *Loop) Hears(heard map[Holder]string, majority bool, now Clock) {
	l.setClock(now)
	l.silences.heard, l.silences.majority = heard, majority
	for h, s := range l.silences.byHolder {
		if wasCounted := s != nil; wasCounted != l.silences.counts(h) {
			delete(l.silences.byHolder, h) // The next plans track the holder again if it still has runs.
			l.ClusterChanged()
		}
	}
}

// heardOf handles a new grant or slot. It is a sign of life, and earlier silence says nothing about the new run.
func (l *Loop) heardOf(h Holder) {
	l.cluster.Heard(h)
	if s := l.silences.byHolder[h]; s != nil {
		awaited := sooner(s.awaited, s.confirmed) // A plan may not have used the confirmation yet.
		*s = silence{since: l.clock.Uptime, awaited: awaited}
	}
}

// confirmedSilence returns the confirmed silence of a run's holder. If that is too short to give the run up, the Loop
// plans again once it is long enough.
func (l *Loop) confirmedSilence(h Holder, limit ContactLimit) Time {
	s := l.silences.byHolder[h]
	if s == nil && l.silences.counts(h) {
		s = &silence{since: l.clock.Uptime}
	}
	put(&l.silences.byHolder, h, s)
	if s == nil {
		return 0
	}
	if s.confirmed < limit.givenUpAfter() {
		s.awaited = sooner(s.awaited, limit.givenUpAfter())
	}
	return s.confirmed
}

// askToConfirmSilences adds the holders that seem to have been silent for long enough to Effects.Confirm. It returns the
// uptime at which it must be called again, or 0.
func (l *Loop) askToConfirmSilences() (next Time) {
	if len(l.silences.byHolder) == 0 {
		return 0
	}
	for _, h := range slices.Sorted(maps.Keys(l.silences.byHolder)) {
		s := l.silences.byHolder[h]
		if s == nil || s.awaited == 0 {
			continue
		}
		if l.clock.Uptime >= s.due() {
			l.out.Confirm = append(l.out.Confirm, h)
			s.nextAsk = l.clock.Uptime + confirmEvery
		}
		next = sooner(next, s.due())
	}
	return next
}

func (s *silence) due() Time { return max(s.since+s.awaited, s.nextAsk) }

// SilenceConfirmed answers Effects.Confirm. It says that no member of some majority has acknowledged a message of the
// holder in the period of the given length that ends at the uptime until.
func (l *Loop) SilenceConfirmed(h Holder, until, length Time) {
	s := l.silences.byHolder[h]
	if s == nil {
		return
	}
	s.since = max(s.since, until-length)
	s.confirmed = max(s.confirmed, until-s.since)
	if hasCome(s.awaited, s.confirmed) {
		s.awaited = 0
		l.ClusterChanged()
	}
}

// GivenUpAt returns the time at which a run of another node counts as lost if the node stays silent. It returns 0 if the
// run has no ContactLimit, or if no silence is being counted.
func (l *Loop) GivenUpAt(run Run, h Holder) Time {
	s, limit := l.silences.byHolder[h], l.contactLimitOf(run)
	if s == nil || !limit.isSet() {
		return 0
	}
	return l.clock.Wall + s.since + limit.givenUpAfter() - l.clock.Uptime
}

func (l *Loop) contactLimitOf(run Run) ContactLimit {
	if t := l.chains[run.Chain]; t != nil {
		return t.chain.jobOfRun(run).contactLimit()
	}
	return ContactLimit{}
}

// presence returns the presence of a run's holder after a confirmed silence. The holder's general Presence is
// irrelevant: even a node that was removed may still be running the job.
func (c ContactLimit) presence(silence Time) Presence {
	if silence >= c.givenUpAfter() {
		return Gone
	}
	return Alive
}
