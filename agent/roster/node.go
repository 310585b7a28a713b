package roster

import (
	"bytes"
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"reflect"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"
	"golang.org/x/time/rate"

	"github.com/yacron2/yacron2/core/register"
	"github.com/yacron2/yacron2/internal/notify"
	"github.com/yacron2/yacron2/store"
)

// loadEvery is how often a node that is not a member looks for the result of "yacron2 cluster join".
const loadEvery = 500 * time.Millisecond

// Config holds the dependencies of a Node.
type Config struct {
	DataDir  string // "": none, so the node cannot be a member
	Logger   hclog.Logger
	Now      func() time.Time
	Dial     Dialer
	Settings *store.Settings

	// Cluster returns the state of gossip; the zero value while that does not run.
	Cluster func() Cluster
	// Moved is called as soon as the Seat has changed, and Reseat when the other nodes have been told. Only
	// Reseat may block.
	Moved  func()
	Reseat func(context.Context)
	// Answer serves Node.Ask of the member from.
	Answer func(from string, body json.RawMessage) (json.RawMessage, error)
	// Signers returns the file of apply.signers and the cluster ID that they sign for, which is "" without an apply
	// section.
	Signers func() (file []byte, cluster string, err error)
	// Joined is called on the node that has admitted a member.
	Joined func(name, address string)
}

// Cluster is what gossip knows.
type Cluster struct {
	Leads     bool
	Agreed    []string // the names of the voters that agree with this node, and say so too
	Connected []string // the names of the peers that answer
	Store     register.Members
}

// Options are the parts of the agent's configuration that a Node follows.
type Options struct {
	Node         string // its name
	Address      string // cluster.advertise; "" if the agent has none
	JobSet       string
	Distribution string
	// AsWorker says that the jobs were loaded for a worker, so the node cannot run all that a voter may get.
	AsWorker bool
}

// Node is one agent's part in a cluster with a roster. Without Options.Address it does nothing. Its methods are
// safe for concurrent use.
type Node struct {
	cfg     Config
	log     hclog.Logger
	setting *store.Setting
	guests  *rate.Limiter
	wake    chan struct{} // for run
	recheck chan struct{} // for keepAddress
	cancel  context.CancelFunc
	done    sync.WaitGroup

	state    atomic.Pointer[state]
	mu       sync.Mutex // serialises changes of state
	contacts contacts
}

// state is an immutable snapshot of a Node.
type state struct {
	Options
	*Identity // nil: none
	self      Key
	cert      tls.Certificate
	problem   string          // why there is no identity
	unsaved   error           // the file is older
	programs  map[Key]program // of the members that were heard since the start
	addressClaim
}

// New returns a node without options. Stop must be called.
func New(cfg Config) *Node {
	n := &Node{
		cfg: cfg, log: cfg.Logger, guests: rate.NewLimiter(guestsPerSecond, guestsAtOnce),
		wake: make(chan struct{}, 1), recheck: make(chan struct{}, 1),
	}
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

// Stop waits for all that Start has started.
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
	case o.Address == "":
		s = state{}
	case !s.IsMember():
		s = n.load(o)
	}
	if s.IsMember() && n.setting == nil {
		n.setting = n.cfg.Settings.Keep(store.RosterSetting, keeper{n})
	}
	n.state.Store(&s)
	if o != before.Options || s.self != before.self {
		n.contacts.reset()
		n.Changed()
	}
	notify.Send(n.recheck)
}

// load reads the data directory.
func (n *Node) load(o Options) state {
	if n.cfg.DataDir == "" {
		return state{Options: o, problem: "the agent was started without a dataDir, which has the key of this node: set it and restart the agent"}
	}
	id, err := Load(n.cfg.DataDir)
	rejoin := fmt.Sprintf(": run `yacron2 cluster invite -replace %s` on a member, then `yacron2 cluster join` here", o.Node)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return state{Options: o, problem: "the dataDir has no key of this node" + rejoin}
	case err != nil:
		return state{Options: o, problem: err.Error() + rejoin}
	case id.Roster == nil:
		return state{Options: o, problem: "`yacron2 cluster join` has not finished: run it again"}
	case id.Name != o.Node:
		return state{Options: o, problem: fmt.Sprintf("the key in the dataDir is that of %s, but this node is named %s: change the name back", id.Name, o.Node)}
	}
	if s := n.state.Load(); s.Identity != nil && s.self == id.key() {
		return state{Options: o, Identity: s.Identity, self: s.self, cert: s.cert, unsaved: s.unsaved} // the file may not have its removal
	}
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

