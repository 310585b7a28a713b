package gossip

import "time"

// Limits on extra exchanges with one peer. Agreement after a change takes a few of them in a
// row; a peer that announces new versions all the time gets one per paceEvery.
const (
	paceGap   = 2 * time.Millisecond // between two
	paceBurst = 20                   // in a row
	paceEvery = 100 * time.Millisecond
	// These values apply with up to pacePeers peers. With more, the intervals grow in
	// proportion, so that the work of a node does not, and one exchange covers more changes.
	pacePeers = 8
)

// pace is a token bucket that limits extra exchanges. It starts full.
type pace struct {
	gap, every time.Duration
	burst      int

	full time.Time // when the bucket is full again
	last time.Time // the newest exchange of any kind
}

// paceFactor returns the factor by which intervals grow with the number of peers; at least 1.
func paceFactor(peers int) float64 { return max(float64(peers)/pacePeers, 1) }

// perExtraPeers returns d for each pacePeers peers after the first ones: 0 in a small cluster.
func perExtraPeers(peers int, d time.Duration) time.Duration {
	return time.Duration((paceFactor(peers) - 1) * float64(d))
}

// pingPeers is the number of peers above which each is pinged, and its clock read, less often, so that
// the cost of an idle node stays the same.
const pingPeers = 24

// pingInterval returns d for up to pingPeers peers, and proportionally more above that.
func pingInterval(peers int, d time.Duration) time.Duration {
	return max(d, d*time.Duration(peers)/pingPeers)
}

func newPace(peers int) pace {
	share := paceFactor(peers)
	return pace{
		gap:   paceGap + perExtraPeers(peers, viewGap),
		every: time.Duration(share * float64(paceEvery)),
		burst: max(int(paceBurst/share), 4),
	}
}

// wait returns how long the next extra exchange has to wait.
func (p *pace) wait(now time.Time) time.Duration {
	token := p.full.Add(-time.Duration(p.burst-1) * p.every)
	return max(token.Sub(now), p.last.Add(p.gap).Sub(now), 0)
}

// ran records an exchange. An extra one consumes a token.
func (p *pace) ran(now time.Time, extra bool) {
	p.last = now
	if extra {
		debt := max(p.full.Sub(now), 0) + p.every
		p.full = now.Add(min(debt, time.Duration(p.burst)*p.every))
	}
}
