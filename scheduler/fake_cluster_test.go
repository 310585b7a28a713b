package scheduler

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/yacron2/yacron2/core"
	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/internal/notify"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/jobspec"
	"github.com/yacron2/yacron2/store"
)

// sharedStore has the values of several coordinators. Its mutex guards them too.
type sharedStore struct {
	outdated bool // the fence also applies to keys that have a value
	mu       sync.Mutex
	values   map[string][]byte
	fence    core.Time     // of keys without a value
	changed  chan struct{} // nil unless a cluster passes the values on

	// cutting is held while a cluster changes its links. Dispatchers cannot read their views meanwhile.
	cutting sync.RWMutex
}

func newSharedStore() *sharedStore { return &sharedStore{values: map[string][]byte{}} }

// fakeCoordinator is a node's backend. It reaches the store while its view has a majority.
type fakeCoordinator struct {
	*sharedStore
	updates chan struct{}

	view      *election.View
	heard     map[core.Holder]string
	watcher   store.Watcher
	seen      map[string][]byte // by the watcher
	wait      time.Duration     // that a write takes
	stalled   bool              // writes fail although the view is fine
	differs   bool              // it reaches the store although its view has no majority
	behind    bool              // the store is not connected yet although the view has a majority
	woken     chan struct{}     // unless it is nil, a write that fails first waits for the next view
	noRoomFor string            // a key that it refuses
	writes    int               // calls of Update

	answer    func(election.Firing) election.Verdict // to the claim of a one-shot
	claimWait time.Duration
	asked     []election.Firing
	ran       map[string]bool
	marks     []string
	fail      error // of MarkRebootRan
}

func granted(election.Firing) election.Verdict { return election.Verdict{Outcome: election.Granted} }

func newFakeCoordinator(v *election.View) *fakeCoordinator { return newSharedStore().connect(v) }

func (s *sharedStore) connect(v *election.View) *fakeCoordinator {
	return &fakeCoordinator{
		sharedStore: s, updates: make(chan struct{}, 1), view: v,
		seen: map[string][]byte{}, ran: map[string]bool{}, answer: granted,
	}
}

func (s *sharedStore) locked(f func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	f()
}

func (c *fakeCoordinator) Start(context.Context) error  { return nil }
func (c *fakeCoordinator) Resign(context.Context) error { return nil }
func (c *fakeCoordinator) Stop(context.Context) error   { return nil }
func (c *fakeCoordinator) Updates() <-chan struct{}     { return c.updates }

func (c *fakeCoordinator) View() (v *election.View) {
	c.cutting.RLock()
	defer c.cutting.RUnlock()
	c.locked(func() { v = c.view })
	return v
}

func (c *fakeCoordinator) Heard() (heard map[core.Holder]string, reachable bool) {
	c.locked(func() { heard, reachable = c.heard, c.view.Quorate() && !c.behind || c.differs })
	return heard, reachable
}

func (c *fakeCoordinator) MakeContact(context.Context) (time.Duration, error) {
	if _, reachable := c.Heard(); !reachable {
		return 0, errNoAnswer
	}
	return 0, nil
}

// Absence agrees with the node that asks, because the links between fake coordinators work in both directions or not at all.
func (c *fakeCoordinator) Absence(ctx context.Context, _ core.Holder) (time.Duration, error) {
	_, err := c.MakeContact(ctx)
	return 48 * time.Hour, err
}

func (c *fakeCoordinator) set(v *election.View) {
	c.locked(func() {
		if c.view = v; c.woken != nil {
			close(c.woken)
			c.woken = make(chan struct{})
		}
	})
	notify.Send(c.updates)
}

func (c *fakeCoordinator) stall(on bool) { c.locked(func() { c.stalled = on }) }

func (c *fakeCoordinator) answers(f func(election.Firing) election.Verdict) {
	c.locked(func() { c.answer = f })
}

func delay(ctx context.Context, d time.Duration) {
	select {
	case <-ctx.Done():
	case <-time.After(d):
	}
}

