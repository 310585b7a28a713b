package gossip

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/core"
	"github.com/yacron2/yacron2/core/register"
	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/gossip/states"
	"github.com/yacron2/yacron2/store"
	"github.com/yacron2/yacron2/store/storetest"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// storeNode is a node with a data directory, and a stand-in for its scheduler.
type storeNode struct {
	*testNode
	dir    string
	copies sync.Map   // the values that it has observed
	busy   sync.Mutex // no key is updated twice at once
	asked  chan string
	ended  func()
}

// storeNodes starts nodes that have each other as peers.
func (c *testCluster) storeNodes(hosts ...string) (nodes []*storeNode) {
	for _, h := range hosts {
		nodes = append(nodes, c.storeNode(h))
	}
	for _, n := range nodes {
		n.boot(hosts...)
	}
	return nodes
}

var holders atomic.Uint64

func (c *testCluster) storeNode(host string, change ...func(*Config)) *storeNode {
	n := &storeNode{testNode: c.node(host, change...), dir: c.t.TempDir(), ended: func() {}}
	n.config.Holder = core.Holder(holders.Add(1))
	c.t.Cleanup(n.crash)
	return n
}

// boot starts a process that has the other hosts as peers.
func (n *storeNode) boot(hosts ...string) *storeNode {
	t := n.cluster.t
	r, err := OpenReplica(ReplicaConfig{NodeName: n.config.NodeName, DataDir: n.dir, Now: n.config.Now,
		Logger: testLogger(t).Named(n.host), recoverAfter: 3 * time.Second})
	if err != nil {
		t.Fatal(err)
	}
	n.config.Replica, n.config.InstanceID, n.asked = r, NewInstanceID(), make(chan string, 100)
	n.copies.Clear()
	n.join(hosts)
	n.ended = sync.OnceFunc(func() {
		n.kill()
		_ = r.Close()
	})
	return n
}

func (n *storeNode) join(hosts []string) {
	n.config.Peers = []string{}
	for _, h := range hosts {
		if h != n.host {
			n.config.Peers = append(n.config.Peers, h+testPort)
		}
	}
	m := n.start().Manager
	m.Watch(n)
	m.wg.Go(func() {
		for {
			select {
			case key := <-n.asked:
				n.busy.Lock()
				m.Update(m.ctx, []string{key}, func(_ string, r store.Read) ([]byte, error) { return r.Value, nil })
				n.busy.Unlock()
			case <-m.ctx.Done():
				return
			}
		}
	})
}

// edit replaces the manager, as a reload with other peers does.
func (n *storeNode) edit(hosts ...string) {
	n.kill()
	n.join(hosts)
}

func (n *storeNode) crash() { n.ended() }

func (n *storeNode) wipe() *storeNode {
	n.crash()
	n.dir, n.config.Holder = n.cluster.t.TempDir(), core.Holder(holders.Add(1))
	return n
}

func (n *storeNode) Observe(key string, value []byte) { n.copies.Store(key, string(value)) }
func (n *storeNode) Owns(string) bool                 { return n.config.Replica.m.View().IsLeader() }
func (n *storeNode) Busy() bool                       { return false }

func (n *storeNode) Rewrite(key string) {
	select {
	case n.asked <- key:
	default:
	}
}

// inside calls f on the goroutine of the replica.
func (n *testNode) inside(f func(*Replica)) {
	done := make(chan struct{})
	n.replica.events <- func() { f(n.replica); close(done) }
	<-done
}

// idle reports whether no beat is due soon.
func (r *Replica) idle() bool {
	return r.beatAt-r.now.Uptime > millis(paceInterval(len(r.m.links()), beatLater))
}

func (n *storeNode) list() (list register.Members) {
	n.inside(func(r *Replica) { list = r.node.Members() })
	return list
}

// agree waits until the nodes have an agreed list of the given names.
func agree(names string, nodes ...*storeNode) {
	for _, n := range nodes {
		n.cluster.t.Helper()
		testutil.Await(n.cluster.t, n.host+" has the members "+names, func() bool {
			list := n.list()
			return list.Version > 0 && sameSet(list.Nodes, strings.Fields(names))
		})
	}
}

// try writes the key "k" once.
func (n *storeNode) try(value string) (read store.Read, err error) {
	n.busy.Lock()
	defer n.busy.Unlock()
	err = n.Update(context.Background(), []string{"k"}, func(_ string, r store.Read) ([]byte, error) {
		read = r
		return []byte(value), nil
	})[0]
	return read, err
}

