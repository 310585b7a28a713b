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
	certain  bool // false: this process tried to claim them, and the result cannot be determined
}

// raise is one watermark that a write moves up, from the old one.
type raise struct {
	watermark
	from instant
}

func watermarks(raises []raise) (ws []watermark) {
	for _, r := range raises {
		ws = append(ws, r.watermark)
	}
	return ws
}

// pendingWrite is a write of claims whose response was lost. It may have been applied, or may still
// be.
type pendingWrite struct {
	uid     types.UID
	version string // the resourceVersion that the write replaces
	raises  []raise
	// read is the number of reads started before the failure. Their results may predate the write.
	read uint64
}

// memory tracks the instants that this process owns: those between an old watermark and a new one
// that it wrote. No other process can claim them.
type memory struct {
	spans map[jobKey][]span
	lost  []pendingWrite
	swept time.Duration
}

func (m *memory) owns(job jobKey, at instant) bool { return m.has(job, at, true) }

func (m *memory) isUncertain(job jobKey, at instant) bool { return m.has(job, at, false) }

func (m *memory) has(job jobKey, at instant, certain bool) bool {
	return slices.ContainsFunc(m.spans[job], func(s span) bool { return s.certain == certain && s.from < at && at <= s.to })
}

// add records a raise that was written, or may have been.
func (m *memory) add(r raise, certain bool, now time.Duration) {
	if m.spans == nil {
		m.spans = make(map[jobKey][]span)
	}
	s := m.spans[r.job]
	if n := len(s); n > 0 && s[n-1].to == r.from && s[n-1].certain == certain {
		s[n-1].to, s[n-1].added = r.at, now
	} else {
		m.spans[r.job] = append(s[max(0, n+1-maxSpans):], span{from: r.from, to: r.at, added: now, certain: certain})
	}
	m.sweep(now)
}

// sweep removes spans older than spanRetention.
func (m *memory) sweep(now time.Duration) {
	if now-m.swept < spanRetention/4 {
		return
	}
	m.swept = now
	for job, s := range m.spans {
		s = slices.DeleteFunc(s, func(s span) bool { return now-s.added > spanRetention })
		if m.spans[job] = s; len(s) == 0 {
			delete(m.spans, job)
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

// settle resolves the writes whose responses were lost. Each watermark is evidence only for its own job,
// because another write of this process may have raised it instead.
func (m *memory) settle(s observation, now time.Duration) {
	m.lost = slices.DeleteFunc(m.lost, func(u pendingWrite) bool {
		if s.read <= u.read || s.uid == u.uid && s.version == u.version {
			return false // it may still be applied
		}
		for _, r := range u.raises {
			if s.uid != u.uid || s.claims == nil {
				m.add(r, false, now)
				continue
			}
			switch w, claimed := s.claims.last(r.job); {
			case w.at < r.at: // it was not written
			case claimed && w.by == r.by: // no other process writes under this number
				m.add(r, true, now)
			case claimed && w.at == r.at: // it was not written, or the other owner could not have claimed it
			default: // replaced by a later claim or by the floor
				m.add(r, false, now)
			}
		}
		return true
	})
}
