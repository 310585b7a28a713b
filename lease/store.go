package lease

import (
	"context"
	"errors"
	"time"

	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/store"
)

// ClockMargin is how much earlier than the store a holder considers its lease over.
const ClockMargin = time.Second

// Errors that a Store returns when the server has given a definite answer.
var (
	// ErrHeld: another process was faster to acquire the record.
	ErrHeld = errors.New("another node holds the lease")
	// ErrLockDelay: the record is free, but the store does not allow acquiring it yet.
	ErrLockDelay = errors.New("the lease cannot be acquired until its lock delay has passed")
	// ErrLost: this process definitely no longer holds the record.
	ErrLost = errors.New("lease lost")
	// ErrFull: the store rejects writes for lack of space.
	ErrFull = errors.New("the store has no space left")
)

// BeatPrefix begins the key of each node's heartbeat. The node's name follows, or its hash.
const BeatPrefix = "\x00node/"

// States is the part of a Store that keeps the values of [store.Store]. The Manager merges concurrent
// updates, limits their time, fills in Read.Token, writes the heartbeats as ordinary keys, and calls the Watcher.
type States interface {
	// Update is store.Store.Update. It is never called concurrently, and tries again after a lost
	// compare-and-swap until ctx ends. It sets Read.Value and Read.Fence, and calls change on the caller's
	// goroutine. A result that equals the value need not be written, but the value must be confirmed as current.
	//
	// If hold is not nil, each write succeeds only while the hold lasts. The error for a key is the error from
	// change, ErrLost, ErrFull, store.ErrTooLarge or the error of a failed request.
	Update(ctx context.Context, hold *Hold, keys []string, change store.Change) []error
	// Changes waits until other processes have written or removed values since the last successful call, and returns
	// their keys. The result includes changes that Update noticed first. The first call reads the store, and returns
	// all keys without waiting. Changes is never called concurrently.
	Changes(ctx context.Context) (keys []string, err error)
	// Peek returns the newest value of a key that this process has read or written, without a request. It does
	// not wait for Update or Changes, and the caller does not change the result.
	Peek(key string) []byte
	// PeekKeys returns the keys with a prefix for which Peek has a value, in any order.
	PeekKeys(prefix string) []string
}

// Store gives one process access to the leader record and related data in a coordination store. All
// methods are safe for concurrent use and return when ctx ends; Acquire, Renew and Release are never
// called concurrently. Any error other than the sentinels above means that the outcome is unknown: the
// store was unreachable, timed out or rejected the credentials. Errors are logged and shown to users, so
// they must name the failure and the remedy and contain no secrets.
//
// Any goroutine that a Store keeps running between calls must end in Close.
type Store interface {
	States

	// Read returns the current record and related data, never from a cache that may be stale.
	Read(ctx context.Context) (Snapshot, error)
	// Acquire makes this process the holder if the record still matches seen: free, unchanged (in stores
	// whose records do not expire), or held by this process. It returns ErrHeld if another process acquired
	// it first, and ErrLockDelay if the store does not allow acquisition yet.
	Acquire(ctx context.Context, seen Record) (Hold, error)
	// Renew extends the hold, possibly by a different duration. It returns ErrLost if the hold has
	// ended.
	Renew(ctx context.Context, hold Hold) (Hold, error)
	// Release frees the record immediately and marks it as released voluntarily. It returns ErrLost if the
	// hold had already ended.
	Release(ctx context.Context, hold Hold) error
	// Watch calls changed, from one goroutine at a time, whenever another process may
	// have changed the record, until ctx ends or the store ends the watch
	// with an error. A store that cannot watch waits for the end of ctx. Watching makes
	// takeovers faster; nothing relies on it.
	Watch(ctx context.Context, changed func()) error

	// ClaimReboot grants this process each @reboot job that no other process has run under the job-set ID. One atomic
	// write checks that the hold is valid and records that the jobs ran. On success, ClaimReboot returns one verdict
	// for each job, Granted or Denied.
	ClaimReboot(ctx context.Context, hold Hold, jobSetID string, jobs []string) ([]election.Verdict, error)
	// MarkRan records, without a hold, that one-shots ran under the job-set id.
	MarkRan(ctx context.Context, jobSetID string, jobs ...string) error

	// PutPage replaces the page of this node, which has 1 to PageLimit bytes.
	PutPage(ctx context.Context, page []byte) error
	// Pages waits until other processes have written pages since the last successful call, and
	// returns those pages. The first call returns all pages without waiting. It is never called
	// concurrently. A store may rely on the Manager's other calls to notice new pages.
	Pages(ctx context.Context) ([]Page, error)
	// PageLimit returns how many bytes a page may have.
	PageLimit() int

	// Reload loads credentials and certificates whose files changed. On error, the current ones stay in use.
	// It is called about once a minute and does nothing if no file changed.
	Reload() error
	// Close frees the Store's resources. It does not release the record.
	Close() error
}

// Identity identifies a process to its store.
type Identity struct {
	NodeName   string // for display; not necessarily unique
	InstanceID string // unique to this process
}

// Snapshot is the result of one Read.
type Snapshot struct {
	Record Record
	Ran    RanRecord
	// Full is an ErrFull with the remedy while the store rejects writes for lack of space.
	Full error
}

// Record is the leader record as it was read.
type Record struct {
	// Holder is the holder's display name, or "" if the record is free.
	Holder string
	// HolderID is different for every process that acquires the record; "" if it is
	// free.
	HolderID string
	// HoldID is the same for all readers while a hold lasts, and differs from hold to hold; "" if the record is
	// free.
	HoldID string
	// Own is true if this process holds the record, even after its local deadline.
	Own bool
	// Version changes whenever the record is written.
	Version string
	// TTL is how long an unchanged record remains held, for stores in which challengers decide on expiry.
	// It is 0 if the store expires the record itself.
	TTL time.Duration
	// Released is true if the last holder freed the record voluntarily.
	Released bool
	// Detail holds the store's own fields of the API's lease block.
	Detail map[string]any
	// Opaque is private data of the Store, passed back to Acquire.
	Opaque any
}

// Hold is this process's possession of the record.
type Hold struct {
	// Token is the fencing token: the store's index of the write that acquired the
	// record. It is the same for as long as the hold lasts, and grows from hold to
	// hold. 0: the store's indexes do not grow, and Leader jobs do not run.
	Token uint64
	// Duration is how long the store grants the hold without a renewal, counted from
	// when the request was sent.
	Duration time.Duration
	// Opaque is private data of the Store.
	Opaque any
}
