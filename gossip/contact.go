package gossip

import (
	"cmp"
	"context"
	"encoding/binary"
	"maps"
	"math"
	"sync"
	"time"

	"github.com/yacron2/yacron2/core"
	"github.com/yacron2/yacron2/core/register"
)

// This file exchanges the messages for lostAfter; package core explains their purpose. A contact stream carries one
// question and one answer, each a 64-bit number. The question is a holder, and the answer is the number of nanoseconds
// since the voter last acknowledged that holder. The messages bypass the store, which refuses nodes with a wrong clock,
// and the requests, which can queue behind large transfers.

const (
	// ownContact is the question with which a node asks for an acknowledgement.
	ownContact core.Holder = 0
	// contactsKept is how long a voter remembers an acknowledgement. It is far longer than the largest lostAfter.
	contactsKept = 7 * 24 * time.Hour
)

// contacts records when this node has last acknowledged each holder.
type contacts struct {
	mu    sync.Mutex
	since time.Time // An earlier process may have acknowledged any holder until then.
	last  map[core.Holder]time.Time
}

// answer handles a question from the holder sender.
func (c *contacts) answer(sender, question core.Holder) time.Duration {
	c.mu.Lock()
	defer c.mu.Unlock()
	if question != ownContact {
		return time.Since(cmp.Or(c.last[question], c.since))
	}
	if _, known := c.last[sender]; !known {
		maps.DeleteFunc(c.last, func(_ core.Holder, at time.Time) bool { return time.Since(at) > contactsKept })
	}
	c.last[sender] = time.Now()
	return 0
}

// MakeContact implements scheduler.Coordinator.
func (m *Manager) MakeContact(ctx context.Context) (age time.Duration, err error) {
	_, err = m.askMajority(ctx, ownContact)
	return 0, err
}

// Absence implements scheduler.Coordinator.
func (m *Manager) Absence(ctx context.Context, holder core.Holder) (time.Duration, error) {
	began := time.Now()
	absence, err := m.askMajority(ctx, holder)
	return max(absence-time.Since(began), 0), err // The voters have measured up to their answers.
}

// askMajority sends a question to the members of the store, and returns the lowest answer of the first majority.
func (m *Manager) askMajority(ctx context.Context, question core.Holder) (lowest time.Duration, err error) {
	if m.replica == nil || !m.enter() {
		return 0, errNotRunning
	}
	defer m.leave()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(m.ctx, cancel)()

	type answer struct {
		voter string
		value time.Duration
		err   error
	}
	voters := m.replica.voters(ctx)
	answers := make(chan answer, len(voters.Nodes))
	for _, voter := range voters.Nodes {
		m.wg.Go(func() { // A stream can block on a dead link, so only Stop waits for this goroutine.
			value, err := m.askVoter(ctx, voter, voters.routes[voter].instance, question)
			answers <- answer{voter, value, err}
		})
	}

	lowest = math.MaxInt64
	answered := make(map[string]bool)
	for range voters.Nodes {
		select {
		case <-ctx.Done():
			return 0, ctx.Err()
		case a := <-answers:
			if a.err == nil {
				answered[a.voter] = true
				lowest = min(lowest, a.value)
			}
		}
		if voters.Majority(func(voter string) bool { return answered[voter] }) {
			return lowest, nil
		}
	}
	return 0, errNoMajority
}

// electorate is a snapshot of the members of the store, and of the routes to them.
type electorate struct {
	register.Members
	routes map[string]route
}

// voters returns the current electorate, or an empty one if ctx ends first.
func (r *Replica) voters(ctx context.Context) electorate {
	found := make(chan electorate, 1)
	r.do(ctx, func() { found <- electorate{r.node.Members(), r.routes} }) // Both are replaced, and never modified.
	select {
	case e := <-found:
		return e
	case <-ctx.Done():
		return electorate{}
	}
}

func (m *Manager) askVoter(ctx context.Context, voter, instance string, question core.Holder) (answer time.Duration, err error) {
	if voter == m.cfg.NodeName {
		return m.contacts.answer(m.cfg.Holder, question), nil
	}
	s := m.registry.route(instance)
	if s == nil {
		return 0, errNotArrived
	}
	stream, err := s.begin(kindContact)
	if err != nil {
		return 0, err
	}
	defer stream.Close()
	defer interruptAfter(ctx, stream)()
	if err := binary.Write(stream, binary.BigEndian, question); err != nil {
		return 0, err
	}
	err = binary.Read(stream, binary.BigEndian, &answer)
	return answer, err
}

// serveContact answers the question on a contact stream. The sender's holder comes from this node's own view, so a peer
// cannot make contact for a different node.
func (m *Manager) serveContact(stream *muxStream) {
	defer stream.Close()
	_ = stream.SetDeadline(time.Now().Add(m.cfg.stallTimeout))
	var question core.Holder
	if binary.Read(stream, binary.BigEndian, &question) != nil || !m.registry.authentic(stream.session) {
		return
	}
	for _, l := range m.registry.linksTo(stream.session.instance) {
		if peer := m.table.read(l.row).peer; peer.Status.Fresh() && peer.InstanceID == stream.session.instance {
			_ = binary.Write(stream, binary.BigEndian, m.contacts.answer(core.Holder(peer.Holder), question)) // The sender asks again.
			return
		}
	}
}
