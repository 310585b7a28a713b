package replication

import (
	"context"
	"encoding/json"
	"errors"
	"math"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/yacron2/yacron2/internal/notify"
	"github.com/yacron2/yacron2/scheduler/history"
)

// The timing of messages.
const (
	askTimeout   = 5 * time.Second
	pushGap      = 100 * time.Millisecond // between two bursts of messages with changes to one node
	pushBurst    = 3                      // messages, if the changes do not fit into one
	busyChanges  = 50                     // within one pushGap, see throttle
	busyGap      = 700 * time.Millisecond
	compareEvery = 10 * time.Second
	retryMax     = 30 * time.Second
)

// Peer is another node that can be asked.
type Peer struct {
	Process string // its instance ID
	Node    string // its name
}

// Network connects the nodes. Its methods are safe for concurrent use.
type Network interface {
	// Reachable lists the nodes that can be asked now.
	Reachable() []Peer
	// Ask sends a message to the process and returns the answer.
	Ask(ctx context.Context, process string, body json.RawMessage) (json.RawMessage, error)
}

// Config is what a Ledger needs. All fields are required.
type Config struct {
	Node   func() string // the name of this node; a reload can change it
	Store  *history.DB   // has the records of this node and of all others
	Logger hclog.Logger
	// Output returns the end of what a run of this node has printed, or of another one as far
	// as this node keeps it.
	Output func(job, run string) ([]history.Line, error)
	// OnRemoteRecords is called with what other nodes have recorded. It must not block.
	OnRemoteRecords func(news []history.Entry)
	// Seen returns what this node tells the others about itself.
	Seen func() *history.Seen
	// Answer answers the questions of other nodes, see Ledger.Question.
	Answer func(question json.RawMessage) (json.RawMessage, error)
	// Compared is called when this node has the recent records of another one: after a connection was made, and
	// then from time to time. It must not block.
	Compared func(node string)
	// Removed reports whether a node is no longer a member, so that its runs are lost.
	Removed func(node string) bool
	// Paused is called with new decisions on the pauses of all nodes.
	Paused func(news []history.ClusterPause)
	// Jobs returns the names of this node's jobs, or nil until they are loaded. The old pauses of other jobs are dropped.
	Jobs func() []string
}

// Ledger exchanges records with the other nodes. Its methods are safe for concurrent use.
type Ledger struct {
	cfg    Config
	log    hclog.Logger
	ctx    context.Context
	cancel context.CancelFunc
	done   sync.WaitGroup

	changed chan struct{} // this node has recorded something
	began   time.Time
	synced  sync.Map // origin → when its records were last complete
	pauses  *pauses
	page    *pageWriter

	mu      sync.Mutex              // guards what follows
	seen    map[string]history.Seen // reports of other nodes, by process, or by node for pages
	network Network                 // nil: there is none
	peers   map[string]*peer        // by process

	// cached is the newest message with changes. Without it, each change would be encoded once per peer.
	cached struct {
		sync.Mutex  // not mu, because the store may wait for its disk
		after, upto uint64
		body        json.RawMessage
	}
}

// New returns a Ledger that is not connected. Stop ends it.
func New(cfg Config) *Ledger {
	l := &Ledger{
		cfg: cfg, log: cfg.Logger.Named("ledger"), changed: make(chan struct{}, 1), began: time.Now(),
		seen: map[string]history.Seen{}, peers: map[string]*peer{},
	}
	l.ctx, l.cancel = context.WithCancel(context.Background())
	l.pauses = &pauses{store: cfg.Store.Pauses, onNews: cfg.Paused, changed: l.changed}
	l.page = &pageWriter{cfg: &l.cfg, pauses: l.pauses, changed: l.changed, urgent: make(chan struct{}, 1),
		debts: map[string]debt{}, orphans: map[string]orphan{}}
	l.done.Go(l.run)
	return l
}

// Stop ends the exchange. Earlier records are first sent to the nodes that respond in time.
func (l *Ledger) Stop(ctx context.Context) {
	l.flush(ctx)
	l.cancel()
	l.done.Wait()
	l.page.publish(true)
}

// Connect sets the network used to reach other nodes; nil disconnects.
func (l *Ledger) Connect(n Network) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.network = n
	l.listen()
}

// listen follows the changes of the store while there is a way to send them; mu is held.
func (l *Ledger) listen() {
	var changed func()
	if board, _ := l.page.target(); l.network != nil || board != nil {
		changed = func() { notify.Send(l.changed) }
		changed()
	}
	l.cfg.Store.Replica.OnChange(changed)
}

// Met signals that a connection to a process was made.
func (l *Ledger) Met(process string) {
	if p := l.peer(process); p != nil {
		p.needsFetch.Store(true)
		notify.Send(p.wake)
	}
}

