package jobfiles

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/yacron2/yacron2/internal/notify"
)

const (
	// retryEvery is the pause before the next attempt to make a copy, and before the next look at the kept copies.
	retryEvery = 5 * time.Second
	// sweepEvery is the pause before the next look at leftovers that were still in use.
	sweepEvery = time.Minute
	// closeLimit is how long Close removes copies. Thousands of copies could otherwise delay the next agent for a minute.
	closeLimit = 5 * time.Second
)

var errClosed = errors.New("the agent is stopping")

// Need describes the copy that a job needs. Jobs with the same files and the same account share a copy.
type Need struct {
	Set       *Set
	Generated *File    // a file that the agent adds, such as a rewritten script, or nil
	UID       int      // of the account that runs the job
	Jobs      []string // the names by which a Kept copy is described
}

type key struct {
	set, generated string
	uid            int
}

func (n Need) key() key {
	k := key{set: n.Set.Sum, uid: n.UID}
	if n.Generated != nil {
		k.generated = n.Generated.Name + "\x00" + n.Generated.Sum
	}
	return k
}

func (n Need) files() []*File {
	if n.Generated == nil {
		return n.Set.Files
	}
	// The file replaces any file with the same name.
	others := slices.DeleteFunc(slices.Clone(n.Set.Files), func(f *File) bool { return f.Name == n.Generated.Name })
	return append(others, n.Generated)
}

// Copies makes and removes the copies of one agent. Its methods are safe for concurrent use.
type Copies struct {
	parents []string
	wake    chan struct{} // Copies may have to be made or removed.
	ended   chan struct{} // A copy was added to uncompared.

	// disk is held while copies are made or removed. It is locked before mu.
	disk      sync.Mutex
	areas     map[string]*area // by parent
	leftovers []*leftover      // Only Maintain changes the list, and may read it without the lock.
	closed    bool

	mu       sync.Mutex
	wanted   map[key]Need
	current  map[key]*Copy // the copy that the next run gets
	users    map[*Copy]int // every copy on the disk, with the number of runs that use it
	failures map[key]error
	adopted  int // the number of calls of HoldLeftovers that have not been released

	uncompared map[*Copy]bool // the copies that have not been searched for foreign files since their last run ended
	kept       []keptGate     // A change needs both locks.
}

// NewCopies returns Copies that use the first of the parent directories that works. See DefaultParents.
func NewCopies(parents []string) *Copies {
	return &Copies{
		parents: parents, wake: make(chan struct{}, 1), ended: make(chan struct{}, 1), areas: map[string]*area{},
		current: map[key]*Copy{}, users: map[*Copy]int{}, failures: map[key]error{}, uncompared: map[*Copy]bool{},
	}
}

// Keep sets the copies that the current jobs need. It does not wait for the disk: Maintain makes these copies, and
// removes all others as soon as no run uses them.
func (c *Copies) Keep(needs []Need) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.wanted = make(map[key]Need, len(needs))
	for _, n := range needs {
		n.Jobs = append(c.wanted[n.key()].Jobs, n.Jobs...)
		c.wanted[n.key()] = n
	}
	notify.Send(c.wake)
}

// Acquire returns a copy, which stays until release is called. It makes a new copy if the present one is missing or
// damaged, or if an earlier run has left files in it.
func (c *Copies) Acquire(n Need) (_ *Copy, release func(), err error) {
	found := c.useCurrent(n)
	if found == nil {
		if found, err = c.useNew(n); err != nil {
			return nil, nil, err
		}
	}
	return found, func() { c.endRun(found) }, nil
}

// useCurrent returns the current copy, and counts one more run for it. It returns nil if Acquire needs a new copy.
func (c *Copies) useCurrent(n Need) *Copy {
	c.mu.Lock()
	found := c.current[n.key()]
	if found == nil {
		c.mu.Unlock()
		return nil
	}
	c.users[found]++
	isUncompared := c.uncompared[found]
	delete(c.uncompared, found)
	c.mu.Unlock()

	if !found.isIntact() || isUncompared && found.foreignFiles() != nil {
		c.retire(found)
		c.release(found)
		return nil
	}
	return found
}

// retire keeps later runs from getting a copy.
func (c *Copies) retire(made *Copy) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.current[made.key] == made {
		delete(c.current, made.key)
		notify.Send(c.wake)
	}
}

// useNew makes a copy, and counts one run for it.
func (c *Copies) useNew(n Need) (*Copy, error) {
	c.disk.Lock()
	defer c.disk.Unlock()
	if found := c.useCurrent(n); found != nil { // Another caller has made it meanwhile.
		return found, nil
	}
	c.mu.Lock()
	if wanted, ok := c.wanted[n.key()]; ok {
		n.Jobs = wanted.Jobs
	}
	c.mu.Unlock()
	made, err := c.write(n)

	c.mu.Lock()
	defer c.mu.Unlock()
	if err != nil {
		err = fmt.Errorf("the job's files cannot be copied: %w", err)
		if c.failures[n.key()] == nil {
			notify.Send(c.wake) // Maintain keeps trying.
		}
		c.failures[n.key()] = err
		return nil, err
	}
	delete(c.failures, n.key())
	c.current[made.key] = made
	c.users[made] = 1
	return made, nil
}

