package roster

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"sync"
	"time"

	"golang.org/x/time/rate"

	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/internal/lists"
	"github.com/yacron2/yacron2/internal/retry"
)

// The timing of exchanges. Voters that agree in gossip, and workers that are connected by gossip, exchange rosters only
// after a change.
const (
	exchangeEvery = 5 * time.Second
	roundWait     = 500 * time.Millisecond // how long a round waits; slower exchanges continue in the background
)

// result is the outcome of the latest exchange that this node started with a member.
type result struct {
	err      error
	roster   *Roster // nil after an error, and before the first exchange
	jobSet   election.JobSet
	ahead    time.Duration // see message
	asWorker bool          // see message

	reachesMajority bool   // see message
	version         string // the program version in the member's latest request or answer

	synced bool // an exchange has succeeded since the last change on this node, and the member was not behind
	next   time.Time
	pause  time.Duration // after a failure
	busy   bool

	hint     string        // on a confined worker: the voter's hint before the exchange
	requests *rate.Limiter // limits a confined worker; nil before its first request

	duplicate   string // message.Duplicate of the newest request that had one
	duplicateAt time.Time
}

// isBehind reports whether the member has answered with an older roster than the given one.
func (r *result) isBehind(own *Roster) bool { return r.roster != nil && r.roster.compare(own) < 0 }

// contacts keeps the results by key. The zero value is empty.
type contacts struct {
	mu             sync.Mutex
	results        map[Key]result
	changes        uint64   // counts the calls of reset
	removalNotices []Member // removed members that have not been notified yet
}

// reset makes exchanges with all members due.
func (c *contacts) reset(removed ...Member) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for key, r := range c.results {
		r.synced = false
		r.next = time.Time{}
		r.pause = 0
		c.results[key] = r
	}
	c.changes++
	c.removalNotices = append(c.removalNotices, removed...)
}

// keepOnly drops the results for the keys that a roster lacks.
func (c *contacts) keepOnly(r *Roster) {
	c.mu.Lock()
	defer c.mu.Unlock()
	maps.DeleteFunc(c.results, func(key Key, _ result) bool { return r.byKey(key) == nil })
}

// update calls change with the result for a key while mu is held, and returns the changed result.
func (c *contacts) update(key Key, change func(*result)) result {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.results == nil {
		c.results = make(map[Key]result)
	}
	r := c.results[key]
	change(&r)
	c.results[key] = r
	return r
}

func (c *contacts) get(key Key) result {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.results[key]
}

// round begins the exchanges that are due, and returns the time until the next one.
func (n *Node) round(ctx context.Context) (pause time.Duration) {
	s := n.state.Load()
	cluster := n.cfg.Cluster()
	if !s.IsMember() {
		return 0
	}
	var tasks []func()
	pause = exchangeEvery
	for _, m := range s.Roster.Members {
		if m.Confined || n.leavesToVoters(s, m, cluster.Connected) {
			continue
		}
		watched := m.Vote && s.own().Vote && slices.Contains(cluster.Agreed, m.Name)
		if m.Worker || s.own().Worker {
			watched = slices.Contains(cluster.Connected, m.Name)
		}
		n.contacts.update(m.Key, func(r *result) {
			if s.Confined {
				r.followHint(cluster.Hints[m.Name])
			}
			switch wait := time.Until(r.next); {
			case m.Key == s.self && s.duplicateAddress == "": // a duplicate also contacts the other process with its key
			case r.busy, r.synced && watched:
			case wait > 0:
				pause = min(pause, wait)
			default:
				r.busy = true
				tasks = append(tasks, func() {
					n.exchange(ctx, m)
					n.contacts.update(m.Key, func(r *result) { r.busy = false })
					n.Changed()
				})
			}
		})
	}
	n.contacts.mu.Lock()
	for _, m := range n.contacts.removalNotices {
		tasks = append(tasks, func() { n.notifyRemoved(ctx, m) })
	}
	n.contacts.removalNotices = nil
	n.contacts.mu.Unlock()

	finished := make(chan struct{}, len(tasks))
	late := time.After(roundWait)
	for _, task := range tasks {
		n.done.Go(func() {
			task()
			finished <- struct{}{}
		})
	}
	for range tasks {
		select {
		case <-finished:
		case <-late:
			return pause
		}
	}
	return pause
}

// notifyRemoved tells a node that it was removed. If that fails, the node learns of its removal when it next asks a
// member.
func (n *Node) notifyRemoved(ctx context.Context, m Member) {
	_, _ = n.cfg.Dial.call(ctx, n.state.Load().cert, m.contact(), &message{Removed: true}, n.cfg.Now)
}

