package confine

import (
	"encoding/json"
	"errors"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/gossip"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/jobspec"
)

// Config holds the dependencies of a Guard.
type Config struct {
	// Members returns the member list; nil if this node has none.
	Members func() []Member
	// Jobs returns the jobs that are in effect.
	Jobs func() []*jobspec.Job
	// Distribution returns how the cluster assigns jobs to nodes.
	Distribution func() election.Distribution
	// Holdings is scheduler.Dispatcher.Holdings.
	Holdings func() map[string][]string
	// View returns the newest view, or nil.
	View func() *election.View
	// Synced reports whether History has the records of the reachable nodes.
	Synced  func() bool
	History *history.DB
	Logger  hclog.Logger
}

// Member is an entry of the member list.
type Member struct {
	Name     string
	Tags     []string
	Voter    bool
	Confined bool
}

// Guard implements gossip.Guard. Its methods are safe for concurrent use.
type Guard struct {
	cfg     Config
	senders atomic.Pointer[map[string]*sender] // by name

	mu      sync.Mutex  // serialises Refresh, and guards what follows
	timer   *time.Timer // of the next Refresh; nil: none
	changed func()
	stopped bool
	// spare has the budgets of former members. New ones get those first, or joining again would refill a budget.
	spare []budget

	contests contests
}

var _ gossip.Guard = (*Guard)(nil)

// sender is a confined worker as of one Refresh.
type sender struct {
	cfg  *Config
	name string
	tags []string
	rights
	*account
}

var errNoMember = errors.New("this node does not know that confined worker")

// refreshEvery is how often rights are reviewed while there are confined workers, because runs end and time passes.
const refreshEvery = 10 * time.Second

// New returns a guard that refuses all confined workers until Refresh. Stop must be called.
func New(cfg Config) *Guard {
	g := &Guard{cfg: cfg, changed: func() {}}
	g.senders.Store(new(map[string]*sender))
	return g
}

// Attach makes the guard call changed after the result of Scope has changed. It replaces the function before.
func (g *Guard) Attach(changed func()) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.changed = changed
}

// Stop ends the periodic Refresh.
func (g *Guard) Stop() {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.stopped = true
	if g.timer != nil {
		g.timer.Stop()
	}
}

// Refresh takes in a change of the jobs or the members.
func (g *Guard) Refresh() {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.stopped {
		return
	}
	before := *g.senders.Load()
	next := g.review(before, time.Now())
	g.senders.Store(&next)

	if !maps.EqualFunc(before, next, (*sender).hasScopeOf) {
		g.changed()
	}
	if g.timer != nil {
		g.timer.Stop()
	}
	if len(next) > 0 {
		g.timer = time.AfterFunc(refreshEvery, g.Refresh)
	}
}

// sender returns nil unless a node is a confined worker.
func (g *Guard) sender(name string) *sender { return (*g.senders.Load())[name] }

// Trusts reads the member list itself, because a new worker connects before the next Refresh.
func (g *Guard) Trusts(node string) bool {
	return slices.ContainsFunc(g.cfg.Members(), func(m Member) bool { return m.Name == node && !m.Confined })
}

// AllowsProtocol looks up a protocol of the listener in the table.
func (*Guard) AllowsProtocol(protocol string) bool { return protocols[protocol].allowed }

// AllowsStream looks up a kind of stream in the table.
func (*Guard) AllowsStream(kind byte) bool { return streams[string(kind)].allowed }

// Request passes a request of package gossip through the table.
func (g *Guard) Request(worker string, body json.RawMessage) (json.RawMessage, error) {
	return g.filter(request, worker, body)
}

// Response passes the answer to a request of package gossip through the table.
func (g *Guard) Response(worker string, body json.RawMessage) (json.RawMessage, error) {
	return g.filter(response, worker, body)
}

// MembersRequest passes a request of package roster through the table. Its rows are the same for all workers.
func MembersRequest(_ string, body json.RawMessage) (json.RawMessage, error) {
	return membersRequest.filter(nil, body)
}

func (g *Guard) filter(s section, worker string, body json.RawMessage) (json.RawMessage, error) {
	from := g.sender(worker)
	if from == nil {
		return nil, errNoMember
	}
	body, err := s.filter(from, body)
	if errors.Is(err, ErrRefused) {
		from.warn("refused a message of a confined worker", "reason", err)
	}
	return body, err
}

// Scope is empty for a node that is no confined worker.
func (g *Guard) Scope(worker string) gossip.Scope {
	if s := g.sender(worker); s != nil {
		return s.scope
	}
	return gossip.Scope{}
}
