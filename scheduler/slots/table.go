package slots

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/internal/notify"
)

// Config is what a Table needs. Its functions are called without a lock of the Table, except Node.
type Config struct {
	// Node returns the name of this node. It must not block.
	Node func() string
	// Cluster reports whether the limits are shared with other nodes, and returns the view of these;
	// nil while the backend is not running.
	Cluster func() (shared bool, view *election.View)
	// Ask passes a state to Table.Answer of another node and returns the answer.
	Ask func(ctx context.Context, node string, own NodeState) ([]NodeState, error)
	// Store keeps the states of other nodes through a restart; nil: they are forgotten.
	Store Store
	// Changed is called with the jobs whose tickets were granted, and every second while any waits.
	Changed func(jobs ...string)
}

// Store keeps states.
type Store interface {
	SlotStates() []NodeState
	// SetSlotStates replaces them, and returns when they are as durable as the store is.
	SetSlotStates(states []NodeState) error
}

// Table has the slots of the cluster as one node knows them. It is safe for concurrent use.
type Table struct {
	cfg     Config
	wake    chan struct{}
	cancel  context.CancelFunc
	workers sync.WaitGroup

	saving sync.Mutex // held while the Store writes
	saved  int        // the value of changes that it has

	mu        sync.Mutex // guards what follows, and all tickets
	started   bool
	issued    int                 // counts tickets
	held      map[*Ticket]bool    // the tickets that are marked or granted
	queues    map[Limit][]*Ticket // those that are not granted, in the order in which they are served
	own       NodeState
	published int64                // the newest revision that a majority has
	others    map[string]NodeState // by node
	heard     map[string]time.Time // when a node itself last sent its state
	changes   int                  // counts changes to the slots that other nodes hold
	failed    bool                 // no majority answered the newest attempt to take slots: the next one waits for a poll
	members   members              // as of the newest step
}

// Ticket is a Request of this node. All methods but Ready accept nil, which needs no slot.
type Ticket struct {
	table   *Table
	number  int
	request Request
	ready   chan struct{}
	kept    bool // see Keep
}

// New returns a Table that grants nothing and answers no other node before Start.
func New(cfg Config) *Table {
	t := &Table{
		cfg: cfg, wake: make(chan struct{}, 1), held: make(map[*Ticket]bool), queues: make(map[Limit][]*Ticket),
		others: make(map[string]NodeState), heard: make(map[string]time.Time),
	}
	// This is higher than the revisions of earlier processes unless the clock was set back; see merge.
	t.own.Revision = time.Now().UnixMicro()
	t.own.Process, t.published = t.own.Revision, t.own.Revision
	if cfg.Store != nil {
		for _, s := range cfg.Store.SlotStates() {
			t.others[s.Node] = s
		}
	}
	return t
}

// Request queues a run of a job. It returns nil if there are no limits.
func (t *Table) Request(job string, due time.Time, limits []Limit) *Ticket {
	if len(limits) == 0 {
		return nil
	}
	k := &Ticket{table: t, request: Request{Job: job, Due: due, Limits: limits}, ready: make(chan struct{})}
	t.mu.Lock()
	defer t.mu.Unlock()
	t.issued++
	k.number = t.issued
	for _, l := range limits {
		i, _ := slices.BinarySearchFunc(t.queues[l], k, (*Ticket).compare)
		t.queues[l] = slices.Insert(t.queues[l], i, k)
	}
	t.wakeLoop()
	return k
}

// Occupy takes slots, free or not, for a run that an earlier process of this node has started. It
// must be called before Start, and returns nil if there are no limits.
func (t *Table) Occupy(job string, due time.Time, limits []Limit) *Ticket {
	k := t.Request(job, due, limits)
	if k != nil {
		t.mu.Lock()
		defer t.mu.Unlock()
		k.request.Held, t.held[k] = t.own.Revision, true
		t.dequeue(k)
		close(k.ready)
	}
	return k
}

// Keep makes the slots of a granted ticket stay taken after Stop, until the next process of this node
// sends its state. It returns their limits, for Occupy.
func (k *Ticket) Keep() []Limit {
	if k == nil {
		return nil
	}
	k.table.mu.Lock()
	defer k.table.mu.Unlock()
	k.kept = true
	return k.request.Limits
}

// Ready is closed when the run may start.
func (k *Ticket) Ready() <-chan struct{} { return k.ready }

// Granted reports whether the run may start.
func (k *Ticket) Granted() bool {
	if k == nil {
		return true
	}
	select {
	case <-k.ready:
		return true
	default:
		return false
	}
}

// Covers reports whether the ticket was requested for exactly these limits.
func (k *Ticket) Covers(limits []Limit) bool {
	return k != nil && slices.Equal(k.request.Limits, limits)
}

// Release frees the slots, or ends the wait for them. It is idempotent.
func (k *Ticket) Release() {
	if k == nil {
		return
	}
	t := k.table
	t.mu.Lock()
	defer t.mu.Unlock()
	delete(t.held, k)
	t.dequeue(k)
	t.wakeLoop()
}