// swap writes the key "k", checks its value before, and returns the fence.
func (n *storeNode) swap(old, value string) (fence core.Time) {
	t := n.cluster.t
	t.Helper()
	testutil.Await(t, n.host+" writes "+value, func() bool {
		read, err := n.try(value)
		fence = max(fence, read.Fence)
		if err == nil {
			require.Contains(t, []string{old, value}, string(read.Value), "%s should read the old or the new value", n.host)
		}
		return err == nil
	})
	return fence
}

// exact is swap for a read that must not be fenced.
func (n *storeNode) exact(old, value string) {
	n.cluster.t.Helper()
	if fence := n.swap(old, value); fence != 0 {
		n.cluster.t.Errorf("%s read %q behind a fence", n.host, old)
	}
}

// has reports whether the node's acceptor has a value of the key "k".
func (n *storeNode) has(value string) (ok bool) {
	n.inside(func(r *Replica) {
		ok = slices.ContainsFunc(r.node.Snapshot().Cells, func(c register.Cell) bool {
			return c.Key == "k" && c.Ballot != register.Ballot{} && string(c.Value) == value // a promise has no value
		})
	})
	return ok
}

func (n *storeNode) holds(value string) {
	n.cluster.t.Helper()
	testutil.Await(n.cluster.t, n.host+" holds "+value, func() bool { return n.has(value) })
}

// spread writes a value again until all nodes have it. A write needs only a majority, and no refill replaces an
// older value on a node that was slow.
func (n *storeNode) spread(value string, nodes []*storeNode) {
	n.cluster.t.Helper()
	for _, other := range nodes {
		testutil.Await(n.cluster.t, other.host+" holds "+value, func() bool {
			if !other.has(value) {
				_, _ = n.try(value)
			}
			return other.has(value)
		})
	}
}

func (n *storeNode) awaitReachable(want bool) {
	n.cluster.t.Helper()
	testutil.Await(n.cluster.t, fmt.Sprintf("%s says reachable: %v", n.host, want), func() bool { _, ok := n.Heard(); return ok == want })
}

func (n *storeNode) refuses() {
	n.cluster.t.Helper()
	n.awaitReachable(false)
	if _, err := n.try("minority"); err == nil {
		n.cluster.t.Fatalf("%s wrote without a majority", n.host)
	}
}

// connected waits until each node can ask all others.
func connected(nodes ...*storeNode) {
	for _, n := range nodes {
		for _, other := range nodes {
			testutil.Await(n.cluster.t, n.host+" reaches "+other.host, func() (ok bool) {
				n.inside(func(r *Replica) { ok = r.reaches(other.config.NodeName) })
				return ok
			})
		}
	}
}

// sever cuts or repairs the links between one group of hosts and another.
func (c *testCluster) sever(how cut, some, others string) {
	for a := range strings.FieldsSeq(some) {
		for b := range strings.FieldsSeq(others) {
			c.wires.set(a, b, how)
			c.wires.set(b, a, how)
		}
	}
}

// written starts a, b and c with an agreed list, and the value "1" on each.
func written(t *testing.T, change ...func(*Config)) (cluster *testCluster, a, b, c *storeNode) {
	cluster = newTestCluster(t, change...)
	nodes := cluster.storeNodes("a", "b", "c")
	agree("a b c", nodes...)
	connected(nodes...)
	nodes[0].swap("", "1")
	for _, n := range nodes {
		n.holds("1")
	}
	return cluster, nodes[0], nodes[1], nodes[2]
}

func TestStoreConformance(t *testing.T) {
	t.Parallel()
	c := newTestCluster(t)
	nodes, turn := c.storeNodes("a", "b", "c"), 0
	storetest.Run(t, []store.Store{nodes[0].Manager, nodes[1].Manager, nodes[2].Manager}, func() {
		n := nodes[turn]
		turn++
		c.sever(cutRefuse, n.host, "a b c")
		n.awaitReachable(false)
		c.sever(0, n.host, "a b c")
		n.awaitReachable(true)
	})
}

