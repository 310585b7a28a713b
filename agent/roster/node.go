package roster

import (
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"
	"golang.org/x/time/rate"

	"github.com/yacron2/yacron2/core/register"
	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/internal/notify"
	"github.com/yacron2/yacron2/store"
)

// loadEvery is how often a node that is not a member looks for the result of "yacron2 cluster join".
const loadEvery = 500 * time.Millisecond

// Config holds the dependencies of a Node.
type Config struct {
	DataDir  string // if empty, the node cannot be a member
	Logger   hclog.Logger
	Now      func() time.Time
	Dial     Dialer
	Settings *store.Settings

	// Cluster returns the state of gossip; the zero value while gossip is not running.
	Cluster func() Cluster
	// Moved is called as soon as the Seat has changed, and Reseat when the other nodes have been told. Only
	// Reseat may block.
	Moved  func()
	Reseat func(context.Context)
	// Answer handles a request that the member named by from has sent with Node.Ask.
	Answer func(from string, body json.RawMessage) (json.RawMessage, error)
	// Signers returns the file of apply.signers and the cluster ID that they sign for, which is "" without an apply
	// section.
	Signers func() (file []byte, cluster string, err error)
	// Joined is called on the node that has admitted a member. A confined worker has no address.
	Joined func(name, address string)
	// Left is called on the voter that has removed a worker at the worker's request. Expired is called on the voter
	// that has removed a worker because of its absence.
	Left    func(name string)
	Expired func(name string, after time.Duration)
	// Admit checks each request of a confined worker, and returns the filtered request. If Admit is nil, all such
	// requests are refused.
	Admit func(from string, request json.RawMessage) (json.RawMessage, error)
}

// Cluster is what gossip knows.
type Cluster struct {
	Leads     bool
	Agreed    []string // the names of the voters that agree with this node, and confirm the agreement
	Connected []string // the names of the peers that answer
	Store     register.Members
	// JobSet returns the job-set ID of a peer in Connected.
	JobSet func(peer string) string
	// Hints is set on a confined worker, and contains a string for each connected voter. The string changes whenever
	// the worker's extract of the roster may have changed.
	Hints map[string]string
}

// Options are the parts of the agent's configuration that a Node follows.
type Options struct {
	Node         string // its name
	Address      string // cluster.advertise; "" if the agent has none
	Confined     bool   // cluster.confined
	JobSet       election.JobSet
	Distribution string
	// AsWorker says that the jobs were loaded for a worker, so the node cannot run every job that may be assigned to a
	// voter.
	AsWorker bool
}

func (o Options) usesRoster() bool { return o.Address != "" || o.Confined }

// Node is one agent's part in a cluster with a roster. With empty Options it does nothing. Its methods are
// safe for concurrent use.
type Node struct {
	cfg                Config
	log                hclog.Logger
	setting            *store.Setting
	unknownKeyRequests *rate.Limiter
	wake               chan struct{} // for run
	recheck            chan struct{} // for keepAddress
	cancel             context.CancelFunc
	done               sync.WaitGroup

	state    atomic.Pointer[state]
	mu       sync.Mutex // serialises changes of state
	contacts contacts

	absences     absences
	absencePolls *rate.Limiter // limits removeAbsent while another voter still sees a worker
	tokenQuotas  tokenQuotas
	admissions   *batcher
}

// state is an immutable snapshot of a Node.
type state struct {
	Options
	*Identity // nil if the node has no identity
	self      Key
	cert      tls.Certificate
	problem   string // why there is no identity
	unsaved   error  // why the identity file is out of date
	departing bool   // see BeginLeave
	addressClaim
}

// New returns a node without options. Stop must be called.
func New(cfg Config) *Node {
	n := &Node{
		cfg: cfg, log: cfg.Logger, unknownKeyRequests: rate.NewLimiter(unknownKeyRate, unknownKeyBurst),
		wake: make(chan struct{}, 1), recheck: make(chan struct{}, 1),
		absencePolls: rate.NewLimiter(rate.Every(exchangeEvery), 2),
	}
	n.admissions = newBatcher(n.change)
	n.state.Store(new(state))
	return n
}

