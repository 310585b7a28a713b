package lease

import (
	"cmp"
	"slices"
	"time"

	"github.com/yacron2/yacron2/core"
	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/internal/notify"
)

// Not all backends expose the store's clock, so each node writes its time into its heartbeat and compares its own
// clock with the times of the other nodes. A node whose clock is wrong would start Leader firings early or not at
// all, so it leaves the lease to the other nodes. Idle nodes normally do not write heartbeats. A node that needs
// their current time sets beat.AsksTime, and they answer by writing a heartbeat.

const (
	// maxClockOffset is how far apart two clocks may be and still agree.
	maxClockOffset = 30 * time.Second
	// clockProbation is how long a node waits for answers after it has started or its clock was set. During this time
	// the node judges its clock by older heartbeats, because a wrong clock must not start any firings.
	clockProbation = 3 * time.Second
	// clockBeatPause is the pause between the heartbeats that a node writes only because clocks differ.
	clockBeatPause = 5 * time.Minute
	// minClockStep is the smallest change of the wall clock that the other nodes are told about.
	minClockStep = 5 * time.Second
)

// clockCheck is what this node knows about its own clock. The Manager's mu guards it.
type clockCheck struct {
	origin time.Time     // the wall time at which the monotonic clock showed zero; it moves when the clock is set
	setAt  time.Duration // when origin last moved
	ledAt  time.Duration // when the lease last had a holder

	asks  bool // see beat.AsksTime
	wrong bool // live nodes have confirmed that the clock is wrong

	// Since the last heartbeat, the wall clock was set, or another node has asked for the time.
	wasSet, wasAsked bool
}

// observeTimeRequest updates wasAsked when another node's heartbeat changes from before to b. A node that has just
// concluded that its clock is wrong does not need further answers.
func (c *clockCheck) observeTimeRequest(before, b beat) {
	isNewRequest := !before.AsksTime || before.Instance != b.Instance
	// Two nodes that both ask must not answer each other forever.
	answersAgain := !b.WrongClock && !c.asks
	switch {
	case b.AsksTime && (isNewRequest || answersAgain):
		c.wasAsked = true
	case b.WrongClock && !before.WrongClock:
		c.wasAsked = false
	}
}

// clockOrigin returns the present value for clockCheck.origin.
func (m *Manager) clockOrigin() time.Time { return m.cfg.Now().Round(0).Add(-m.clock()) }

// clockWasSet reports whether the wall clock was set since the last call of compareClocks. mu is held.
func (m *Manager) clockWasSet() bool {
	return m.clockOrigin().Sub(m.presence.clock.origin).Abs() >= minClockStep
}

// compareClocks fills in the fields of l that are about clocks. mu is held.
func (m *Manager) compareClocks(l *election.Lease, heard map[core.Holder]string, now time.Duration) {
	c := &m.presence.clock
	if m.clockWasSet() {
		c.setAt = now
		c.wasSet = true
		notify.Send(m.heartbeat.outdated)
	}
	c.origin = m.clockOrigin()
	if l.Holder != "" && !m.observation.free(now) {
		c.ledAt = now
	}

	peers := m.readPeerClocks(heard, now)
	l.ClockOffsets = peers.liveDiffering

	wrong := isOutlier(peers.candidateOffsets)
	if wrong && !c.wrong {
		m.log.Warn("this node's clock differs from those of the other nodes, so it leaves the cluster's jobs to them")
	} else if c.wrong && !wrong {
		m.log.Info("this node's clock no longer keeps it from running the cluster's jobs")
	}
	c.wrong = wrong

	recentlySet := now-c.setAt < clockProbation
	mayBeWrong := peers.differing >= 2
	confirmedRight := slices.ContainsFunc(peers.candidateOffsets, agrees)
	onProbation := recentlySet && mayBeWrong && !confirmedRight
	l.WrongClock = wrong || onProbation

	unsupported := mayBeWrong && peers.agreeing == 0
	outnumbered := len(peers.liveDiffering) > peers.agreeing
	c.asks = l.WrongClock || unsupported || outnumbered
}

