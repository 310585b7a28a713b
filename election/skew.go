package election

import "time"

// skewRecovered is the offset at which a warning ends. It is below ClockSkew for hysteresis.
const skewRecovered = ClockSkew * 3 / 4

// Skew is the measured offset of a peer's clock. It does not affect the election.
type Skew struct {
	Ahead time.Duration // negative: behind
	Error time.Duration // how far Ahead may be off, at most; not negative
	// Excessive: the clocks are certainly further apart than ClockSkew, or were and have not come
	// clearly closer since. Claims between the two nodes can then be denied although no process holds
	// the firing.
	Excessive bool
}

// Compare combines a new measurement with the previous one, before, which may be nil.
func Compare(before *Skew, ahead, maxError time.Duration) *Skew {
	s := &Skew{Ahead: ahead, Error: max(maxError, 0)}
	apart := ahead.Abs()
	if before != nil && before.Excessive {
		s.Excessive = apart > skewRecovered
	} else {
		s.Excessive = apart-s.Error > ClockSkew
	}
	return s
}
