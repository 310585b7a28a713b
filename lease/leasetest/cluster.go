package leasetest

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/yacron2/yacron2/core"
	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/lease"
	"github.com/yacron2/yacron2/store"
	"github.com/yacron2/yacron2/test/lib/realstore"
	"github.com/yacron2/yacron2/test/lib/testcluster"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// Cluster is several nodes in this process that share one record, each with its own connection to the
// store. The leader grants ten firings a second. The test fails if two nodes lead or a firing is granted
// twice.
type Cluster struct {
	Nodes []*Node

	t      *testing.T
	setup  *Setup
	ledger ledger
	ctx    context.Context
	cancel context.CancelFunc
	wg     sync.WaitGroup
	// tampered takes the record from a healthy holder. It may still report that it leads, but its writes
	// fail.
	tampered atomic.Bool
}

// Node is one member of a Cluster.
type Node struct {
	Client
	lease.Identity
	Manager *lease.Manager

	holder  core.Holder
	stopped atomic.Bool
}

// Leads reports whether the node would run a firing of a Leader job.
func (n *Node) Leads() bool {
	return election.Decide(election.Leader, true, n.Manager.View(), "any").Action == election.Run
}

// Prefers reports whether the node would run a firing of a PreferLeader job.
func (n *Node) Prefers() bool {
	return election.Decide(election.PreferLeader, true, n.Manager.View(), "any").Action == election.Run
}

// links calls do for each of the node's links to the store.
func (n *Node) links(do func(*realstore.Proxy)) {
	for _, l := range n.Links {
		do(l)
	}
}

// Cut resets the node's connections and every new one.
func (n *Node) Cut() { n.links((*realstore.Proxy).Cut) }

// Block drops all traffic and keeps the connections open.
func (n *Node) Block() { n.links((*realstore.Proxy).Block) }

// BlockAnswers lets only the node's requests pass.
func (n *Node) BlockAnswers() { n.links((*realstore.Proxy).BlockAnswers) }

// Heal ends Cut, Block and BlockAnswers.
func (n *Node) Heal() { n.links((*realstore.Proxy).Heal) }

// Stop stops the node gracefully.
func (n *Node) Stop(t *testing.T) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), callTimeout)
	defer cancel()
	n.stopped.Store(true)
	if err := n.Manager.Stop(ctx); err != nil {
		t.Errorf("%s stops: %v", n.NodeName, err)
	}
}

// Start starts n nodes on a record. adjust, unless nil, may change how each is configured.
func Start(t *testing.T, s *Setup, n int, adjust func(i int, cfg *lease.Config)) *Cluster {
	t.Helper()
	c := startIdle(t, s, n, adjust)
	for _, node := range c.Nodes {
		c.wg.Go(func() { c.work(c.ctx, node) })
	}
	return c
}

// startIdle is like Start, but the nodes only take part in the election and do not try to grant firings.
func startIdle(t *testing.T, s *Setup, n int, adjust func(i int, cfg *lease.Config)) *Cluster {
	t.Helper()
	c := &Cluster{t: t, setup: s, ledger: ledger{t: t, given: map[election.Firing]string{}, tokens: map[uint64]string{}}}
	ctx, cancel := context.WithCancel(t.Context())
	c.ctx, c.cancel = ctx, cancel
	for i := range n {
		c.Nodes = append(c.Nodes, c.node(i, adjust))
	}
	// Registered last, so that the nodes stop before their links are closed.
	t.Cleanup(c.close)
	for _, node := range c.Nodes {
		testutil.Must(t, node.Manager.Start(ctx))
	}
	c.wg.Go(func() { c.watch(ctx) })
	return c
}

func (c *Cluster) node(i int, adjust func(int, *lease.Config)) *Node {
	c.t.Helper()
	cfg := lease.Config{Backend: c.setup.Backend, Identity: who(i), Holder: core.Holder(1 + i), //nolint:gosec // i is small
		JobSet: lease.JobSet{ID: "v1:set"}, Timing: c.setup.Timing,
		Logger: logger(c.t).Named(who(i).NodeName)}
	if adjust != nil {
		adjust(i, &cfg)
	}
	node := &Node{Identity: cfg.Identity, holder: cfg.Holder,
		Client: c.setup.Open(c.t, Process{Identity: cfg.Identity, Logger: cfg.Logger, Now: cfg.Now})}
	cfg.Store = node.Store
	var err error
	node.Manager, err = lease.New(cfg)
	if err != nil {
		c.t.Fatal(err)
	}
	return node
}

// close stops all nodes, gracefully unless the test has failed.
func (c *Cluster) close() {
	c.cancel()
	c.wg.Wait()
	ctx, cancel := context.WithTimeout(context.Background(), callTimeout)
	defer cancel()
	var wg sync.WaitGroup
	for _, n := range c.Nodes {
		n.Heal()
		wg.Go(func() {
			if err := n.Manager.Stop(ctx); err != nil {
				c.t.Errorf("%s stops: %v", n.NodeName, err)
			}
		})
	}
	wg.Wait()
}