func TestNewClusterIsFencedAndARestartIsNot(t *testing.T) {
	t.Parallel()
	began := core.Time(time.Now().UnixMilli())
	nodes := newTestCluster(t).storeNodes("a", "b", "c")
	a := nodes[0]
	a.awaitReachable(true)
	if now := core.Time(time.Now().UnixMilli()); now < began+margin-2 {
		t.Errorf("reachable after %d ms", now-began)
	}
	if fence := a.swap("", "1"); fence < began+margin-2 || fence > core.Time(time.Now().UnixMilli()) {
		t.Errorf("fenced until %d ms after the start", fence-began)
	}
	for _, n := range nodes {
		// A crash must find the age on disk.
		testutil.Await(t, "the age is stored", func() bool {
			data, _ := os.ReadFile(filepath.Join(n.dir, states.Name))
			c, _ := states.Parse(data)
			return c.Age >= margin && len(c.Names) == 2
		})
	}
	a.swap("1", "")
	a.spread("", nodes)
	for _, n := range nodes {
		n.crash()
	}
	nodes[1].boot("a", "b", "c")
	nodes[2].boot("a", "b", "c").exact("", "2") // a removed key is not a forgotten one
}

func TestRollingRestartWithoutDisksStaysExact(t *testing.T) {
	t.Parallel()
	_, a, b, c := written(t)
	for _, n := range []*storeNode{c, a, b} {
		n.wipe().boot("a", "b", "c").holds("1")
	}
	connected(a, b, c)
	c.exact("1", "2")
}

func TestWipedNodeGetsAllValues(t *testing.T) {
	t.Parallel()
	_, _, b, _ := written(t)
	b.wipe().boot("a", "b", "c")
	testutil.Await(t, "b has observed the value", func() bool {
		value, _ := b.copies.Load("k")
		return value == "1"
	})
}

func TestWipedNodeWhileAnotherIsDown(t *testing.T) {
	t.Parallel()
	cluster, a, b, c := written(t)
	cluster.sever(cutRefuse, "a", "b c")
	b.exact("1", "2")
	c.crash()
	wiped := core.Time(time.Now().UnixMilli())
	b.wipe().boot("a", "b", "c")
	a.Watch(nil) // no refill takes the fence
	cluster.sever(0, "a", "b c")
	if fence := a.swap("1", "3"); fence < wiped {
		t.Errorf("the write that b forgot is not fenced: %d, wiped at %d", fence, wiped)
	}
	agree("a b c", b) // although it has never met c
	b.exact("3", "4")
}

func TestStoreGrowsFromOneToFive(t *testing.T) {
	t.Parallel()
	c := newTestCluster(t)
	nodes := c.storeNodes("c")
	agree("c", nodes...)
	nodes[0].swap("", "1")
	for i, hosts := range [][]string{{"c", "d", "a"}, {"c", "d", "a", "b", "e"}} {
		old := nodes
		for _, h := range hosts[len(old):] {
			nodes = append(nodes, c.storeNode(h))
		}
		for _, n := range old {
			n.edit(hosts...)
		}
		for _, n := range nodes[len(old):] {
			n.boot(hosts...)
		}
		agree(strings.Join(slices.Sorted(slices.Values(hosts)), " "), nodes...)
		for _, n := range nodes {
			n.holds(strconv.Itoa(i + 1))
		}
		nodes[len(nodes)-1].exact(strconv.Itoa(i+1), strconv.Itoa(i+2))
	}
	nodes[4].spread("3", nodes)
	nodes[0].crash()
	nodes[1].crash()
	nodes[3].exact("3", "4")
}

func TestDeadNodeIsReplaced(t *testing.T) {
	t.Parallel()
	cluster, a, b, c := written(t)
	c.crash()
	d := cluster.storeNode("d")
	a.edit("a", "b", "d")
	b.edit("a", "b", "d")
	a.exact("1", "2")
	if list := a.list(); list.Version != 1 {
		t.Errorf("the list moved before the name of d was known: %+v", list)
	}
	d.boot("a", "b", "d")
	agree("a b d", a, b, d)
	d.holds("2")
	a.crash()
	d.exact("2", "3")
}

// With majorities of the configured lists, both sides could write.
func TestEditedPeersInAPartition(t *testing.T) {
	t.Parallel()
	cluster, a, b, c := written(t)
	cluster.sever(cutRefuse, "a d e", "b c")
	all := []string{"a", "b", "c", "d", "e"}
	d, e := cluster.storeNode("d"), cluster.storeNode("e")
	a.edit(all...)
	d.boot(all...)
	e.boot(all...)
	cluster.settled(3, "a", "a", "d", "e")
	connected(a, d, e)
	b.exact("1", "2")
	for _, n := range []*storeNode{a, d, e} {
		n.refuses()
	}
	cluster.sever(0, "a d e", "b c")
	b.edit(all...)
	c.edit(all...)
	agree("a b c d e", a, b, c, d, e)
	for _, n := range []*storeNode{a, b, c, d, e} {
		n.holds("2")
	}
	e.exact("2", "3")
}

