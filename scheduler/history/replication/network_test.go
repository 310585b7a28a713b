package replication

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/yacron2/yacron2/scheduler/history"
)

// network connects nodes in memory.
type network struct {
	mu    sync.Mutex // guards what follows
	nodes []*node
	asked map[string]int // messages by receiver

	perByte time.Duration // how long a message takes
	largest int           // bytes of a request and its answer
}

// node is one process with its records.
type node struct {
	*Replicator
	name string
	db   *history.DB
	net  *network

	// Guarded by net.mu.
	down    bool
	answers func(ctx context.Context) error // before each answer; nil: at once
	learnt  []history.Entry
	seen    history.Seen // what it tells the others about itself
}

func newNetwork(t *testing.T, names ...string) *network {
	net := &network{asked: make(map[string]int)}
	for _, name := range names {
		net.start(t, name)
	}
	return net
}

// start adds a node and notifies all others.
func (net *network) start(t *testing.T, name string) *node {
	n := &node{name: name, db: history.NewMemory(), net: net}
	cfg := configOf(name, n.db)
	cfg.OnRemoteRecords = func(news []history.Entry) {
		net.mu.Lock()
		defer net.mu.Unlock()
		n.learnt = append(n.learnt, news...)
	}
	cfg.Seen = func() *history.Seen {
		net.mu.Lock()
		defer net.mu.Unlock()
		seen := n.seen
		return &seen
	}
	n.Replicator = New(cfg)
	t.Cleanup(func() { n.Stop(t.Context()) })
	net.mu.Lock()
	net.nodes = append(net.nodes, n)
	net.mu.Unlock()
	n.Connect(n)
	net.set(n, false)
	return n
}

// set connects a node to the others, or takes it away.
func (net *network) set(n *node, down bool) {
	net.mu.Lock()
	n.down = down
	others := slices.Clone(net.nodes)
	net.mu.Unlock()
	for _, other := range others {
		if other != n && !down {
			n.Met(other.name)
			other.Met(n.name)
		}
	}
}

// Reachable implements Network.
func (n *node) Reachable() (peers []Peer) {
	n.net.mu.Lock()
	defer n.net.mu.Unlock()
	for _, other := range n.net.nodes {
		if other != n && !other.down && !n.down {
			peers = append(peers, Peer{Process: other.name, Node: other.name})
		}
	}
	return peers
}

// Trusted implements Network.
func (n *node) Trusted() []Peer { return n.Reachable() }

// Find implements Network.
func (n *node) Find(process string) (Peer, bool) {
	p := Peer{Process: process, Node: process}
	return p, slices.Contains(n.Reachable(), p)
}

// FindConfined implements Network.
func (n *node) FindConfined(string) (Peer, bool) { return Peer{}, false }

// Ask implements Network.
func (n *node) Ask(ctx context.Context, process string, body json.RawMessage) (json.RawMessage, error) {
	n.net.mu.Lock()
	n.net.asked[process]++
	i := slices.IndexFunc(n.net.nodes, func(other *node) bool { return other.name == process && !other.down })
	if i < 0 || n.down {
		n.net.mu.Unlock()
		return nil, errors.New("unreachable")
	}
	other := n.net.nodes[i]
	answers := other.answers
	n.net.mu.Unlock()
	if answers != nil {
		ctx, cancel := context.WithTimeout(ctx, 5*time.Second) // like a request of gossip that makes no progress
		defer cancel()
		if err := answers(ctx); err != nil {
			return nil, err
		}
	}
	const limit = 900_000 // gossip.MaxBody
	if len(body) > limit {
		return nil, errors.New("the request is too large")
	}
	answer, err := other.Serve(n.name, body)
	n.net.mu.Lock()
	n.net.largest = max(n.net.largest, len(body)+len(answer))
	takes := time.Duration(len(body)+len(answer)) * n.net.perByte
	n.net.mu.Unlock()
	wait(takes)
	if len(answer) > limit {
		return nil, errors.New("the answer is too large")
	}
	return answer, err
}

// run records a run on a node.
func (n *node) run(id string) {
	at := time.Now()
	n.db.AddStarted(history.Run{ID: id, Job: "j", Node: n.name, Firing: at, StartedAt: at})
	n.db.AddRun(history.Run{ID: id, Job: "j", Node: n.name, Firing: at, StartedAt: at, FinishedAt: at, Outcome: history.Failure,
		Output: []history.Line{{Stream: "stderr", Text: "output of " + id}}})
}

// knows fails the test unless the node has exactly these runs, within a second of fake time.
func (n *node) knows(t *testing.T, want ...string) {
	t.Helper()
	wait(time.Second)
	synctest.Wait()
	var got []string
	for _, r := range n.db.ClusterRuns("j", 50) {
		got = append(got, r.ID)
	}
	slices.Sort(got)
	if !slices.Equal(got, want) {
		t.Errorf("%s knows the runs %v, want %v", n.name, got, want)
	}
	if running := n.db.ClusterStarted(); len(running) > 0 {
		t.Errorf("%s knows of running jobs: %+v", n.name, running)
	}
}

var errRefused = errors.New("refused")

// names returns the IDs of some runs in order.
func names(prefix string, n int) []string {
	all := make([]string, n)
	for i := range all {
		all[i] = fmt.Sprintf("%s%02d", prefix, i)
	}
	return all
}

// wait lets time pass on the clock of the test's bubble.
func wait(d time.Duration) { time.Sleep(d) } //nolint:forbidigo // nothing else moves that clock

// configOf returns the configuration of a node whose callbacks do nothing.
func configOf(name string, db *history.DB) Config {
	return Config{
		Node: func() string { return name }, History: db, Logger: hclog.NewNullLogger(), Output: db.Output,
		OnRemoteRecords: func([]history.Entry) {},
		Seen:            func() *history.Seen { return new(history.Seen) },
		Answer:          func(string, json.RawMessage) (json.RawMessage, error) { return nil, nil },
		Votes:           func(string) bool { return true },
		Compared:        func(string) {},
		Members:         func() []string { return nil },
		Removed:         func(string) bool { return false },
		Paused:          func([]history.ClusterPause) {},
		Jobs:            func() []string { return nil },
	}
}