func (c *fakeCoordinator) Update(ctx context.Context, keys []string, change store.Change) []error {
	reads, next, errs := make([]store.Read, len(keys)), make([][]byte, len(keys)), make([]error, len(keys))
	var down bool
	var woken chan struct{}
	var takes time.Duration
	c.locked(func() {
		c.writes, down, woken, takes = c.writes+1, c.stalled || !c.view.Quorate(), c.woken, c.wait
		for i, key := range keys {
			lease := c.view.Lease()
			if reads[i].Value = c.values[key]; len(reads[i].Value) == 0 || lease != nil || c.outdated {
				reads[i].Fence = c.fence
			}
			if lease != nil && lease.Leading {
				reads[i].Token = 1
			}
		}
	})
	if down && woken != nil {
		select {
		case <-woken:
		case <-ctx.Done():
		}
	}
	if down {
		return slices.Repeat([]error{errors.New("the store does not answer")}, len(keys))
	}
	for i, key := range keys {
		next[i], errs[i] = change(key, reads[i])
	}
	delay(ctx, takes)
	c.locked(func() {
		for i, key := range keys {
			if !bytes.Equal(c.values[key], reads[i].Value) {
				errs[i] = errors.New("another node has written first")
			} else if key == c.noRoomFor {
				errs[i] = store.ErrTooLarge
			} else if errs[i] == nil {
				c.values[key], c.seen[key] = next[i], next[i]
			}
		}
	})
	notify.Send(c.changed)
	return errs
}

func (c *fakeCoordinator) Watch(w store.Watcher) {
	c.locked(func() { c.watcher, c.seen = w, map[string][]byte{} })
	c.tell()
}

// tell passes the values that are new to the watcher.
func (c *fakeCoordinator) tell() {
	var news map[string][]byte
	var w store.Watcher
	c.locked(func() {
		if w = c.watcher; w != nil && !c.stalled && c.view.Quorate() {
			news = maps.Clone(c.values)
			maps.DeleteFunc(news, func(key string, value []byte) bool { return bytes.Equal(value, c.seen[key]) })
		}
	})
	for key, value := range news {
		w.Observe(key, value)
		c.locked(func() { c.seen[key] = value })
	}
	if len(news) > 0 {
		c.tell() // a write may have overtaken them
	}
}

func (c *fakeCoordinator) Claim(ctx context.Context, firings []election.Firing) (verdicts []election.Verdict) {
	var answer func(election.Firing) election.Verdict
	c.locked(func() { c.asked, answer = append(c.asked, firings...), c.answer })
	delay(ctx, c.claimWait)
	for _, f := range firings {
		verdicts = append(verdicts, answer(f))
	}
	return verdicts
}

func (c *fakeCoordinator) RebootRan(job string) (ran bool) {
	c.locked(func() { ran = c.ran[job] })
	return ran
}

func (c *fakeCoordinator) MarkRebootRan(_ context.Context, job string) error {
	if c.fail == nil {
		c.locked(func() { c.marks, c.ran[job] = append(c.marks, job), true })
	}
	return c.fail
}

// The nodes of a cluster. Tests with one Dispatcher are b.
var nodeNames = []string{"a", "b", "c"}

const me = "b"

// viewOf returns the view of a node that can't reach some others.
func viewOf(node string, gone ...string) *election.View {
	s := election.State{
		Backend: "gossip", NodeName: node, InstanceID: "i" + node, JobSetID: "v1:x", ElectLeader: true,
		Distribution: election.SingleLeader, ConfiguredSize: 3, Rounds: 10,
	}
	for _, n := range nodeNames {
		p := election.Peer{Host: n + ":1", NodeName: n, InstanceID: "i" + n, LastSeen: time.Now(), JobSetID: "v1:x", Status: election.StatusUnreachable}
		if !slices.Contains(gone, n) {
			p.Status, p.DeclaredSize, p.DeclaredPolicy = election.StatusAgreed, 3, election.SingleLeader
			for _, other := range nodeNames {
				p.Members = append(p.Members, election.Member{NodeName: other, InstanceID: "i" + other, Agreed: true})
				if other != n && !slices.Contains(gone, other) {
					p.MutualAgreeing = append(p.MutualAgreeing, other)
				}
			}
			p.QuorateVouched = p.MutualAgreeing
		}
		if n != node {
			s.Peers = append(s.Peers, p)
		}
	}
	return election.NewView(s)
}

// following is b's view while a leads, leading while a is gone, and cutOff without a majority.
func following() *election.View { return viewOf(me) }
func leading() *election.View   { return viewOf(me, "a") }
func cutOff() *election.View    { return viewOf(me, "a", "c") }

// withJobSet returns a view in which all nodes have a job set.
func withJobSet(id string, v *election.View) *election.View {
	s := v.State()
	s.JobSetID, s.Peers = id, slices.Clone(s.Peers)
	for i := range s.Peers {
		s.Peers[i].JobSetID = id
	}
	return election.NewView(s)
}

// cluster has three agents. Those that are connected get each other's states and records after a millisecond.
type cluster struct {
	*sharedStore
	a, b, c      *harness
	t            *testing.T
	jobs         []*jobspec.Job
	apart        []*harness // each is cut off from all others
	losesRecords bool       // the nodes share only the states
}