// replace puts a roster into effect, also if it cannot be stored. mu is held.
func (n *Node) replace(r *Roster, removed bool) error {
	before := n.state.Load()
	s, id := *before, *before.Identity
	s.Identity, id.Roster, id.Removed = &id, r, removed || r.byKey(s.self) == nil
	changed := id.Removed != before.Removed || !bytes.Equal(r.encode(), before.Roster.encode())
	if !changed && s.unsaved == nil {
		return nil
	}
	s.unsaved = id.Save(n.cfg.DataDir)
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
		n.contacts.reset(slices.DeleteFunc(slices.Clone(before.Roster.Members), func(m Member) bool { return r.byKey(m.Key) != nil || m.Key == s.self })...)
		n.Changed()
		notify.Send(n.recheck)
	}
	return s.unsaved
}

// String lists the members.
func (r *Roster) String() string {
	var list []string
	for _, m := range r.Members {
		list = append(list, m.Name+" at "+m.Address)
		if m.isWorker() {
			list[len(list)-1] += " (worker)"
		} else if !m.Vote {
			list[len(list)-1] += " (no vote)"
		}
	}
	return strings.Join(list, ", ")
}

// keeper is the store.Keeper of the roster.
type keeper struct{ *Node }

func (k keeper) Newest(stored []byte) []byte {
	if s := k.state.Load(); s.IsMember() {
		return s.Roster.merge(decode(stored)).encode()
	}
	return stored
}

// Agreed returns no error: the change is in effect even if the file is older, and run stores it later.
func (k keeper) Agreed(value []byte) error {
	_ = k.adopt(decode(value), false)
	return nil
}

// Seat is a node's place in gossip.
type Seat struct {
	Key         Key               // "": the node is a duplicate or not a member, and does not listen
	Certificate tls.Certificate   // of Key
	Peers       map[string]string // the names of the other members, by address
	Voters      []string          // that the store is to have; nil without a Key
	Workers     map[string]bool   // the names of the members without a vote, which may include this node
	AsWorker    bool              // this node is not to get a vote; see Options
	Barred      string            // why it runs no Leader or PreferLeader job; "" if it does
	Store       register.Members  // see Roster.Store
	// Founds is set until the store has agreed on its first list. No earlier disk can have had a part of it.
	Founds bool

	keys []Key // of Peers
}

// Continues reports whether gossip can take the next seat without a restart.
func (s Seat) Continues(next Seat) bool {
	return s.Key == next.Key && (s.Key != "" || s.Barred == next.Barred)
}

// Equal reports whether two seats are the same for gossip.
func (s Seat) Equal(other Seat) bool {
	s.Certificate, s.Founds, s.Store = other.Certificate, other.Founds, register.Members{Fence: s.Store.Fence}
	other.Store = register.Members{Fence: other.Store.Fence}
	return reflect.DeepEqual(s, other)
}

// Seat returns the node's present place.
func (n *Node) Seat() Seat { return n.state.Load().seat() }

// Barred returns Seat.Barred.
func (n *Node) Barred() string { return n.Seat().Barred }

func (s *state) seat() Seat {
	switch {
	case s.Identity == nil:
		return Seat{Barred: s.problem}
	case s.Removed:
		return Seat{Barred: errRemoved.Error()}
	case s.twin != "":
		return Seat{Barred: s.duplicateText()}
	}
	seat, own := Seat{Key: s.self, Certificate: s.cert, Founds: s.Roster.Version == 1}, s.Roster.byKey(s.self)
	if !s.checked && own.Address != s.Address {
		seat.Barred = "this node has a new address, and checks that it no longer runs at the old one"
	}
	if own.Leaving {
		seat.Barred = "this node is giving up its vote"
	}
	seat.Voters, seat.Store, seat.AsWorker = s.Roster.voters(), s.Roster.Store, own.isWorker()
	seat.Peers, seat.Workers = make(map[string]string), make(map[string]bool)
	for _, m := range s.Roster.Members {
		if !m.Vote {
			seat.Workers[m.Name] = true
		}
		switch {
		case m.Key == s.self:
		case !s.outside(&m):
			seat.Peers[m.Address], seat.keys = m.Name, append(seat.keys, m.Key)
		case m.Vote:
			seat.Barred = "this node has no vote, and " + m.Name + " runs a version without workers"
		}
	}
	return seat
}

// run tells the other nodes of changes before gossip follows them, so that a removed node knows why it is cut off.
func (n *Node) run(ctx context.Context) {
	for {
		var wait <-chan time.Time
		switch s := n.state.Load(); {
		case s.Address == "":
		case !s.IsMember():
			n.reload()
			n.cfg.Reseat(ctx)
			wait = time.After(loadEvery)
		default:
			_ = n.adopt(nil, false) // after an error of the disk
			pause := n.round(ctx)
			n.cfg.Reseat(ctx)
			if n.advance(ctx) != nil {
				pause = min(pause, 5*retryPause)
			}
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