// write makes a copy below the first parent that works. Its error says why each existing parent has failed. disk is held.
func (c *Copies) write(n Need) (*Copy, error) {
	if c.closed {
		return nil, errClosed
	}
	var causes []string
	for _, parent := range c.parents {
		made, err := c.writeBelow(parent, n)
		if err == nil {
			return made, nil
		}
		if !errors.Is(err, os.ErrNotExist) {
			causes = append(causes, parent+": "+cause(err).Error())
		}
	}
	return nil, errors.New(cmp.Or(strings.Join(causes, "; "), "there is no directory for temporary files"))
}

// cause removes the random path from an error, so that repeated attempts give the same text.
func cause(err error) error {
	if e, ok := errors.AsType[*os.PathError](err); ok {
		return e.Err
	}
	return err
}

func (c *Copies) writeBelow(parent string, n Need) (*Copy, error) {
	if a := c.areas[parent]; a != nil && !a.isInPlace() {
		a.close()
		delete(c.areas, parent)
	}
	if c.areas[parent] == nil {
		a, err := newArea(parent)
		if err != nil {
			return nil, err
		}
		c.areas[parent] = a
	}
	return c.areas[parent].write(n)
}

// endRun releases a copy that a run may have changed. It does not wait for the disk, so that the run is recorded in any case.
func (c *Copies) endRun(used *Copy) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.users[used]--
	switch {
	case c.isUnused(used):
		notify.Send(c.wake)
	case c.users[used] == 0:
		c.uncompared[used] = true
		notify.Send(c.ended)
	}
}

func (c *Copies) release(used *Copy) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.users[used]--
	if c.isUnused(used) {
		notify.Send(c.wake)
	}
}

// isUnused reports whether neither a run nor a current job needs a copy. mu is held.
func (c *Copies) isUnused(made *Copy) bool {
	_, isWanted := c.wanted[made.key]
	return c.users[made] == 0 && (!isWanted || c.current[made.key] != made)
}

// Failure returns the error of the last attempt to make a copy, or nil. It does not wait for the disk.
func (c *Copies) Failure(n Need) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.failures[n.key()]
}

// Maintain makes the copies that Keep has asked for, and discards unused copies and leftovers, until ctx ends.
func (c *Copies) Maintain(ctx context.Context) {
	c.takeLeftovers()
	var again <-chan time.Time
	notify.Send(c.wake)
	for {
		select {
		case <-ctx.Done():
			return
		case <-c.ended:
			c.retireChanged()
		case <-c.wake:
			again = c.tidy(ctx)
		case <-again:
			again = c.tidy(ctx)
		}
	}
}

// tidy makes and discards copies. It returns a channel that says when to try the remaining work, or nil if none remains.
func (c *Copies) tidy(ctx context.Context) <-chan time.Time {
	isComplete := c.makeWanted(ctx)
	c.removeUnused(ctx)
	hasLeftovers := c.sweep(ctx)
	hasKept := c.reviewKept(ctx)
	switch {
	case !isComplete, hasKept:
		return time.After(retryEvery)
	case hasLeftovers:
		return time.After(sweepEvery)
	}
	return nil
}

// retireChanged retires the copies in which the last run has left foreign files.
func (c *Copies) retireChanged() {
	c.mu.Lock()
	ended := slices.Collect(maps.Keys(c.uncompared))
	c.mu.Unlock()

	for _, used := range ended {
		if used.foreignFiles() != nil {
			c.retire(used)
		}
		c.mu.Lock()
		delete(c.uncompared, used)
		c.mu.Unlock()
	}
}

// makeWanted makes the missing copies, and reports whether all wanted copies exist afterwards.
func (c *Copies) makeWanted(ctx context.Context) (isComplete bool) {
	c.mu.Lock()
	maps.DeleteFunc(c.failures, func(k key, _ error) bool { return c.wanted[k].Set == nil })
	missing := slices.DeleteFunc(slices.Collect(maps.Values(c.wanted)), func(n Need) bool { return c.current[n.key()] != nil })
	c.mu.Unlock()

	isComplete = true
	for _, n := range missing {
		if ctx.Err() != nil {
			return false
		}
		if made, err := c.useNew(n); err == nil {
			c.release(made)
		} else {
			isComplete = false
		}
	}
	return isComplete
}

// removeUnused discards unused copies until ctx ends.
func (c *Copies) removeUnused(ctx context.Context) {
	c.mu.Lock()
	unused := slices.DeleteFunc(slices.Collect(maps.Keys(c.users)), func(made *Copy) bool { return !c.isUnused(made) })
	c.mu.Unlock()

	for _, made := range unused {
		if ctx.Err() != nil {
			return
		}
		c.disk.Lock()
		if c.forget(made) {
			made.withdraw()
			c.discard(&made.gate)
		}
		c.disk.Unlock()
	}
}

// forget keeps runs from getting a copy, and reports whether it has done so. It fails if the copy is needed again.
func (c *Copies) forget(made *Copy) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	if !c.isUnused(made) {
		return false
	}
	delete(c.users, made)
	delete(c.uncompared, made)
	if c.current[made.key] == made {
		delete(c.current, made.key)
	}
	return true
}

// Close removes copies for at most closeLimit. It leaves the Kept copies, and the copies of runs that outlive this agent. The
// next agent treats all remaining copies as leftovers. Maintain must have returned.
func (c *Copies) Close() {
	ctx, cancel := context.WithTimeout(context.Background(), closeLimit)
	defer cancel()
	c.Keep(nil)
	c.removeUnused(ctx)
	c.disk.Lock()
	defer c.disk.Unlock()
	for _, a := range c.areas {
		a.close()
	}
	for _, left := range c.leftovers {
		left.close()
	}
	clear(c.areas)
	c.leftovers = nil
	c.closed = true
}