// compare is the order in which tickets are served.
func (k *Ticket) compare(other *Ticket) int {
	return cmp.Or(k.request.compare(other.request), cmp.Compare(k.number, other.number))
}

// dequeue removes a ticket from the queues of its limits. mu is held.
func (t *Table) dequeue(k *Ticket) {
	for _, l := range k.request.Limits {
		if i, found := slices.BinarySearchFunc(t.queues[l], k, (*Ticket).compare); found {
			t.queues[l] = slices.Delete(t.queues[l], i, i+1)
		}
		if len(t.queues[l]) == 0 {
			delete(t.queues, l)
		}
	}
}

// front returns the held tickets and, of each queue, as many as its limit has slots, in the order in
// which they are served. The others can't be next. mu is held.
func (t *Table) front() []*Ticket {
	front := slices.Collect(maps.Keys(t.held))
	for l, queue := range t.queues {
		front = append(front, queue[:min(len(queue), l.Slots)]...)
	}
	slices.SortFunc(front, (*Ticket).compare)
	return slices.Compact(front)
}

// next returns the tickets that are not granted and whose turn it is. A waiting request counts for
// all of its limits, so that one with several limits is not overtaken forever. mu is held.
func (t *Table) next() (next []*Ticket) {
	type foreign struct {
		Request
		node string
	}
	used := make(usage)
	var waiting []foreign
	for node, s := range t.others {
		for _, r := range s.Requests {
			if r.Held != 0 {
				used.add(r)
			} else if t.answers(node) {
				waiting = append(waiting, foreign{r, node})
			}
		}
	}
	order := func(a, b foreign) int { return cmp.Or(a.compare(b.Request), cmp.Compare(a.node, b.node)) }
	slices.SortFunc(waiting, order)
	for k := range t.held {
		if k.Granted() {
			used.add(k.request)
		}
	}
	me := t.cfg.Node()
	for _, k := range t.front() {
		for ; len(waiting) > 0 && order(waiting[0], foreign{k.request, me}) < 0; waiting = waiting[1:] {
			used.add(waiting[0].Request)
		}
		if !k.Granted() && used.add(k.request) == len(k.request.Limits) && len(next) < batch {
			next = append(next, k)
		}
	}
	return next
}

// answers reports whether a node can be expected to take a slot when its turn comes. mu is held.
func (t *Table) answers(node string) bool {
	return slices.Contains(t.members.reachable, node) && time.Since(t.heard[node]) < 3*pollEvery
}

// ownState returns the current state of this node. Of the waiting requests it has only as many as a
// limit has slots: the later ones decide nothing for other nodes. mu is held.
func (t *Table) ownState() NodeState {
	var requests []Request
	waiting := make(usage)
	for _, k := range t.front() {
		if k.request.Held != 0 || t.members.problem == "" && len(requests) < batch && waiting.add(k.request) > 0 {
			requests = append(requests, k.request)
		}
	}
	if !slices.EqualFunc(requests, t.own.Requests, Request.equal) {
		t.own.Revision++
		t.own.Requests = requests
	}
	t.own.Node = t.cfg.Node()
	return t.own
}

// namedHolders is how many runs Obstacle names at most.
const namedHolders = 3

// Obstacle says why a run with these limits cannot start now; "" if a slot of each is free. view
// is that of the cluster, or nil.
func (t *Table) Obstacle(limits []Limit, view *election.View) string {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, l := range limits {
		var holders []string
		for _, s := range t.states(t.own) {
			for _, r := range s.Requests {
				if r.Held == 0 || !slices.ContainsFunc(r.Limits, func(used Limit) bool { return used.Name == l.Name }) {
					continue
				}
				holder := r.Job + " on " + s.Node
				if s.Node != t.own.Node && !slices.Contains(membersOf(true, view).reachable, s.Node) {
					holder += " (unreachable)"
				}
				holders = append(holders, holder)
			}
		}
		if len(holders) < l.Slots {
			continue
		}
		if more := len(holders) - namedHolders; more > 0 {
			holders = append(holders[:namedHolders], fmt.Sprintf("and %d more", more))
		}
		return fmt.Sprintf("waiting for a slot of limit %s, in use by %s", l.Name, strings.Join(holders, ", "))
	}
	if len(t.queues)+len(t.held) > 0 && t.members.problem != "" {
		return "waiting for a slot: " + t.members.problem
	}
	if len(t.queues)+len(t.held) > 0 && t.failed {
		return "waiting for a slot: no majority of the nodes has stored the request"
	}
	return ""
}

// states returns the states of the other nodes and the given ones, by node name. mu is held.
func (t *Table) states(more ...NodeState) []NodeState {
	all := slices.AppendSeq(more, maps.Values(t.others))
	slices.SortFunc(all, func(a, b NodeState) int { return cmp.Compare(a.Node, b.Node) })
	return all
}

func (t *Table) wakeLoop() { notify.Send(t.wake) }
