package gossip

import (
	"cmp"
	"context"
	"errors"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/yacron2/yacron2/core"
	"github.com/yacron2/yacron2/core/register"
	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/gossip/states"
	"github.com/yacron2/yacron2/internal/notify"
	"github.com/yacron2/yacron2/store"
)

// The timing of a Replica.
const (
	roundTripLimit = time.Second
	recoverAfter   = 15 * time.Second
	lockWait       = 5 * time.Second
	firstAge       = 24 * time.Hour // the initial age of the disk with ReplicaConfig.First; longer than any firing can be late

	// A beat is due beatSoon after a connection changes, and beatLater after other events. Both delays grow in a large
	// cluster. An idle node wakes every beatIdle to look for keys to refill, but sends nothing.
	beatSoon, beatLater, beatIdle = 10 * time.Millisecond, 500 * time.Millisecond, 30 * time.Second
)

const maxEvents = 256 // the capacity of a Replica's event queue

// ReplicaConfig holds the settings of a Replica.
type ReplicaConfig struct {
	NodeName string
	DataDir  string           // if empty, the states are kept only in memory
	Logger   hclog.Logger     // nil disables logging
	Now      func() time.Time // the wall clock; nil is time.Now
	// First is set for the only node of a new cluster. Such a node cannot have lost any data, so it starts
	// without a fence.
	First bool
	// AwaitDisk is called before each write, so that a simulation can delay it. It may be nil.
	AwaitDisk func()
	// WrapStates supplies states.File.WrapLog.
	WrapStates func(states.Log) states.Log

	recoverAfter time.Duration // overridden by tests
}

// Replica is this process's part of the store: it drives a register.Node. Successive Managers share one Replica, so
// that a change to the cluster section of the configuration does not lose any state.
type Replica struct {
	cfg     ReplicaConfig
	log     hclog.Logger
	started time.Time

	events      chan func()
	viewChanged chan struct{}
	reachable   atomic.Bool
	copying     atomic.Bool               // it started without data, and beats often until it has the values of the others
	stuck       atomic.Pointer[time.Time] // since when the store has lacked a majority although the election has one

	// turn is held while a Manager runs the event loop. Only that loop then uses the fields below.
	turn sync.Mutex
	m    *Manager
	node *register.Node
	updates
	neighbours
	disk disk

	now    core.Clock
	beatAt core.Time          // uptime
	joined core.Time          // the uptime at which it last became reachable
	logged uint64             // the version of the members that was logged last
	own    []register.Message // messages from this node to itself
	aged   core.Time          // Disk.Age at the start
}

// OpenReplica returns the replica of a process that has just started, with the states stored in the data directory. See
// states.Open for the errors.
func OpenReplica(cfg ReplicaConfig) (*Replica, error) {
	if cfg.DataDir == "" {
		return newReplica(cfg, nil, states.Content{}), nil
	}
	file, content, err := states.Open(cfg.DataDir, cfg.NodeName, lockWait)
	if err != nil {
		return nil, err
	}
	file.WrapLog = cfg.WrapStates
	return newReplica(cfg, file, content), nil
}

func newReplica(cfg ReplicaConfig, file *states.File, c states.Content) *Replica {
	if cfg.Now == nil {
		cfg.Now = time.Now
	}
	if cfg.First {
		c.Age = max(c.Age, millis(firstAge))
	}
	r := &Replica{
		cfg: cfg, log: cmp.Or(cfg.Logger, hclog.NewNullLogger()).Named("gossip"), started: time.Now(),
		events: make(chan func(), maxEvents), viewChanged: make(chan struct{}, 1), aged: c.Age, logged: c.Members.Version,
	}
	r.disk = disk{r: r, file: file, age: c.Age, done: make(chan error, 1)}
	r.copying.Store(len(c.Cells) == 0)
	r.names, r.calls = c.Names, make(map[string]*keyUpdate)
	r.node = register.New(register.Config{
		Name: cfg.NodeName, Process: rand.Uint64() | 1, Nodes: []string{cfg.NodeName}, Owns: r.owns, Reaches: r.reaches, //nolint:gosec // not a secret
		Worker: func(node string) bool { return r.m.isWorker(node) }, Reserved: reservedKeys, Confined: r.readableBy,
		Skew: margin, Margin: margin, Timeout: millis(roundTripLimit), BeatEvery: millis(time.Hour), RecoverAfter: millis(cmp.Or(cfg.recoverAfter, recoverAfter)),
	}, c.Disk, &r.updates)
	return r
}