// exchange sends the roster to a member and applies the answer. It reports whether the member answered.
func (n *Node) exchange(ctx context.Context, m Member) (ok bool) {
	var changes uint64
	n.contacts.update(m.Key, func(*result) { changes = n.contacts.changes })
	s := n.state.Load()
	address := m.Address
	if !m.hasAddress() {
		address = s.former // this node and the member may have swapped their addresses
	}
	answer, err := n.exchangeAt(ctx, m, address)
	// Another member may have that address now, and this may be the only way to reach it.
	if wrong, ok := errors.AsType[wrongKeyError](err); ok && s.IsMember() && wrong.found != s.self {
		if other := s.Roster.byKey(wrong.found); other != nil && !other.Confined {
			_, _ = n.exchangeAt(ctx, *other, address) // the next round tries again
		}
	}
	n.contacts.update(m.Key, func(r *result) {
		r.err = err
		r.roster = nil
		r.synced = false
		if err == nil {
			r.roster = answer.Roster
			r.jobSet = answer.jobSet()
			r.ahead = answer.ahead
			r.pause = 0
			r.asWorker = answer.AsWorker
			r.reachesMajority = answer.ReachesMajority
		} else {
			r.pause = min(max(2*r.pause, retryPause), exchangeEvery)
		}
		if changes == n.contacts.changes {
			r.synced = err == nil && !r.isBehind(s.Roster) // A voter takes no roster from a worker, and may catch up later.
			r.next = time.Now().Add(cmp.Or(r.pause, exchangeEvery))
		}
	})
	return err == nil
}

// exchangeAt exchanges rosters with a member at the given address, which is "" if the address is unknown.
func (n *Node) exchangeAt(ctx context.Context, m Member, address string) (*message, error) {
	if address == "" {
		return nil, errors.New("another member has taken its address")
	}
	m.Address = address
	request := new(message)
	n.describe(request, &m)
	s := n.state.Load()
	answer, err := n.cfg.Dial.call(ctx, s.cert, m.contact(), request, n.cfg.Now)
	switch {
	case err != nil:
	case answer.Removed && s.Confined:
		n.retire(s.self)
	case answer.senderIsTooOld():
		n.recordVersion(m.Key, answer)
		return nil, errTooOld
	default:
		n.applyMessage(ctx, m.Key, answer)
	}
	return answer, err
}

// describe fills in what this node tells a member.
func (n *Node) describe(m *message, to *Member) {
	s := n.state.Load()
	if s.Identity == nil {
		return
	}
	if s.Confined {
		m.ListedIn = s.listedIn()
		return
	}
	m.Roster = s.Roster
	m.setJobSet(s.JobSet)
	m.AsWorker = s.AsWorker
	if s.duplicateAddress != "" {
		m.Duplicate = s.Address
		return
	}
	m.ReachesMajority = n.reachesMajority(s)
	if own := s.Roster.byKey(s.self); own != nil && own.Vote && !to.Vote {
		m.Settings = n.cfg.Settings.Values()
	}
	if to.Vote {
		m.Away = n.absent()
	}
}

// reachesMajority returns message.ReachesMajority. This node must be a member.
func (n *Node) reachesMajority(s *state) bool {
	return s.Roster.hasMajority(append([]string{s.Name}, n.cfg.Cluster().Connected...))
}

// applyMessage applies the roster and the settings in a member's message, as far as the member is trusted.
func (n *Node) applyMessage(ctx context.Context, from Key, m *message) {
	n.recordVersion(from, m)
	if s := n.state.Load(); n.distrusts(ctx, s, from, m) {
		_ = n.adopt(s.Roster.withAddressOf(from, m.Roster), false) // Status reports a failed write
		return
	}
	_ = n.adopt(m.Roster, m.Removed) // Status reports a failed write
	if n.state.Load().IsMember() && m.Settings != nil {
		_ = n.cfg.Settings.Take(ctx, m.Settings) // the next exchange sends the settings again
	}
}

// handleExchange applies an exchange that a member has started. If the member has changed or was unreachable, this node
// soon starts an exchange of its own, because only an outgoing exchange proves that the member is reachable.
func (n *Node) handleExchange(ctx context.Context, from *Member, m *message) {
	n.applyMessage(ctx, from.Key, m)
	n.contacts.update(from.Key, func(r *result) {
		if checkAddress(m.Duplicate) == nil {
			r.duplicate = m.Duplicate
			r.duplicateAt = time.Now()
		} else if r.err != nil || r.jobSet != m.jobSet() || r.asWorker != m.AsWorker {
			r.synced = false
			r.next = time.Now().Add(min(time.Until(r.next), retryPause))
			n.Changed()
		}
	})
}

// pollMembers exchanges rosters with all members except confined workers. It returns the job-set IDs of this node and
// of the members that answer, by name.
func (n *Node) pollMembers(ctx context.Context) (jobSets map[string]string) {
	s := n.state.Load()
	jobSets = map[string]string{s.Node: s.JobSet.ID}
	if s.Identity == nil {
		return jobSets
	}
	var mu sync.Mutex
	lists.Parallel(s.Roster.dialable(), func(_ int, m Member) {
		waiting, cancel := context.WithTimeout(ctx, 5*retryPause)
		defer cancel()
		if m.Key != s.self && retry.Until(waiting, func() bool { return n.exchange(ctx, m) }) {
			mu.Lock()
			defer mu.Unlock()
			jobSets[m.Name] = s.JobSet.Translate(n.contacts.get(m.Key).jobSet)
		}
	})
	return jobSets
}
