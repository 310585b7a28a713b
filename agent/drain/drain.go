// Package drain takes nodes out of service for maintenance. Start with [List], which holds an [Entry] for each
// drained node.
//
// The list of drained nodes is a [store.Setting], so any node can change it, on every backend. The election prefers
// the other nodes. A drained node marks its own entry as done when it has handed over and its runs have ended.
package drain

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/internal/notify"
	"github.com/yacron2/yacron2/internal/retry"
	"github.com/yacron2/yacron2/store"
)

// MaxNodes is how many nodes can be drained at once.
const MaxNodes = 256

// ErrTooMany is returned by Drain if MaxNodes are drained.
var ErrTooMany = fmt.Errorf("%d nodes are drained already: undrain the nodes that no longer exist", MaxNodes)

// Entry is one drained node.
type Entry struct {
	Node  string    `json:"node"`
	Since time.Time `json:"since"`
	By    string    `json:"by,omitempty"`
	Done  bool      `json:"done,omitempty"` // it has handed over, and the runs that it had then have ended
}

// value is the stored form of the list.
type value struct {
	Version uint64  `json:"version"`
	Nodes   []Entry `json:"nodes"`
}

// decode returns the empty list for anything else, so that the next change repairs it.
func decode(data []byte) (v value) {
	if json.Unmarshal(data, &v) != nil {
		return value{}
	}
	return v
}

// Config holds the dependencies of a List.
type Config struct {
	Settings  *store.Settings
	Saved     []byte       // what Save was last called with
	Save      func([]byte) // keeps this node's copy across restarts
	Node      func() string
	View      func() *election.View       // nil without a running backend
	AwaitRuns func(context.Context) error // until the runs that this node has been granted have ended
	Logger    hclog.Logger
	// AskVoter makes a voter call Confirm for this node. Only a confined worker needs it, which cannot write the list.
	AskVoter func(ctx context.Context, since time.Time) error
}

// List is this node's side of the list of drained nodes. Its methods are safe for concurrent use.
type List struct {
	cfg     Config
	setting *store.Setting
	changed chan struct{}
	cancel  context.CancelFunc
	worker  sync.WaitGroup

	mu      sync.Mutex
	data    []byte
	value   value
	backend func(nodes []string)
}

// New returns the list as it was saved. It follows the store from now on.
func New(cfg Config) *List {
	l := &List{cfg: cfg, changed: make(chan struct{}, 1), cancel: func() {}, data: cfg.Saved, value: decode(cfg.Saved), backend: func([]string) {}}
	l.setting = cfg.Settings.Keep(store.DrainedSetting, keeper{l})
	return l
}

// Start begins to confirm the drains of this node. The runs of a previous agent must have been adopted.
func (l *List) Start() {
	ctx, cancel := context.WithCancel(context.Background())
	l.cancel = cancel
	l.worker.Go(func() {
		for ctx.Err() == nil {
			l.confirm(ctx)
			select {
			case <-ctx.Done():
			case <-l.changed:
			}
		}
	})
}

// Stop ends what Start has begun. The error is nil.
func (l *List) Stop(context.Context) error {
	l.cancel()
	l.worker.Wait()
	return nil
}

// Attach passes the names of the drained nodes to a backend, now and after each change. It replaces the one before.
func (l *List) Attach(backend func(nodes []string)) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.backend = backend
	l.publish()
}

// publish is called with mu held.
func (l *List) publish() {
	var names []string
	for _, e := range l.value.Nodes {
		names = append(names, e.Node)
	}
	l.backend(names)
}

// Entries returns the drained nodes, in the order in which they were drained. The caller must not change them.
func (l *List) Entries() []Entry {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.value.Nodes
}