// work grants due firings while the node leads, as a scheduler does. The state of a job is its newest firing.
func (c *Cluster) work(ctx context.Context, n *Node) {
	tick := time.NewTicker(100 * time.Millisecond)
	defer tick.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		}
		if !n.Leads() {
			continue
		}
		// A firing is due in each tenth of a second.
		now := time.Now().UTC()
		var jobs []string
		for tenth := range 1 + now.Nanosecond()/1e8 {
			jobs = append(jobs, fmt.Sprintf("job-%d", tenth))
		}
		at, newest, tokens := now.Truncate(time.Second), c.ledger.newest(), map[string]uint64{}
		fenced := map[string]bool{}
		errs := n.Manager.Update(ctx, jobs, func(job string, read store.Read) ([]byte, error) {
			next := at.Format(time.RFC3339)
			fenced[job] = at.UnixMilli() <= int64(read.Fence)
			tokens[job] = read.Token
			if read.Token == 0 || next <= string(read.Value) {
				return nil, errors.New("there is nothing to grant")
			}
			return []byte(next), nil
		})
		for i, job := range jobs {
			if errs[i] == nil {
				c.ledger.give(election.Firing{Job: job, At: at}, n.InstanceID, tokens[job], newest, fenced[job])
			}
		}
	}
}

// watch checks continuously that no two nodes lead. A node that leads in two samples also leads between them.
func (c *Cluster) watch(ctx context.Context) {
	tick := time.NewTicker(5 * time.Millisecond)
	defer tick.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		}
		first := c.leaders()
		if len(first) < 2 || c.tampered.Load() {
			continue
		}
		second := c.leaders()
		both := slices.DeleteFunc(first, func(n *Node) bool { return !slices.Contains(second, n) })
		if len(both) > 1 {
			c.t.Errorf("%s and %s lead at the same time", both[0].NodeName, both[1].NodeName)
			return
		}
	}
}

func (c *Cluster) leaders() []*Node {
	var leaders []*Node
	for _, n := range c.Nodes {
		if n.Leads() {
			leaders = append(leaders, n)
		}
	}
	return leaders
}

// eventually waits for a condition, for three lease durations longer than usual.
func (c *Cluster) eventually(what string, check func() error) {
	c.t.Helper()
	testcluster.EventuallyWithin(c.t, testcluster.Patience+3*c.setup.Timing.Duration, what, check)
}

// AwaitLeader waits until one of the given nodes leads and the others recognise it. Without arguments, it uses all
// nodes. It returns the leader and the time that it waited.
func (c *Cluster) AwaitLeader(among ...*Node) (*Node, time.Duration) {
	c.t.Helper()
	if len(among) == 0 {
		among = c.Nodes
	}
	among = slices.DeleteFunc(slices.Clone(among), func(n *Node) bool { return n.stopped.Load() })
	var leader *Node
	start := time.Now()
	c.eventually("one node leads", func() error {
		leaders := c.leaders()
		if len(leaders) != 1 || !slices.Contains(among, leaders[0]) {
			return fmt.Errorf("%d nodes lead", len(leaders))
		}
		leader = leaders[0]
		for _, n := range among {
			if v := n.Manager.View(); !v.Quorate() || v.Lease().Holder != leader.NodeName {
				return fmt.Errorf("%s sees %q lead", n.NodeName, v.Lease().Holder)
			}
		}
		return nil
	})
	return leader, time.Since(start)
}

// AwaitNone waits until none of the nodes runs Leader jobs, and each of them runs
// PreferLeader jobs: they cannot reach the store.
func (c *Cluster) AwaitNone(nodes ...*Node) {
	c.t.Helper()
	c.eventually("Leader jobs stay idle, PreferLeader jobs run", func() error {
		var errs []error
		for _, n := range nodes {
			if n.Leads() || !n.Prefers() {
				errs = append(errs, fmt.Errorf("%s: Leader jobs %t, PreferLeader jobs %t", n.NodeName, n.Leads(), n.Prefers()))
			}
		}
		return errors.Join(errs...)
	})
}

// AwaitIdle waits until no node runs Leader jobs.
func (c *Cluster) AwaitIdle() {
	c.t.Helper()
	c.eventually("Leader jobs stay idle", func() error {
		if leaders := c.leaders(); len(leaders) > 0 {
			return fmt.Errorf("%s leads", leaders[0].NodeName)
		}
		return nil
	})
}

// AwaitFirings waits until firings that become due from now on are granted.
func (c *Cluster) AwaitFirings() {
	c.t.Helper()
	from := time.Now().UTC()
	c.eventually("firings run", func() error {
		if n := c.ledger.since(from); n < 10 {
			return fmt.Errorf("%d were given since", n)
		}
		return nil
	})
}

// ledger records which process each firing was granted to.
type ledger struct {
	t *testing.T

	mu     sync.Mutex
	given  map[election.Firing]string
	tokens map[uint64]string
	top    uint64 // the highest token of any grant
}

// newest returns the highest token of any grant so far.
func (l *ledger) newest() uint64 {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.top
}

// give records a grant. newest is the highest token at the start of the update: an older holder must not
// get a grant after that. A fenced firing is recorded but not started, so it may duplicate an earlier grant.
func (l *ledger) give(f election.Firing, instance string, token, newest uint64, fenced bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if token < newest {
		l.t.Errorf("%s was given %s at %s with the token %d, after one with %d", instance, f.Job, f.At.Format(time.TimeOnly), token, newest)
	}
	l.top = max(l.top, token)
	if other, taken := l.given[f]; taken && !fenced {
		l.t.Errorf("%s at %s was given to %s and to %s", f.Job, f.At.Format(time.TimeOnly), other, instance)
	}
	l.given[f] = instance
	if token == 0 {
		l.t.Errorf("%s was given a firing without a token", instance)
	}
	if other, known := l.tokens[token]; known && other != instance {
		l.t.Errorf("%s and %s were given firings with the same token %d", other, instance, token)
	}
	l.tokens[token] = instance
}

// since counts the firings after the given time.
func (l *ledger) since(from time.Time) int {
	l.mu.Lock()
	defer l.mu.Unlock()
	n := 0
	for f := range l.given {
		if f.At.After(from) {
			n++
		}
	}
	return n
}
