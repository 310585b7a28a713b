package audit

import (
	"math"
	"time"
)

// span is the Unix seconds from first to last, both included. Firings lie on whole seconds.
type span struct{ first, last int64 }

// The ends of time, with room for arithmetic.
const (
	always  int64 = math.MinInt64 / 2
	forever int64 = math.MaxInt64 / 2
)

// between returns the whole seconds from one instant to another, both included.
func between(from, to time.Time) span { return span{from.Add(-1).Unix() + 1, to.Unix()} }

func (s span) empty() bool { return s.first > s.last }

func (s span) has(at int64) bool { return s.first <= at && at <= s.last }

func (s span) and(other span) span { return span{max(s.first, other.first), min(s.last, other.last)} }

// around returns the parts of s before and after another span. They may be empty.
func (s span) around(other span) (before, after span) {
	return s.and(span{always, other.first - 1}), s.and(span{other.last + 1, forever})
}
