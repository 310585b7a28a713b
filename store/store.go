// Package store defines the interface between the scheduler and the backends that persist the states of
// package core. Start with [Store]. A [Watcher] receives changes, and [Settings] keeps other cluster-wide
// values in the same store.
//
// A store maps keys to small values that change only by compare-and-swap. There are five: [Local], the
// registers of package gossip, and etcd, Consul and Kubernetes in package lease. Package storetest checks
// them all against this contract.
package store

import (
	"context"
	"errors"
	"time"

	"github.com/yacron2/yacron2/core"
)

// OutageGrace is how long a store may lack a majority before that is a trouble. New nodes are silent for a moment.
const OutageGrace = 10 * time.Second

// MaxKey is the length limit of a key, in bytes. A key may contain any bytes.
const MaxKey = 600

// ErrTooLarge means that there is no room for the value of one key. Other keys can still be written.
var ErrTooLarge = errors.New("the state is too large for the store")

// ErrNotPermitted means that this node is a confined worker which may not write one key. It can still write others.
var ErrNotPermitted = errors.New("the voters do not let this confined worker write the state")

// Store keeps the values. Its methods are safe for concurrent use, and it holds no lock of its own while it
// calls a Change or a Watcher.
type Store interface {
	// Update replaces the value of each key with the result of change, atomically for each key. It may call
	// change several times for a key, and only the last result can have been stored. It returns one error for
	// each key: nil if that result is stored and durable. After an error it may or may not be, also later; the
	// next successful Update of the key settles that.
	//
	// Update returns within a few seconds (15 on a slow lease store), or when ctx ends, and never calls change afterwards. The keys are
	// distinct, and no other call of this process is updating one of them.
	Update(ctx context.Context, keys []string, change Change) []error

	// Watch replaces the Watcher. The store passes it a copy of each value that it has, and from then on each
	// value that another process writes, at least the newest one, usually within a second.
	Watch(w Watcher)

	// Heard returns the journals whose agents are known to be running, with the names of their nodes, and whether
	// this node can expect an Update to succeed. It does not block, and the caller does not change the map.
	Heard() (holders map[core.Holder]string, reachable bool)
}

// Reader is a Store in which updates of a key abort each other even if they leave its value as it is.
type Reader interface {
	// Read returns the stored value of a key, and disturbs no update. It counts as an update of this process, but
	// settles no earlier one. It may fail until an Update has succeeded.
	Read(ctx context.Context, key string) ([]byte, error)
}

// Change returns the value that is to replace one that was read, and must not modify it afterwards. An empty result
// removes the key. After an error nothing is written for that key, and Update returns the error.
type Change func(key string, read Read) ([]byte, error)

// Read is the value of a key.
type Read struct {
	Value []byte // empty if there is none; it must not be changed
	// Fence is not 0 if firings up to this instant may have been granted without a trace in Value, for example
	// because the store has lost writes.
	Fence core.Time
	// Token is the fencing token of the lease if the write succeeds only while this process holds that lease.
	// It is 0 otherwise, and always on gossip.
	Token uint64
}

// Watcher is the scheduler's side of a store. Its methods return quickly.
type Watcher interface {
	// Observe takes a copy of a value, which is empty if the key was removed. The copy may be old, and on gossip
	// it may never reach a majority. The newest comes last.
	Observe(key string, value []byte)
	// Owns reports whether this node looks after a key.
	Owns(key string) bool
	// Rewrite asks for an Update of a key, even if its value stays the same.
	Rewrite(key string)
	// Busy reports whether other nodes have to know that this one is alive, because a value names its journal.
	Busy() bool
}