// margin is both the maximum difference between clocks, and how long a node that starts without data waits before it
// answers.
const margin = core.Time(election.ClockSkew / time.Millisecond)

// copyLimit is the longest time for which Replica.copying stays set after the node has reached a majority.
const copyLimit = 5 * margin

func millis(d time.Duration) core.Time { return core.Time(d.Milliseconds()) }

// Close stores the age of the file and closes it. No Manager may use r any more.
func (r *Replica) Close() error {
	r.turn.Lock()
	defer r.turn.Unlock()
	r.readClock()
	return r.disk.close()
}

// readClock reads the clocks. On systems where the uptime stops during a suspend, resuming looks like a
// wall-clock jump, which the register tolerates.
func (r *Replica) readClock() {
	r.now = core.Clock{Wall: core.Time(r.cfg.Now().UnixMilli()), Uptime: millis(time.Since(r.started))}
}

func (r *Replica) age() core.Time { return r.aged + r.now.Uptime }

// attach makes m the manager of r. It must be followed by run.
func (r *Replica) attach(m *Manager) {
	r.turn.Lock()
	r.m, r.beatAt = m, 0
	r.outlets, r.inlets = make(map[string]*outlet), make(map[string]*inlet)
	r.readClock()
	for _, k := range r.calls { // These calls ended with the previous manager, and must not keep their keys busy.
		k.retries, k.next = prepareRetries, nil
	}
	r.node.Abandon()
	r.reroute()
	m.updateStoreMembers(r.node.Members())
	r.disk.advertise()
	if m.watcher != nil {
		r.watcher = m.watcher
		r.node.Replay()
	}
}

// do passes an event to the goroutine of r, unless ctx ends first.
func (r *Replica) do(ctx context.Context, event func()) bool {
	select {
	case r.events <- event:
		return true
	case <-ctx.Done():
		return false
	}
}

// run handles events until ctx ends. All queued events are handled together, so that they share a sync.
func (r *Replica) run(ctx context.Context) {
	defer r.turn.Unlock()
	defer r.reachable.Store(false)
	timer := time.NewTimer(0)
	defer timer.Stop()
	for {
		event := func() {}
		select {
		case <-ctx.Done():
			return
		case <-timer.C:
		case <-r.viewChanged:
			event = r.reroute
		case err := <-r.disk.done:
			event = func() { r.disk.written(err) }
		case event = <-r.events:
		}
		r.readClock()
		event()
		for range len(r.events) {
			r.readClock()
			(<-r.events)()
		}
		timer.Reset(time.Duration(r.step()) * time.Millisecond)
	}
}

// step carries out the effects of the events, and returns how long r may sleep.
func (r *Replica) step() core.Time {
	r.readClock()
	own := r.own
	r.own = nil
	for _, m := range own {
		r.node.Receive(m, r.now)
	}
	beats := r.now.Uptime >= r.beatAt
	if beats {
		r.beat()
	}
	keys, parked := r.begin(r.now.Uptime, len(r.parked) > 0 && r.survey())
	writes := keys[:0]
	for _, key := range keys {
		if r.calls[key].reads {
			r.node.Read(key, r.now)
		} else {
			writes = append(writes, key)
		}
	}
	if len(writes) > 0 {
		r.node.Update(writes, r.now)
		r.beatWithin(beatLater)
	}
	e := r.node.Ready(r.now)
	if r.failed {
		r.failed = false
		r.m.speed.observeFailedWrite()
	}
	check := r.disk.take(e, beats)
	if r.survey() && parked > 0 || len(r.own) > 0 || len(r.again) > 0 {
		return 0
	}
	return min(e.Sleep, r.beatAt-r.now.Uptime, cmp.Or(parked, e.Sleep), cmp.Or(check, e.Sleep))
}

