package kubernetes

import (
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/types"
)

const (
	// spanRetention is how long this process remembers its claims, far longer than a claim is
	// retried.
	spanRetention = 15 * time.Minute
	// maxSpans bounds what is remembered of one job.
	maxSpans = 8
)

// span is the instants after from, up to and including to.
type span struct {
	from, to instant
	added    time.Duration
}

// raise is one watermark that a write moves up, from the old one.
type raise struct {
	watermark
	from instant
}

// pendingWrite is a write of claims whose response was lost. It may have been applied, or may still
// be.
type pendingWrite struct {
	uid     types.UID
	version string // the resourceVersion that the write replaces
	by      owner
	raises  []raise
	// read is the number of reads started before the failure. Their results may predate the write.
	read uint64
}

// memory tracks the instants that this process owns: those between an old watermark and a new one
// that it wrote. No other process can claim them.
type memory struct {
	spans     map[jobKey][]span
	lost      []pendingWrite
	uncertain map[jobKey][]span // of writes whose outcome cannot be determined
	swept     time.Duration
}

func (m *memory) owns(job jobKey, at instant) bool { return within(m.spans[job], at) }

func (m *memory) isUncertain(job jobKey, at instant) bool { return within(m.uncertain[job], at) }

func within(spans []span, at instant) bool {
	return slices.ContainsFunc(spans, func(s span) bool { return s.from < at && at <= s.to })
}

// add records the claims of a successful write.
func (m *memory) add(raises []raise, now time.Duration) {
	m.spans = addSpans(m.spans, raises, now)
	m.sweep(now)
}

func addSpans(spans map[jobKey][]span, raises []raise, now time.Duration) map[jobKey][]span {
	if spans == nil {
		spans = make(map[jobKey][]span)
	}
	for _, r := range raises {
		s := spans[r.job]
		if n := len(s); n > 0 && s[n-1].to == r.from {
			s[n-1].to, s[n-1].added = r.at, now
			continue
		}
		if s = append(s, span{from: r.from, to: r.at, added: now}); len(s) > maxSpans {
			s = s[1:]
		}
		spans[r.job] = s
	}
	return spans
}

// sweep removes spans older than spanRetention.
func (m *memory) sweep(now time.Duration) {
	if now-m.swept < spanRetention/4 {
		return
	}
	m.swept = now
	for _, all := range []map[jobKey][]span{m.spans, m.uncertain} {
		for job, s := range all {
			s = slices.DeleteFunc(s, func(s span) bool { return now-s.added > spanRetention })
			if all[job] = s; len(s) == 0 {
				delete(all, job)
			}
		}
	}
}

// observation is the state of the Lease that a read or write returned.
type observation struct {
	uid     types.UID // "" if there is no Lease
	version string
	claims  *claims // nil if there is no readable record
	read    uint64  // the number of the read
}

// settle resolves the writes whose responses were lost.
func (m *memory) settle(s observation, now time.Duration) {
	m.lost = slices.DeleteFunc(m.lost, func(u pendingWrite) bool {
		if s.read <= u.read || s.uid == u.uid && s.version == u.version {
			return false // it may still be applied
		}
		switch u.outcome(s) {
		case done:
			m.add(u.raises, now)
		case unknown:
			m.uncertain = addSpans(m.uncertain, u.raises, now)
		}
		return true
	})
}

type outcome int

const (
	unknown outcome = iota
	done
	failed
)

// outcome determines from a later state of the Lease whether the write was applied. Writes are
// atomic, so one conclusive watermark is enough.
func (u *pendingWrite) outcome(s observation) outcome {
	if s.uid != u.uid || s.claims == nil {
		return unknown
	}
	for _, r := range u.raises {
		w, claimed := s.claims.last(r.job)
		switch {
		case w.at < r.at:
			return failed
		case !claimed: // replaced by the floor: inconclusive
		case w.by == u.by:
			return done // no other process writes under this number
		case w.at == r.at:
			return failed // otherwise the other owner could not have claimed it
		}
	}
	return unknown
}