// Start begins to exchange rosters, and to complete changes.
func (n *Node) Start() {
	ctx, cancel := context.WithCancel(context.Background())
	n.cancel = cancel
	n.done.Go(func() { n.run(ctx) })
	n.done.Go(func() { n.keepAddress(ctx) })
}

// Stop ends the background goroutines and waits for them.
func (n *Node) Stop(context.Context) error {
	if n.cancel != nil {
		n.cancel()
	}
	n.done.Wait()
	return nil
}

// Changed tells the node that the result of Config.Cluster may have changed. It does not block.
func (n *Node) Changed() { notify.Send(n.wake) }

// ID returns the ID of the cluster; "" if the node is not a member of one with a roster.
func (n *Node) ID() string {
	if s := n.state.Load(); s.IsMember() {
		return s.Roster.ID
	}
	return ""
}

// Configure applies the agent's configuration. It reads the data directory unless the node is a member.
func (n *Node) Configure(o Options) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.configure(o)
}

// configure is called with mu held.
func (n *Node) configure(o Options) {
	before := n.state.Load()
	s := *before
	s.Options = o
	switch {
	case !o.usesRoster():
		s = state{}
	case !s.IsMember(), o.Confined != before.Confined:
		s = n.load(o)
	}
	if s.IsMember() && !s.Confined && n.setting == nil { // A confined worker cannot read that setting.
		n.setting = n.cfg.Settings.Keep(store.RosterSetting, keeper{n})
	}
	n.state.Store(&s)
	if o.Confined {
		o.JobSet = before.JobSet // Gossip tells the voters, which saves a connection to each of them.
	}
	if o != before.Options || s.self != before.self {
		n.contacts.reset()
		n.Changed()
	}
	notify.Send(n.recheck)
}

// load reads the data directory.
func (n *Node) load(o Options) state {
	if n.cfg.DataDir == "" {
		return state{Options: o, problem: "the agent runs in memory, so it cannot read this node's key: set dataDir to the directory with the key, and restart the agent"}
	}
	id, err := Load(n.cfg.DataDir)
	rejoin := fmt.Sprintf(": run `yacron2 cluster invite -replace %s` on a member, then `yacron2 cluster join` here", o.Node)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return state{Options: o, problem: "the dataDir does not contain a key for this node" + rejoin}
	case errors.Is(err, ErrDamaged):
		return state{Options: o, problem: err.Error() + rejoin}
	case err != nil:
		return state{Options: o, problem: err.Error()}
	case id.Roster == nil:
		return state{Options: o, problem: "`yacron2 cluster join` has not finished: run it again"}
	case id.Name != o.Node:
		return state{Options: o, problem: fmt.Sprintf("the key in the dataDir belongs to %s, but this node is named %s: change the name back", id.Name, o.Node)}
	case id.IsConfined() && !o.Confined:
		return state{Options: o, problem: "this node has joined as a confined worker: replace cluster.advertise with confined: true"}
	case id.IsMember() && !id.IsConfined() && o.Confined:
		return state{Options: o, problem: "cluster.confined is set, but this node did not join with a token from `yacron2 cluster invite -confined`"}
	}
	if s := n.state.Load(); s.Identity != nil && s.self == id.key() {
		return state{Options: o, Identity: s.Identity, self: s.self, cert: s.cert, unsaved: s.unsaved} // the file may not record the removal yet
	}
	id.Roster = id.Roster.indexed()
	s := state{Options: o, Identity: id, self: id.key(), cert: id.certificate()}
	if s.IsMember() {
		s.claimed = s.own().Address
	}
	return s
}

// adopt merges a roster into the node's own, and stores the result. r may be nil. removed means that a member
// refuses this node.
func (n *Node) adopt(r *Roster, removed bool) error {
	n.mu.Lock()
	defer n.mu.Unlock()
	s := n.state.Load()
	if !s.IsMember() {
		return nil
	}
	return n.replace(s.Roster.merge(r), removed)
}

// retire marks this node as removed, provided that key is still its key. A late answer may refer to the key that the
// node had before it joined again.
func (n *Node) retire(key Key) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if s := n.state.Load(); s.IsMember() && s.self == key {
		_ = n.replace(s.Roster, true) // run retries a failed write
	}
}