// beat makes the node send beats. Peers do not resend unchanged beats, so it also replays the last beat of each peer.
func (r *Replica) beat() {
	r.beatAt = r.now.Uptime + millis(beatIdle)
	if young := margin - r.age(); young > 0 {
		r.beatAt = r.now.Uptime + young
	} else if r.copying.Load() {
		r.beatWithin(beatLater)
	}
	if list := r.node.Members(); !r.reachable.Load() || r.disk.failed() || r.complete && (list.Version == 0 || !sameSet(list.Nodes, r.configured)) {
		r.beatWithin(beatLater)
	}
	for name, p := range r.routes {
		r.repeatBeat(name, p)
		// Timeouts may mean that a clock was changed, and a skewed clock may have been corrected. Measure again in both
		// cases.
		if r.timedOut || p.skewed {
			if l := r.m.registry.linkAt(p.host); l != nil {
				notify.Send(l.compare)
			}
			r.beatWithin(beatLater)
		}
	}
	r.timedOut = false
	r.node.Beat()
}

func sameSet(list, sorted []string) bool {
	return slices.Equal(slices.Sorted(slices.Values(list)), sorted)
}

func (r *Replica) beatWithin(d time.Duration) {
	d += perExtraPeers(r.m.dialledPeers(), max(d, beatLater/4)) + time.Duration(r.m.confinedPeers())*confinedBeatGap
	r.beatAt = min(r.beatAt, r.now.Uptime+millis(d))
}

// survey records whether a majority would answer a request now. It returns whether a majority is connected, regardless
// of their clocks.
func (r *Replica) survey() (connected bool) {
	list := r.node.Members()
	r.m.updateStoreMembers(list)
	if list.Version != r.logged {
		r.logged = list.Version
		r.log.Info("the members of the store have changed", "nodes", sanitize(strings.Join(slices.Sorted(slices.Values(list.Nodes)), ",")), "version", list.Version)
	}
	accepts := func(node string) bool { return r.reaches(node) && !r.m.isWorker(node) }
	reachable := list.Majority(func(node string) bool { return accepts(node) && !r.routes[node].skewed })
	if r.reachable.Swap(reachable) != reachable {
		if reachable {
			r.joined = r.now.Uptime
		}
		notify.Send(r.m.updates)
	}
	if r.copying.Load() && (r.node.KnowsAllKeys() || reachable && r.now.Uptime-r.joined >= copyLimit) {
		r.copying.Store(false)
	}
	if reachable || !r.m.table.viewNow.Load().Quorate() {
		r.stuck.Store(nil)
	} else if r.stuck.Load() == nil {
		r.stuck.Store(new(time.Now()))
	}
	return reachable || list.Majority(accepts)
}

// owns implements register.Config.Owns. A list of members is agreed only if it has no placeholders.
func (r *Replica) owns(key string) bool {
	if key == register.MembersKey {
		v := r.m.table.viewNow.Load()
		return r.complete && v.IsLeader() && !v.Conflict()
	}
	return r.watcher != nil && r.watcher.Owns(key)
}

// Watch implements store.Store.
func (m *Manager) Watch(w store.Watcher) {
	r := m.replica
	if r == nil {
		return
	}
	done := make(chan struct{})
	event := func() {
		r.watcher = w
		r.node.Replay()
		close(done)
	}
	m.life.Lock() // the goroutine of r neither starts nor stops meanwhile
	defer m.life.Unlock()
	switch {
	case m.running:
		r.events <- event
		<-done
	case !m.stopped:
		m.watcher = w
	}
}

// Heard implements store.Store.
func (m *Manager) Heard() (holders map[core.Holder]string, reachable bool) {
	return *m.views.holders.Load(), m.replica != nil && m.replica.reachable.Load()
}

var errStoreOutage = errors.New("the cluster has a quorum, but most of the nodes that store the states of the jobs do not answer, so Leader jobs do not run: " +
	"check disks and clocks; if the membership has changed, start the former members or see yacron2 cluster recover")

// StoreOutage returns an error if the election has a majority, but the store has had none for at least d.
func (m *Manager) StoreOutage(d time.Duration) error {
	if m.replica != nil {
		if since := m.replica.stuck.Load(); since != nil && time.Since(*since) >= d {
			return errStoreOutage
		}
	}
	return nil
}
