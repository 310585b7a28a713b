package gossip

import (
	"context"
	"sync/atomic"
	"time"

	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/internal/notify"
	"github.com/yacron2/yacron2/internal/timing"
)

// A node on a slow link stays connected, but cannot start its jobs, because its grants come too late. Such a node tells
// its peers that it is slow, and they prefer other owners. A node without jobs makes no writes, so the node measures
// round trips to a majority instead. It does so only while it has a reason to doubt its link.

const (
	// A round trip of less than quickRoundTrip is fast enough for a write. The voters ignore a request that takes
	// longer to reach them, so a longer round trip may be too slow. More than lateRoundTrip is too slow for any grant.
	quickRoundTrip = election.ClockSkew
	lateRoundTrip  = 3 * time.Second

	// slowAfter is how long consecutive round trips must be slow before the node counts as slow.
	slowAfter = 6 * time.Second

	// A slow node recovers after its round trips have been quick for a probation. The probation doubles if the node
	// becomes slow again within relapseWithin, so that an unsteady link does not move jobs back and forth.
	firstProbation, longestProbation = 30 * time.Second, 2 * time.Minute
	relapseWithin                    = 15 * time.Minute

	// quickProbeEvery is the pause after a round trip that was quick or has failed.
	quickProbeEvery = time.Second
)

// probe is one measurement of the round trip to a majority of the voters.
type probe struct {
	began, ended time.Time
	answered     bool
	writeFailed  bool // a write of this node has failed since the previous probe
}

func (p probe) took() time.Duration { return p.ended.Sub(p.began) }

func (p probe) isSlow() bool { return p.answered && p.took() >= quickRoundTrip }

// speed decides from consecutive probes whether this node is slow.
type speed struct {
	slow      bool
	probation time.Duration
	recovered time.Time

	slowSince  time.Time // when the current series of slow probes began; zero outside a series
	tooLate    bool      // that series has shown that grants come too late
	quickSince time.Time // when the current series of quick probes began; zero outside a series
}

// observe takes the next probe, and reports whether a further probe is needed.
func (s *speed) observe(p probe) (again bool) {
	if p.isSlow() {
		s.quickSince = time.Time{}
		return s.observeSlow(p)
	}
	s.slowSince = time.Time{}
	if p.answered {
		s.observeQuick(p)
	} else {
		s.quickSince = time.Time{} // The election deals with a node that has no majority.
	}
	return s.slow
}

func (s *speed) observeSlow(p probe) (again bool) {
	if s.slowSince.IsZero() {
		s.slowSince, s.tooLate = p.began, false
		return true // A single stall explains one slow probe, and the writes that have failed meanwhile.
	}
	s.tooLate = s.tooLate || p.writeFailed || p.took() > lateRoundTrip
	if p.ended.Sub(s.slowSince) < slowAfter {
		return true
	}
	if s.tooLate && !s.slow {
		s.becomeSlow(p.ended)
	}
	s.slowSince = time.Time{}
	return s.slow
}

func (s *speed) becomeSlow(now time.Time) {
	s.slow = true
	if isRelapse := now.Sub(s.recovered) < relapseWithin; isRelapse {
		s.probation = min(2*s.probation, longestProbation)
	} else {
		s.probation = firstProbation
	}
}

func (s *speed) observeQuick(p probe) {
	if s.quickSince.IsZero() {
		s.quickSince = p.began
	}
	if s.slow && p.ended.Sub(s.quickSince) >= s.probation {
		s.slow, s.recovered = false, p.ended
	}
}

// speedWatch sets election.State.Slow.
type speedWatch struct {
	m           *Manager
	doubted     chan struct{}
	writeFailed atomic.Bool
}

// doubt makes the watch measure the link.
func (w *speedWatch) doubt() { notify.Send(w.doubted) }

// observeFailedWrite makes the watch find out whether a write has failed because of the link.
func (w *speedWatch) observeFailedWrite() {
	w.writeFailed.Store(true)
	w.doubt()
}

// run measures the link after each doubt, until ctx ends.
func (w *speedWatch) run(ctx context.Context) {
	var s speed
	for again := false; ctx.Err() == nil; {
		if !again {
			select {
			case <-ctx.Done():
				return
			case <-w.doubted:
			}
		}
		p := w.measure(ctx)
		wasSlow := s.slow
		again = s.observe(p)
		if s.slow != wasSlow {
			w.advertise(s.slow, p)
		}
		if !p.isSlow() {
			_ = timing.Sleep(ctx, quickProbeEvery)
		}
	}
}

// measure asks a majority how long this node has been absent, because that question has no effect on the voters.
func (w *speedWatch) measure(ctx context.Context) probe {
	ctx, cancel := context.WithTimeout(ctx, patientRequest)
	defer cancel()
	began := time.Now()
	_, err := w.m.askMajority(ctx, w.m.cfg.Holder)
	return probe{began: began, ended: time.Now(), answered: err == nil, writeFailed: w.writeFailed.Swap(false)}
}

func (w *speedWatch) advertise(slow bool, latest probe) {
	w.m.table.update(func(s *ownState) { s.Slow = slow })
	if slow {
		w.m.log.Warn("the connection to the voters is too slow to start jobs: other nodes take them over if they can",
			"round-trip", latest.took().Round(time.Millisecond))
	} else {
		w.m.log.Info("the connection to the voters is quick again")
	}
}

// observeExchange doubts this node's link after a slow exchange with a voter. The node then knows that it is slow
// before it is given the jobs of a different slow node. Bystanders do not measure, because the probes of a whole
// fleet would keep overloaded voters slow.
func (l *link) observeExchange(took time.Duration) {
	b := l.known.brief
	needsNoSpeed := b != nil && (len(b.Keys) == 0 || b.Bystander)
	if took > lateRoundTrip && !l.m.isWorker(l.name) && !needsNoSpeed {
		l.m.speed.doubt()
	}
}
