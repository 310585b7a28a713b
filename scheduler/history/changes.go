package history

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/yacron2/yacron2/internal/notify"
)

// ErrClosed is returned after Close.
var ErrClosed = errors.New("history is closed")

// NotStoredError means that a change is in effect, but could not be stored. A restart loses the change, unless the disk
// works again by then.
type NotStoredError struct{ Err error }

func (e *NotStoredError) Error() string { return "not stored: " + e.Err.Error() }

// Unwrap returns the error of the write.
func (e *NotStoredError) Unwrap() error { return e.Err }

// InEffect reports whether a change that has returned err was applied, whether or not it was stored.
func InEffect(err error) bool { return err == nil || errors.As(err, new(*NotStoredError)) }

// changes orders the changes of all parts of a DB, and passes them on to the file, the sink and the other nodes. The
// parts share one lock, so that each transaction writes a consistent state of all parts.
type changes struct {
	now       func() time.Time
	replicaID string                   // identifies this replica to the other nodes
	self      string                   // FileConfig.Node
	writer    *writer                  // nil without a file
	names     atomic.Pointer[jobNames] // nil until there are names; changed only while mu is held
	// configuredEntries is nil until SetEntries is called. It is changed only while mu is held.
	configuredEntries atomic.Pointer[entryIndex]

	mu       sync.RWMutex // guards what follows, and the parts
	closed   bool
	sink     Sink   // nil: none
	number   uint64 // the sequence number of the newest shared change
	arrivals uint64 // counts the records of all replicas that were stored since the start

	touched map[HostJob]bool // see TakeChangedJobs; nil means all jobs
	// lastTaken is the time of the last call of TakeChangedJobs.
	lastTaken time.Time

	// awaited is the number up to which AwaitStored has waited.
	awaited uint64
	// recent holds the newest changes, so that peers that are up to date can be sent them without a search.
	recent  []Entry
	before  uint64 // the number of the newest change that is not in recent
	changed func() // see Replica.OnChange; may be nil
}

// recentKept bounds changes.recent.
const recentKept = 4096

// change makes a change under the lock unless the DB is closed.
func (c *changes) change(do func()) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.closed {
		return ErrClosed
	}
	do()
	return nil
}

// flush waits until all earlier changes are on disk. It returns the write error, the context's error, ErrStalled or
// ErrClosed. Without a file it does nothing.
func (c *changes) flush(ctx context.Context) error { return c.awaitWrite(ctx, false) }

// flushGrants is like flush, but it also succeeds if only the marker could be written.
func (c *changes) flushGrants(ctx context.Context) error {
	err := c.awaitWrite(ctx, true)
	if errors.As(err, new(markedError)) {
		return nil
	}
	return err
}

func (c *changes) awaitWrite(ctx context.Context, grants bool) error {
	w := c.writer
	if w == nil {
		return nil
	}
	result := make(chan error, 1)
	err := c.change(func() {
		w.pending.grants = w.pending.grants || grants
		if w.overdue {
			result <- ErrStalled
		} else {
			w.pending.waiting = append(w.pending.waiting, result)
		}
	})
	if err != nil {
		return err
	}
	notify.Send(w.flushNow)
	notify.Send(w.wake)
	select {
	case err := <-result:
		return err
	case <-ctx.Done():
		return ctx.Err()
	}
}

// commit is like flush, and also moves the changes from the write-ahead log into the database. There must be a file.
func (c *changes) commit(ctx context.Context) error {
	return cmp.Or(c.change(func() { c.writer.pending.commit = true }), c.flush(ctx), c.WriteError())
}

// AwaitStored waits up to a second until all shared records would survive a power failure. Other nodes must not receive
// a record before then, because this replica never gets its own records back from them.
func (c *changes) AwaitStored() {
	c.mu.RLock()
	number, awaited := c.number, c.awaited
	c.mu.RUnlock()
	if number == awaited {
		return
	}
	ctx, cancel := context.WithTimeout(context.Background(), time.Second)
	defer cancel()
	_ = c.flush(ctx) // records are shared even if the disk fails
	_ = c.change(func() { c.awaited = max(c.awaited, number) })
}

// nextNumber returns the number of the next record; mu is held.
func (c *changes) nextNumber() uint64 {
	c.number++
	if c.number%(numberGap/2) == 0 && c.writer != nil {
		notify.Send(c.writer.wake) // The writer stores the number even if nothing else has changed.
	}
	return c.number
}

// publish makes a change available to the other nodes; mu is held.
func (c *changes) publish(e Entry) {
	if c.changed == nil {
		c.before = e.Number
		return
	}
	if len(c.recent) == recentKept {
		c.before = c.recent[recentKept/2-1].Number
		c.recent = slices.Delete(c.recent, 0, recentKept/2)
	}
	c.recent = append(c.recent, e)
	c.changed()
}

// keep passes a record to the file and the sink; mu is held.
func (c *changes) keep(k key, r Record) {
	c.writer.put(k, r.value())
	c.touchRecord(r)
	if c.sink != nil && (r.Annotation == nil || r.Annotation.Kind != SelfReportKind) {
		c.sink.Keep(r)
	}
}

// evict removes a record from the file, and tells the sink; mu is held.
func (c *changes) evict(k key, r Record) {
	c.writer.delete(k)
	c.touchRecord(r)
	if c.sink != nil {
		c.sink.Evicted(r)
	}
}