// run sends changes to the peers and compares records with each peer in turn.
func (l *Ledger) run() {
	compare := time.NewTicker(compareEvery)
	defer compare.Stop()
	for turn := 0; ; {
		select {
		case <-l.ctx.Done():
			return
		case <-l.changed:
			for _, p := range l.reachable() {
				l.peer(p.Process).notify()
			}
			l.page.rest(l.ctx, max(l.page.publish(false), pushGap/10))
		case <-compare.C:
			if l.page.wholeDue() {
				l.page.rest(l.ctx, l.page.publish(true))
			}
			l.page.repeatRequests()
			l.expire()
			l.pauses.prune(l.cfg.Jobs)
			l.mu.Lock()
			for _, p := range l.peers {
				p.notify() // the exchange with a process that is gone ends
			}
			l.mu.Unlock()
			if peers := l.reachable(); len(peers) > 0 {
				l.Met(peers[turn%len(peers)].Process)
				turn++
			}
		}
	}
}

// goneAfter is how long a store must be silent before its runs count as lost. Nodes such as pods get a
// new name at each start, so no successor replaces them.
const goneAfter = 24 * time.Hour

// markSynced records that all of a node's changes have been merged. Active runs of its earlier stores are then
// lost: a node without a data directory forgets its runs when it restarts.
func (l *Ledger) markSynced(node, origin string) {
	l.synced.Store(origin, time.Now())
	for _, old := range l.cfg.Store.Replica.DropOldMarks() { // not earlier, or a fetch might never end
		l.synced.Delete(old)
	}
	own, _ := l.cfg.Store.Origin()
	orphans := l.page.orphansByNode()
	l.markLost(func(of, by string) bool {
		return of == node && by != origin && !orphans[of].awaits(by) || of == l.cfg.Node() && by != own
	})
}

// markLost records active runs as lost if over reports that their store is gone.
func (l *Ledger) markLost(over func(node, origin string) bool) {
	if lost := l.cfg.Store.Replica.Lose(over); len(lost) > 0 {
		news := make([]history.Entry, len(lost))
		for i := range lost {
			news[i].Run = &lost[i]
		}
		l.cfg.OnRemoteRecords(news)
	}
}

// expire marks the active runs of permanently departed nodes as lost.
func (l *Ledger) expire() {
	removed := make(map[string]bool) // asked outside of the store's lock
	for _, run := range l.cfg.Store.ClusterStarted() {
		if _, asked := removed[run.Node]; !asked {
			removed[run.Node] = l.cfg.Removed(run.Node)
		}
	}
	orphans := l.page.orphansByNode()
	l.markLost(func(node, origin string) bool {
		if o := orphans[node]; o.Origin == origin {
			return !o.awaits(origin)
		}
		last := l.began
		if at, ok := l.synced.Load(origin); ok {
			last = at.(time.Time)
		}
		return removed[node] || time.Since(last) > goneAfter
	})
}

// Synced reports whether this node has the records of all reachable nodes. In a store, those are the pages.
func (l *Ledger) Synced() bool {
	behind := slices.ContainsFunc(l.reachable(), func(r Peer) bool {
		p := l.peer(r.Process) // begins the exchange if Met was not called
		return p == nil || !p.known.Load() && !p.silent.Load()
	})
	board, read := l.page.target()
	return !behind && (board == nil || read)
}

// Shared returns the number of this node's newest change that the store has, or without one, that so many peers have
// confirmed. See history.DB.Origin for the numbers.
func (l *Ledger) Shared(peers int) uint64 {
	if upto, posted := l.page.stored(); posted {
		return upto
	}
	confirmed := []uint64{math.MaxUint64} // by this node
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, p := range l.peers {
		confirmed = append(confirmed, p.acked.Load())
	}
	slices.Sort(confirmed)
	if peers >= len(confirmed) {
		return 0
	}
	return confirmed[len(confirmed)-1-peers]
}

// Volatile returns how many of the reachable nodes have no data directory.
func (l *Ledger) Volatile() (n int) {
	peers := l.reachable()
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, p := range peers {
		if l.seen[p.Process].Volatile {
			n++
		}
	}
	return n
}

// Hurry sends the newest records without the usual pause between messages, because another node may
// be waiting for them.
func (l *Ledger) Hurry() {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, p := range l.peers {
		notify.Send(p.hurry)
		p.notify()
	}
}

// storeSeen stores what another node tells about itself.
func (l *Ledger) storeSeen(from string, seen *history.Seen) {
	if seen == nil {
		return
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.seen[from] = *seen
}

// connected returns the network, or nil.
func (l *Ledger) connected() Network {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.network
}

func (l *Ledger) reachable() []Peer {
	if n := l.connected(); n != nil {
		return n.Reachable()
	}
	return nil
}

// ask sends a message and decodes the answer.
func (l *Ledger) ask(ctx context.Context, process string, m message) (reply, error) {
	body, err := json.Marshal(m)
	if err != nil {
		return reply{}, err
	}
	return l.send(ctx, process, body)
}

// send is ask for an encoded message.
func (l *Ledger) send(ctx context.Context, process string, body json.RawMessage) (r reply, err error) {
	n := l.connected()
	if n == nil {
		return reply{}, errors.New("this node is not connected to the others")
	}
	ctx, cancel := context.WithTimeout(ctx, askTimeout)
	defer cancel()
	answer, err := n.Ask(ctx, process, body)
	if err == nil {
		err = json.Unmarshal(answer, &r)
	}
	return r, err
}