func TestEditedPeersAfterAMajorityIsGone(t *testing.T) {
	t.Parallel()
	for _, hosts := range []string{"c", "c d e"} {
		t.Run(hosts, func(t *testing.T) {
			t.Parallel()
			cluster, a, b, c := written(t)
			a.crash()
			b.crash()
			c.refuses()
			edited, nodes := core.Time(time.Now().UnixMilli()), []*storeNode{c}
			for _, h := range strings.Fields(hosts)[1:] {
				nodes = append(nodes, cluster.storeNode(h))
			}
			c.edit(strings.Fields(hosts)...)
			for _, n := range nodes[1:] {
				n.boot(strings.Fields(hosts)...)
			}
			agree(hosts, nodes...)
			if fence := c.list().Fence; fence < edited+3000 {
				t.Errorf("fenced until %d ms after the edit", fence-edited)
			}
			c.swap("1", "2")
		})
	}
}

// Each has agreed on its own first list.
func TestClustersThatRanApartBecomeOne(t *testing.T) {
	t.Parallel()
	cluster, a, b, c := written(t)
	d := cluster.storeNodes("d")[0]
	agree("d", d)
	for _, n := range []*storeNode{a, b, c, d} {
		n.edit("a", "b", "c", "d")
	}
	agree("a b c d", a, b, c, d)
	if d.list().Fence == 0 {
		t.Error("the list of d was replaced without a fence")
	}
}

func TestOneProcessOrOneNameIsOneVote(t *testing.T) {
	t.Parallel()
	t.Run("two addresses", func(t *testing.T) {
		t.Parallel()
		c := newTestCluster(t)
		a, b := c.storeNode("a"), c.storeNode("b")
		b.aliases = []string{"b2"}
		b.config.CertFile, b.config.KeyFile = c.issueNames("b", "b", "b2")
		a.boot("b", "b2", "c", "d")
		b.boot("a", "c", "d", "e")
		a.sees("b2", election.StatusAgreed)
		connected(a, b)
		a.refuses()
	})
	t.Run("twins", func(t *testing.T) {
		t.Parallel()
		c := newTestCluster(t)
		all := []string{"a", "b", "b2", "c", "d"}
		a, b := c.storeNode("a").boot(all...), c.storeNode("b").boot(all...)
		connected(a, b)
		twin := c.storeNode("b2", func(c *Config) { c.NodeName = "b" }).boot(all...)
		a.sees("b2", election.StatusAgreed)
		connected(twin)
		a.refuses()
		twin.refuses()
		c.storeNode("c").boot(all...).swap("", "1")
	})
	t.Run("its own address", func(t *testing.T) {
		t.Parallel()
		c := newTestCluster(t)
		a := c.storeNode("a")
		a.aliases = []string{"self"}
		a.config.CertFile, a.config.KeyFile = c.issueNames("a", "a", "self")
		c.wires.listens("", "self")
		agree("a", a.boot("self"))
	})
}

func TestNameHosts(t *testing.T) {
	up := func(host, name string) election.Peer {
		return election.Peer{Host: host, NodeName: name, Status: election.StatusAgreed}
	}
	down := election.Peer{Host: "1", Status: election.StatusUnreachable}
	type names = map[string]string
	for _, c := range []struct {
		name         string
		peers        []election.Peer
		agreed       bool
		before, want names
	}{
		{"remembered", []election.Peer{down}, true, names{"1": "b", "gone": "c"}, names{"1": "b"}},
		{"swapped", []election.Peer{up("1", "c"), up("2", "b")}, true, names{"1": "b", "2": "c"}, names{"1": "c", "2": "b"}},
		{"twin", []election.Peer{up("1", "b"), up("2", "b")}, false, names{"2": "b"}, names{"2": "b"}},
		{"twin of a member that is down", []election.Peer{down, up("2", "b")}, true, names{"1": "b"}, names{"1": "b"}},
		{"twin of a member that is down, without an agreed list", []election.Peer{down, up("2", "b")}, false, names{"1": "b"}, names{"2": "b"}},
		{"twin of this node", []election.Peer{up("1", "a")}, false, names{"1": "b"}, names{}},
	} {
		if got := nameHosts("a", c.peers, c.before, c.agreed); !maps.Equal(got, c.want) {
			t.Errorf("%s: %v, want %v", c.name, got, c.want)
		}
	}
}