// replace puts a roster into effect, even if it cannot be stored. mu is held.
func (n *Node) replace(r *Roster, removed bool) error {
	before := n.state.Load()
	s, id := *before, *before.Identity
	s.Identity = &id
	id.Roster = r.indexed()
	id.Removed = removed || r.byKey(s.self) == nil
	if id.Removed && before.IsWorker() {
		id.WasWorker = true
	}
	changed := id.Removed != before.Removed || !r.equal(before.Roster)
	if !changed && s.unsaved == nil {
		return nil
	}
	s.unsaved = n.save(&s)
	if s.unsaved != nil && before.unsaved == nil {
		n.log.Error("cannot store the member list; trying again", "error", s.unsaved)
	}
	n.state.Store(&s)
	if !s.seat().Equal(before.seat()) {
		n.cfg.Moved()
	}
	if text := r.String(); text != before.Roster.String() && !id.Removed {
		n.log.Info("the members have changed", "members", text, "version", r.Version)
	}
	if changed {
		n.contacts.keepOnly(id.Roster)
		n.contacts.reset(before.removalNoticesFor(id.Roster)...)
		n.Changed()
		notify.Send(n.recheck)
	}
	return s.unsaved
}

// removalNoticesFor returns the members that this node must notify of their removal when it adopts the roster next. A
// confined worker notifies nobody, because a member that disappears from its extract may only have lost its vote.
func (s *state) removalNoticesFor(next *Roster) []Member {
	if s.Confined {
		return nil
	}
	return slices.DeleteFunc(s.Roster.dialable(), func(m Member) bool { return next.byKey(m.Key) != nil || m.Key == s.self })
}

// maxConfinedListed is the number of confined workers up to which Roster.String names them.
const maxConfinedListed = 20

// String lists the members. It only counts the confined workers if there are many.
func (r *Roster) String() string {
	listed := r.dialable()
	confined := len(r.Members) - len(listed)
	if confined <= maxConfinedListed {
		listed = r.Members
	}

	var list []string
	for _, m := range listed {
		if m.Confined {
			list = append(list, election.ConfinedHost(m.Name))
			continue
		}
		list = append(list, m.Name+" at "+m.Address)
		if m.isWorker() {
			list[len(list)-1] += " (worker)"
		} else if !m.Vote {
			list[len(list)-1] += " (no vote)"
		}
	}
	if confined > maxConfinedListed {
		list = append(list, fmt.Sprintf("%d confined workers", confined))
	}
	return strings.Join(list, ", ")
}

// keeper is the store.Keeper of the roster.
type keeper struct{ *Node }

func (k keeper) Newest(stored []byte) []byte {
	if s := k.state.Load(); s.IsMember() && !s.Confined {
		return s.Roster.merge(decode(stored)).encode()
	}
	return stored
}

// Agreed implements store.Keeper. It never fails: the change takes effect even if the file cannot be written, and run
// retries the write.
func (k keeper) Agreed(value []byte) error {
	_ = k.adopt(decode(value), false)
	return nil
}

// run is the main loop of the node. It sends each change to the other nodes before gossip applies the change, so that a
// removed node knows why it is disconnected.
func (n *Node) run(ctx context.Context) {
	for {
		var wait <-chan time.Time
		switch s := n.state.Load(); {
		case !s.usesRoster():
		case !s.IsMember():
			n.reload()
			n.cfg.Reseat(ctx)
			wait = time.After(loadEvery)
		default:
			if s.unsaved != nil {
				_ = n.adopt(nil, false) // Status reports a failed write
			}
			n.followFile(s)
			pause := n.round(ctx)
			n.cfg.Reseat(ctx)
			if n.advance(ctx) != nil {
				pause = min(pause, 5*retryPause)
			}
			n.removeAbsent(ctx)
			wait = time.After(pause)
		}
		select {
		case <-ctx.Done():
			return
		case <-n.wake:
		case <-wait:
		}
	}
}

// reload looks for a new identity.
func (n *Node) reload() {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.configure(n.state.Load().Options)
	if s := n.state.Load(); s.unsaved != nil {
		_ = n.replace(s.Roster, s.Removed)
	}
}