// Drain adds a node, unless it is drained. It tries until ctx ends; the change may take effect even then.
func (l *List) Drain(ctx context.Context, node, by string) error {
	return l.change(ctx, node, func(nodes []Entry, i int) ([]Entry, error) {
		switch {
		case i >= 0:
			return nodes, nil
		case len(nodes) >= MaxNodes:
			return nil, ErrTooMany
		}
		return append(nodes, Entry{Node: node, Since: time.Now().UTC().Round(0), By: by}), nil
	})
}

// Undrain removes a node, if it is drained. It tries like Drain.
func (l *List) Undrain(ctx context.Context, node string) error {
	return l.change(ctx, node, func(nodes []Entry, _ int) ([]Entry, error) {
		return slices.DeleteFunc(nodes, func(e Entry) bool { return e.Node == node }), nil
	})
}

func index(nodes []Entry, node string) int {
	return slices.IndexFunc(nodes, func(e Entry) bool { return e.Node == node })
}

// change stores the result of edit, which gets the index of a node, or -1.
func (l *List) change(ctx context.Context, node string, edit func(nodes []Entry, i int) ([]Entry, error)) error {
	return retry.Call(ctx, func(err error) bool { return errors.Is(err, ErrTooMany) }, func() error {
		_, err := l.setting.Update(ctx, func(data []byte) ([]byte, error) {
			v := decode(data)
			next, err := edit(slices.Clone(v.Nodes), index(v.Nodes, node))
			if err != nil || slices.Equal(next, v.Nodes) {
				return data, err
			}
			return json.Marshal(value{v.Version + 1, next})
		})
		return err
	})
}

// confirm marks the entry of this node as done, if there is one.
func (l *List) confirm(ctx context.Context) {
	node, nodes := l.cfg.Node(), l.Entries()
	at := index(nodes, node)
	if at < 0 || nodes[at].Done {
		return
	}
	undrained := func() bool { return !slices.Contains(l.Entries(), nodes[at]) }
	if !retry.Until(ctx, func() bool { return undrained() || handedOver(l.cfg.View()) }) || undrained() || l.cfg.AwaitRuns(ctx) != nil {
		return
	}
	since := nodes[at].Since
	if view := l.cfg.View(); view != nil && view.Confined() {
		retry.Until(ctx, func() bool { return undrained() || l.cfg.AskVoter(ctx, since) == nil })
		return
	}
	_ = l.Confirm(ctx, node, since) // it fails only when the agent stops
}

// Confirm marks the drain of a node as done, if it is the one that began at since. It tries like Drain.
func (l *List) Confirm(ctx context.Context, node string, since time.Time) error {
	return l.change(ctx, node, func(now []Entry, i int) ([]Entry, error) {
		if i >= 0 && now[i].Since.Equal(since) {
			now[i].Done = true
		}
		return now, nil
	})
}

// handedOver reports whether a drained node has given up the lease, or no other node could take it. On gossip the
// view is enough.
func handedOver(v *election.View) bool {
	return v != nil && (v.Lease() == nil || !v.Lease().Leading || v.NeedsNode(v.NodeName(), "", nil))
}

// keeper is the store.Keeper of a List.
type keeper struct{ *List }

func (k keeper) Newest(stored []byte) []byte {
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.value.Version > decode(stored).Version {
		return k.data
	}
	return stored
}

func (k keeper) Agreed(data []byte) error {
	next, node := decode(data), k.cfg.Node()
	k.mu.Lock()
	before := k.value
	if before.Version == next.Version && slices.Equal(before.Nodes, next.Nodes) {
		k.mu.Unlock()
		return nil
	}
	k.data, k.value = data, next
	k.publish()
	k.mu.Unlock()
	k.cfg.Save(data)
	if was, is := index(before.Nodes, node) >= 0, index(next.Nodes, node) >= 0; is && !was {
		k.cfg.Logger.Info("this node is drained: it starts only jobs that no other node can run")
	} else if was && !is {
		k.cfg.Logger.Info("this node is no longer drained")
	}
	notify.Send(k.changed)
	return nil
}