// peerClocks describes the clocks of the other running nodes, relative to this node's clock.
type peerClocks struct {
	liveDiffering    []election.ClockOffset // the live nodes whose clocks differ, sorted by name
	candidateOffsets []time.Duration        // the offsets of the live nodes that have the same jobs, and so could take over

	// The counts use the last known time of each node, even if the node is silent.
	agreeing  int // nodes whose clocks agree
	differing int // nodes with the same jobs whose clocks differ
}

// readPeerClocks compares the times in the other nodes' heartbeats with this node's clock. mu is held.
func (m *Manager) readPeerClocks(heard map[core.Holder]string, now time.Duration) peerClocks {
	p := &m.presence
	var peers peerClocks
	for node, b := range p.beats {
		if node == m.cfg.Identity.NodeName || b.Phase != running || b.Time == 0 {
			continue
		}
		offset := time.UnixMilli(b.Time).Add(-b.at).Sub(p.clock.origin)
		hasSameJobs := m.jobs.Matches(b.jobSet())
		if agrees(offset) {
			peers.agreeing++
		} else if hasSameJobs {
			peers.differing++
		}

		if !p.hasCurrentTime(&b, heard, now) {
			continue
		}
		if !agrees(offset) {
			peers.liveDiffering = append(peers.liveDiffering, election.ClockOffset{Node: node, Ahead: offset.Round(time.Second), Wrong: b.WrongClock})
		}
		if hasSameJobs {
			peers.candidateOffsets = append(peers.candidateOffsets, offset)
		}
	}
	slices.SortFunc(peers.liveDiffering, func(a, b election.ClockOffset) int { return cmp.Compare(a.Node, b.Node) })
	return peers
}

// hasCurrentTime reports whether a heartbeat shows the time of a node that counts as alive. Idle nodes are silent, so
// a confirmed clock difference stays valid without further heartbeats. However, if no other node takes the lease, the
// old heartbeats stop counting, and this node becomes a candidate again.
func (p *presence) hasCurrentTime(b *seenBeat, heard map[core.Holder]string, now time.Duration) bool {
	if !b.seenOnArrival {
		return false
	}
	if heard[b.Holder] != "" {
		return true
	}
	age := now - b.at
	mayBeIdle := !b.Regular && age < 2*clockBeatPause
	if !mayBeIdle {
		return false
	}
	isAnswer := p.clock.asks && age < 2*p.window
	othersLead := p.clock.wrong && now-p.clock.ledAt < 2*p.window
	return isAnswer || othersLead || b.AsksTime
}

func agrees(offset time.Duration) bool { return offset.Abs() <= maxClockOffset }

// isOutlier reports whether the clocks of at least two nodes agree with each other but not with this node's clock.
// These nodes must also outnumber the nodes on this node's side, or else both halves of an evenly divided cluster
// would give up the lease.
func isOutlier(offsets []time.Duration) bool {
	differing := slices.DeleteFunc(slices.Clone(offsets), agrees)
	slices.Sort(differing)
	agreeing := 1 + len(offsets) - len(differing)
	for i := agreeing; i < len(differing); i++ {
		if differing[i] <= differing[i-agreeing]+maxClockOffset {
			return true
		}
	}
	return false
}

// timeIsDue reports whether the next heartbeat for the clock comparison is due. A node repeats its request for the
// time until it knows whether its clock is wrong.
func (p *presence) timeIsDue(sinceLastBeat time.Duration) bool {
	isUnsettled := p.clock.asks && !p.clock.wrong
	mustAskAgain := isUnsettled && sinceLastBeat >= 2*p.window
	return p.clock.wasAsked || sinceLastBeat >= clockBeatPause || mustAskAgain
}

// mustPublishTime reports whether this node has to write heartbeats so that clocks can be compared. All writes compete
// for the store, so only enough nodes answer to outnumber the asking nodes. They are chosen in order of name.
func (p *presence) mustPublishTime(me string) bool {
	asking, answering := 0, 0
	for node, b := range p.beats {
		switch {
		case b.Phase != running || !p.hasCurrentTime(&b, p.heard, p.updatedAt):
		case b.AsksTime:
			asking++
		case node < me && b.Time != 0:
			answering++
		}
	}
	needsMoreAnswers := asking > 0 && answering <= asking
	return p.clock.asks || needsMoreAnswers
}
