package slots

import (
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	"github.com/yacron2/yacron2/election"
)

const (
	// pollEvery is how often a node asks the others while it waits, or while no majority has its
	// state. Changes are sent at once; this makes up for lost messages.
	pollEvery = time.Second
	// askTimeout limits one round of messages, and stopTimeout the last one.
	askTimeout  = 4 * time.Second
	stopTimeout = time.Second
)

// ErrNotStarted is returned by Answer before Start, when the node does not know yet what it holds.
var ErrNotStarted = errors.New("the node has not started yet")

// Start begins to grant tickets. With announce, the other nodes get the state of this one even if
// it is empty, which frees what an earlier process of this node held.
func (t *Table) Start(announce bool) {
	ctx, cancel := context.WithCancel(context.Background())
	t.mu.Lock()
	defer t.mu.Unlock()
	t.started, t.cancel = true, cancel
	if announce {
		t.published = 0
		t.wakeLoop()
	}
	t.workers.Go(func() { t.run(ctx) })
}

// Stop frees the slots of this node, unless they are kept, and ends the goroutines, within about a second. It is called
// after Start, when no run is left, and is idempotent.
func (t *Table) Stop() {
	t.cancel()
	t.workers.Wait()
}

func (t *Table) run(ctx context.Context) {
	var poll <-chan time.Time
	for {
		polled := false
		select {
		case <-ctx.Done():
			t.leave()
			return
		case <-t.wake:
		case <-poll:
			poll, polled = nil, true
		}
		granted, again := t.step(ctx, polled)
		if len(granted) > 0 || polled {
			t.cfg.Changed(granted...)
		}
		if again && poll == nil {
			poll = time.After(pollEvery)
		}
	}
}

// leave sends a state without the slots that are not kept.
func (t *Table) leave() {
	t.mu.Lock()
	maps.DeleteFunc(t.held, func(k *Ticket, _ bool) bool { return !k.kept })
	clear(t.queues)
	t.mu.Unlock()
	ctx, cancel := context.WithTimeout(context.Background(), stopTimeout)
	defer cancel()
	t.step(ctx, false)
}

// step takes the slots whose turn it is and sends the state if it has changed, or in any case with
// poll. It returns the jobs that got their slots, and whether tickets still wait or no majority has the state.
func (t *Table) step(ctx context.Context, poll bool) (granted []string, again bool) {
	m := membersOf(t.cfg.Cluster())
	t.mu.Lock()
	t.members = m
	t.dropRemoved()
	var marked []*Ticket
	if m.problem == "" && (poll || !t.failed) {
		marked = t.next()
	}
	for _, k := range marked {
		k.request.Held, t.held[k] = t.own.Revision+1, true
	}
	own := t.ownState()
	send := poll || own.Revision != t.published
	t.mu.Unlock()

	stored := send && t.exchange(ctx, m, own)
	read := stored && len(marked) > 0 && t.exchange(ctx, m, own)

	t.mu.Lock()
	defer t.mu.Unlock()
	if stored {
		t.published = own.Revision
	}
	if len(marked) > 0 {
		t.failed = !read
		confirmed := t.next()
		for _, k := range marked {
			if read && slices.Contains(confirmed, k) {
				granted = append(granted, k.request.Job)
				t.dequeue(k)
				close(k.ready)
			} else {
				k.request.Held = 0
				delete(t.held, k)
			}
		}
		t.wakeLoop() // for the removed marks, and the next batch
	}
	return granted, t.own.Revision != t.published || len(t.queues) > 0
}

// dropRemoved frees the slots of nodes that were removed from the peers. mu is held.
func (t *Table) dropRemoved() {
	for node := range t.others {
		if t.members.removed(node) {
			delete(t.others, node)
			delete(t.heard, node)
			t.changes++
		}
	}
}