func TestNodeWithAFailedDiskProposesButDoesNotAnswer(t *testing.T) {
	t.Parallel()
	_, a, b, c := written(t)
	// The next write replaces the file, and finds a directory in its way.
	obstacle := filepath.Join(a.dir, states.Name+".new")
	if err := os.MkdirAll(filepath.Join(obstacle, "x"), 0o700); err != nil {
		t.Fatal(err)
	}
	failed := func() bool { return strings.Contains(strings.Join(a.Troubles(), ""), "cannot store the states") }
	testutil.Await(t, "the disk fails", func() bool {
		a.Update(t.Context(), []string{"large"}, func(string, store.Read) ([]byte, error) { return make([]byte, 1<<20), nil })
		return failed()
	})
	a.exact("1", "2")
	c.crash()
	b.refuses()
	outage := func() bool { return b.StoreOutage(0) != nil }
	testutil.Await(t, "the election's majority is not mistaken for the store's", outage)
	if err := os.RemoveAll(obstacle); err != nil {
		t.Fatal(err)
	}
	b.exact("2", "3")
	testutil.Await(t, "the outage ends", func() bool { return !outage() })
	if failed() {
		t.Error("the trouble stays")
	}
	a.crash()
	a.boot("a", "b", "c").holds("3")
}

func TestWrongClockIsNotReachable(t *testing.T) {
	t.Parallel()
	c := newTestCluster(t)
	var ahead atomic.Int64
	a := c.storeNode("a", often, func(c *Config) { c.Now = func() time.Time { return time.Now().Add(time.Duration(ahead.Load())) } })
	b := c.storeNode("b").boot("a", "b", "c")
	connected(a.boot("a", "b", "c"), b, c.storeNode("c").boot("a", "b", "c"))
	a.swap("", "1")
	ahead.Store(int64(time.Hour))
	if _, err := a.try("future"); err == nil {
		t.Fatal("a node wrote with a wrong clock")
	}
	a.awaitReachable(false)
	b.swap("1", "2")
	ahead.Store(0)
	a.awaitReachable(true)
	a.swap("2", "3")
}

func TestHeard(t *testing.T) {
	t.Parallel()
	cluster, a, b, c := written(t)
	hears := func(nodes ...*storeNode) {
		t.Helper()
		want := make(map[core.Holder]string)
		for _, n := range nodes {
			want[n.config.Holder] = n.host
		}
		for got, _ := a.Heard(); !maps.Equal(got, want); got, _ = a.Heard() {
			select {
			case <-a.Updates():
			case <-time.After(patience):
				t.Fatalf("a hears %v, want %v", got, want)
			}
		}
	}
	hears(a, b, c)
	b.SetJobSet(JobSet{ID: "v1:other"})
	cluster.sever(cutRefuse, "a", "c")
	a.sees("c", election.StatusUnreachable)
	a.sees("b", election.StatusSyncing)
	hears(a, b, c)
	b.exact("1", "2") // whatever its jobs are
	a.exact("2", "3")
	c.crash()
	hears(a, b)
	b.crash()
	hears(a)
	a.refuses()
}

func TestUpdateRejectsWhatItCannotStore(t *testing.T) {
	t.Parallel()
	c := newTestCluster(t)
	a := c.storeNodes("a")[0]
	a.awaitReachable(true)
	keys := []string{register.MembersKey, strings.Repeat("k", store.MaxKey+1), "large"}
	for i, err := range a.Update(t.Context(), keys, func(string, store.Read) ([]byte, error) { return make([]byte, register.MaxValue+1), nil }) {
		if err == nil {
			t.Errorf("stored %.20q", keys[i])
		}
	}
	b := c.node("b", func(c *Config) { c.ElectLeader = false }).start()
	if err := b.Update(t.Context(), keys[2:], nil)[0]; !errors.Is(err, errNoElection) {
		t.Errorf("without an election: %v", err)
	}
}

// Each message and each beat that is not quiet makes the next beat early.
func TestStoreBecomesIdle(t *testing.T) {
	t.Parallel()
	_, a, b, c := written(t)
	idle := func(nodes ...*storeNode) {
		t.Helper()
		testutil.Await(t, "no beat is due soon", func() bool {
			return !slices.ContainsFunc(nodes, func(n *storeNode) (busy bool) {
				n.inside(func(r *Replica) { busy = !r.idle() })
				return busy
			})
		})
	}
	idle(a, b, c)
	c.crash()
	a.exact("1", "2")
	idle(a, b)
	c.boot("a", "b", "c")
	testutil.Await(t, "c has fetched what it missed", func() bool { value, _ := c.copies.Load("k"); return value == "2" })
	idle(a, b, c)
}