// inCluster runs a test in fake time with three agents that begin has yet to start.
func inCluster(t *testing.T, test func(t *testing.T, c *cluster)) {
	synctest.Test(t, func(t *testing.T) {
		c := &cluster{sharedStore: newSharedStore(), t: t}
		c.changed = make(chan struct{}, 1)
		c.a, c.b, c.c = c.node("a", history.NewMemory()), c.node("b", history.NewMemory()), c.node("c", history.NewMemory())
		go func() {
			for {
				select {
				case <-t.Context().Done():
					return
				case <-c.changed:
				}
				delay(t.Context(), time.Millisecond)
				c.exchange()
			}
		}()
		test(t, c)
	})
}

func (c *cluster) node(name string, db *history.DB) *harness {
	h := newHarness(c.t, name, db)
	h.co, h.durable, h.cfg.ClockSet = c.connect(viewOf(name)), true, make(chan struct{})
	db.Replica.OnChange(func() { notify.Send(c.changed) })
	return h
}

func (c *cluster) nodes() []*harness { return []*harness{c.a, c.b, c.c} }

// exchange does the work of the replicator and of the store's watch.
func (c *cluster) exchange() {
	var connected, senders []*harness
	c.locked(func() {
		connected = slices.DeleteFunc(c.nodes(), func(h *harness) bool { return slices.Contains(c.apart, h) })
		if !c.losesRecords {
			senders = connected
		}
	})
	for _, to := range connected {
		for _, from := range senders {
			for replicaID := range from.history.Replica.Marks() {
				b := from.history.Replica.Batch(replicaID, to.history.Replica.Marks()[replicaID], 1<<30)
				b.Node = cmp.Or(b.Node, from.node())
				news, _ := to.history.Replica.Merge(b)
				to.OnRemoteRecords(news)
			}
			current, _ := from.history.ReplicaID()
			ofFormerReplica := func(run *history.Run, replicaID string) bool { return run.Node == from.node() && replicaID != current }
			for _, lost := range to.history.Replica.LoseRuns(ofFormerReplica) {
				to.OnRemoteRecords([]history.Entry{{Run: &lost}})
			}
		}
		to.co.tell()
	}
}

// begin starts the agents, apart from those that are cut off.
func (c *cluster) begin(jobs ...*jobspec.Job) {
	c.jobs = jobs
	c.cut(c.apart...)
	for _, h := range c.nodes() {
		if !slices.Contains(c.apart, h) {
			h.begin(true, h.co, jobs...)
		}
	}
}

// cut cuts nodes off, and connects the others. All nodes get the records and the new views in one step. Otherwise, a
// record could wake the previous leader, which would compete with the next leader for the work.
func (c *cluster) cut(apart ...*harness) {
	c.cutting.Lock()
	defer c.cutting.Unlock()
	c.locked(func() { c.apart = apart })
	c.exchange()
	for _, h := range c.nodes() {
		var gone []string
		heard := make(map[core.Holder]string)
		for _, other := range c.nodes() {
			if other != h && (slices.Contains(apart, h) || slices.Contains(apart, other)) {
				gone = append(gone, other.node())
			} else {
				heard[other.me] = other.node()
			}
		}
		c.locked(func() { h.co.heard = heard })
		h.co.set(viewOf(h.node(), gone...))
	}
	notify.Send(c.changed)
}

// wipe replaces node a by one that has lost its disk.
func (c *cluster) wipe() {
	c.cut(c.a)
	c.a.stop()
	next := c.node("a", history.NewMemory())
	next.runner.starts = c.a.runner.all()
	c.locked(func() { c.a = next })
	c.cut()
	next.begin(true, next.co, c.jobs...)
}

// ran checks the starts of a job, by node. Each is the node, the firing and the attempt.
func (c *cluster) ran(job string, want ...string) {
	c.t.Helper()
	var got []string
	for _, h := range c.nodes() {
		for _, text := range h.firings(job) {
			got = append(got, h.node()+" "+text)
		}
	}
	equal(c.t, "starts of "+job, got, want)
}

// heldBy returns the view of a lease that a node holds.
func heldBy(node string) *election.View {
	return election.NewView(election.State{Backend: "etcd", NodeName: me, ElectLeader: true,
		Lease: &election.Lease{Fresh: true, Holder: node, HolderID: node, Leading: node == me, Own: node == me}})
}

// reload gives all nodes new jobs.
func (c *cluster) reload(jobs ...*jobspec.Job) {
	c.jobs = jobs
	for _, h := range c.nodes() {
		h.Apply(Plan{Elect: true, Jobs: jobs})
	}
}