// exchange sends a state to all reachable nodes and merges their answers. It returns true as soon
// as a majority has stored the state and answered.
func (t *Table) exchange(ctx context.Context, m members, own NodeState) bool {
	answers := make(chan bool, len(m.reachable))
	for _, node := range m.reachable {
		t.workers.Go(func() {
			ctx, cancel := context.WithTimeout(ctx, askTimeout)
			defer cancel()
			states, err := t.cfg.Ask(ctx, node, own)
			if err == nil {
				t.merge(node, slices.DeleteFunc(slices.Clone(states), func(s NodeState) bool { return s.Node != own.Node && m.removed(s.Node) }))
			}
			answers <- err == nil && slices.ContainsFunc(states, func(s NodeState) bool { return s.Node == own.Node && covers(s, own) })
		})
	}
	stored := 0
	for left := len(m.reachable); left > 0 && stored < m.needed; left-- {
		if <-answers {
			stored++
		}
	}
	return stored >= m.needed
}

// covers reports whether a state is own, or a later one of the same process: other nodes also learn
// of changes from the answers of this one.
func covers(s, own NodeState) bool { return s.Process == own.Process && s.Revision >= own.Revision }

// Answer stores the state of another node and returns all states that this node has. The error is
// ErrNotStarted or that of the Store.
func (t *Table) Answer(from NodeState) ([]NodeState, error) {
	t.merge(from.Node, []NodeState{from})
	if err := t.save(); err != nil {
		return nil, err
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	if !t.started {
		return nil, ErrNotStarted
	}
	return t.states(t.ownState()), nil
}

// merge keeps the newer ones of the states that a node has sent.
func (t *Table) merge(sender string, states []NodeState) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.heard[sender] = time.Now()
	for _, s := range states {
		switch known := t.others[s.Node]; {
		case !s.valid():
		case s.Node == t.cfg.Node():
			if s.Process != t.own.Process && s.Revision >= t.own.Revision && t.members.problem == "" {
				t.own.Revision = s.Revision + 1 // an earlier process wrote it, with a clock that was ahead
			}
		case s.Revision > known.Revision:
			if !slices.EqualFunc(s.held(), known.held(), Request.equal) {
				t.changes++
			}
			t.others[s.Node] = s
			t.wakeLoop()
		}
	}
}

// save writes the states of the other nodes if the slots that they hold have changed.
func (t *Table) save() error {
	t.saving.Lock()
	defer t.saving.Unlock()
	t.mu.Lock()
	changes, states := t.changes, t.states()
	t.mu.Unlock()
	if changes == t.saved || t.cfg.Store == nil {
		return nil
	}
	if err := t.cfg.Store.SetSlotStates(states); err != nil {
		return err
	}
	t.saved = changes
	return nil
}

// members are the other nodes with which the limits are shared.
type members struct {
	names     map[string]bool // as far as they are known
	complete  bool            // every configured peer is among names
	reachable []string
	needed    int    // how many of them make a majority with this node
	problem   string // why this node can take no slot now; "": it can
}

// membersOf reads what Config.Cluster returns.
func membersOf(shared bool, v *election.View) members {
	switch {
	case !shared:
		return members{complete: true}
	case v == nil:
		return members{needed: 1, problem: "the cluster backend is not running"}
	}
	m := members{names: make(map[string]bool), needed: election.Quorum(v.ClaimSize()) - 1}
	for _, p := range v.Peers() {
		if p.NodeName == "" || p.NodeName == v.NodeName() {
			continue
		}
		m.names[p.NodeName] = true
		if p.Status.Fresh() && !slices.Contains(m.reachable, p.NodeName) {
			m.reachable = append(m.reachable, p.NodeName)
		}
	}
	m.complete = 1+len(m.names) >= v.ClaimSize() && !v.Conflict()
	switch {
	case v.Conflict():
		m.problem = v.ConflictText()
	case !v.Quorate():
		m.problem = "no majority of the nodes agrees with this one"
	}
	return m
}

// removed reports whether a node is certainly not a member.
func (m *members) removed(node string) bool { return m.complete && !m.names[node] }
