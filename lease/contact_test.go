package lease

import (
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/internal/timing"
	"github.com/yacron2/yacron2/test/lib/contacttest"
)

// The hosts of the contact tests.
const (
	runnerHost   = "runner"
	observerHost = "observer"
	storeHost    = "store"
)

func TestContactConformance(t *testing.T) {
	for name, c := range map[string]struct {
		nodes    []string // The first node gets the lease.
		noExpiry bool
	}{
		"observer leads":                      {nodes: []string{observerHost, runnerHost}},
		"runner leads":                        {nodes: []string{runnerHost, observerHost}},
		"runner leads and challenger expires": {nodes: []string{runnerHost, observerHost}, noExpiry: true},
	} {
		t.Run(name, func(t *testing.T) {
			contacttest.Run(t, contacttest.Setup{
				Nodes: c.nodes, Witnesses: []string{storeHost}, Runner: runnerHost, Observer: observerHost,
				Prepare: func(t *testing.T, network *contacttest.Network) contacttest.StartFunc {
					return (&contactCluster{t: t, world: newMemory(c.noExpiry, simTTL), network: network}).start
				},
			})
		})
	}
}

// contactCluster connects processes to a store through the network of package contacttest.
type contactCluster struct {
	t         *testing.T
	world     *memory
	network   *contacttest.Network
	processes int
}

func (c *contactCluster) start(p contacttest.Process) contacttest.Node {
	c.processes++
	s := c.world.openAs(c.processes, Identity{NodeName: p.Name, InstanceID: fmt.Sprintf("%032x", c.processes)})
	s.toStore = c.link(p.Name, storeHost)
	s.fromStore = c.link(storeHost, p.Name)
	s.Records.KV = laggingWatch{KV: s, deliver: c.link(runnerHost, p.Name)}

	booted := time.Now().Add(-time.Hour) // The host has been up for longer than the process.
	m, err := New(Config{
		Backend: "memory", Identity: s.who, Holder: p.Holder, JobSet: JobSet{ID: p.JobSetID}, Timing: simTiming(), Store: s,
		Now: p.Now, Clock: func() time.Duration { return time.Since(booted) },
	})
	require.NoError(c.t, err)
	require.NoError(c.t, m.Start(c.t.Context()))
	return contactNode{m, s}
}

// link returns a function that carries one message, and reports whether the message has arrived.
func (c *contactCluster) link(from, to string) func(context.Context) bool {
	return func(ctx context.Context) bool {
		return timing.Sleep(ctx, c.network.Latency(from, to)) == nil && c.network.Pass(from, to, ctx.Done())
	}
}

// laggingWatch is a store whose watch can fall behind without an error. Nodes hear each other only through their watches,
// so a cut between the runner and a node stalls that node's watch.
type laggingWatch struct {
	KV
	deliver func(context.Context) bool
}

func (w laggingWatch) Await(ctx context.Context, key string, done func(uint64) bool) error {
	return w.KV.Await(ctx, key, func(revision uint64) bool { return w.deliver(ctx) && done(revision) })
}

type contactNode struct {
	*Manager
	store *memoryStore
}

func (n contactNode) Crash() {
	n.store.setCut(true)
	ended, cancel := context.WithCancel(context.Background())
	cancel()
	_ = n.Stop(ended) // It cannot release the lease.
}

// A removal is not a heartbeat, so it does not delay the end of the absence. The absence must still begin after the
// last heartbeat, even if the removal has overwritten that heartbeat before the observer has seen it.
func TestAbsenceOfARemovedNode(t *testing.T) {
	const beforeRemoval, afterRemoval = 3 * simTTL, 2 * simTTL
	for name, c := range map[string]struct {
		watchStalls bool
		deletesKey  bool
		want        time.Duration
	}{
		"the observer has seen the last heartbeat":   {want: beforeRemoval + afterRemoval},
		"the observer has missed the last heartbeat": {watchStalls: true, want: 0},
		"the key was deleted unnoticed":              {watchStalls: true, deletesKey: true, want: 0},
	} {
		t.Run(name, func(t *testing.T) {
			inWorld(t, func(t *testing.T, world *memory) {
				watch := new(contacttest.Network)
				observerStore := world.open(2)
				observerStore.Records.KV = laggingWatch{KV: observerStore, deliver: func(ctx context.Context) bool {
					return watch.Pass(runnerHost, observerHost, ctx.Done())
				}}
				leader, runner, observer := join(t, world, 0), join(t, world, 1), joinBy(t, observerStore, nil)
				defer leader.stop(t)
				defer observer.stop(t)
				pass(3 * simTTL)
				if c.watchStalls {
					watch.Cut(runnerHost, observerHost)
				}

				_, err := runner.MakeContact(t.Context())
				require.NoError(t, err)
				contactNode{runner.Manager, runner.store}.Crash()
				pass(beforeRemoval)
				require.NoError(t, leader.Remove(t.Context(), runner.store.who.NodeName))
				if c.deletesKey { // as dropBeats does
					key, _ := beatKey(runner.store.who.NodeName)
					require.NoError(t, leader.Update(t.Context(), []string{key}, set(""))[0])
				}
				pass(afterRemoval)

				absence, err := observer.Absence(t.Context(), holderOf(runner.store))
				require.NoError(t, err)
				assert.Equal(t, c.want, absence, "absence")
			})
		})
	}
}
