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
	// retryEvery is the pause before the next attempt to make a copy.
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
	Generated *File // a file that the agent adds, such as a rewritten script, or nil
	UID       int   // of the account that runs the job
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
	wake    chan struct{}

	// disk is held while copies are made or removed. It is locked before mu.
	disk   sync.Mutex
	areas  map[string]*area // by parent
	closed bool

	mu       sync.Mutex
	wanted   map[key]Need
	current  map[key]*Copy // the copy that the next run gets
	users    map[*Copy]int // every copy on the disk, with the number of runs that use it
	failures map[key]error
	adopted  int // the number of calls of HoldLeftovers that have not been released
}

// NewCopies returns Copies that use the first of the parent directories that works. See DefaultParents.
func NewCopies(parents []string) *Copies {
	return &Copies{
		parents: parents, wake: make(chan struct{}, 1), areas: map[string]*area{},
		current: map[key]*Copy{}, users: map[*Copy]int{}, failures: map[key]error{},
	}
}

// Keep sets the copies that the current jobs need. It does not wait for the disk: Maintain makes these copies, and
// removes all others as soon as no run uses them.
func (c *Copies) Keep(needs []Need) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.wanted = make(map[key]Need, len(needs))
	for _, n := range needs {
		c.wanted[n.key()] = n
	}
	notify.Send(c.wake)
}

// Acquire returns a copy, which stays until release is called. It makes the copy if it is missing or damaged.
func (c *Copies) Acquire(n Need) (_ *Copy, release func(), err error) {
	found := c.useCurrent(n)
	if found == nil {
		if found, err = c.useNew(n); err != nil {
			return nil, nil, err
		}
	}
	return found, func() { c.release(found) }, nil
}

// useCurrent returns the current copy, and counts one more run for it. It returns nil if that copy is missing or damaged.
func (c *Copies) useCurrent(n Need) *Copy {
	c.mu.Lock()
	found := c.current[n.key()]
	if found != nil {
		c.users[found]++
	}
	c.mu.Unlock()

	if found != nil && !found.isIntact() {
		c.mu.Lock()
		if c.current[found.key] == found {
			delete(c.current, found.key)
		}
		c.mu.Unlock()
		c.release(found)
		return nil
	}
	return found
}

// useNew makes a copy, and counts one run for it.
func (c *Copies) useNew(n Need) (*Copy, error) {
	c.disk.Lock()
	defer c.disk.Unlock()
	if found := c.useCurrent(n); found != nil { // Another caller has made it meanwhile.
		return found, nil
	}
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

// HoldLeftovers keeps the copies of earlier agents until release is called. The agent calls it for each run that it
// takes over. Searching the processes is not enough for such a run, because a process can overwrite its environment and
// its arguments.
func (c *Copies) HoldLeftovers() (release func()) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.adopted++
	return func() {
		c.mu.Lock()
		defer c.mu.Unlock()
		c.adopted--
		notify.Send(c.wake)
	}
}

// Maintain makes the copies that Keep has asked for, and removes unused copies and leftovers, until ctx ends.
func (c *Copies) Maintain(ctx context.Context) {
	hasLeftovers := true
	for {
		isComplete := c.makeWanted(ctx)
		c.removeUnused(ctx)
		hasLeftovers = hasLeftovers && c.sweep(ctx)

		var again <-chan time.Time
		if !isComplete {
			again = time.After(retryEvery)
		} else if hasLeftovers {
			again = time.After(sweepEvery)
		}
		select {
		case <-ctx.Done():
			return
		case <-c.wake:
		case <-again:
		}
	}
}

// sweep removes the leftovers that nothing uses, and reports whether others remain.
func (c *Copies) sweep(ctx context.Context) (remain bool) {
	c.mu.Lock()
	isHeld := c.adopted > 0
	c.mu.Unlock()
	return isHeld || removeLeftovers(ctx, c.parents)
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

// removeUnused removes unused copies until ctx ends.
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
			made.remove()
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
	if c.current[made.key] == made {
		delete(c.current, made.key)
	}
	return true
}

// Close removes copies for at most closeLimit. It keeps the copies of runs that outlive this agent. The next agent treats all
// remaining copies as leftovers.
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
	clear(c.areas)
	c.closed = true
}
