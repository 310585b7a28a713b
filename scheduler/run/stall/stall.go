// Package stall bounds the wait for a disk or a pipe that has stopped responding. A system call cannot be
// cancelled, so it is left to another goroutine. A [Gate] guards the calls to one device.
package stall

import (
	"errors"
	"sync/atomic"
	"time"
)

// Limit is how long calls wait while none of them returns.
const Limit = 4 * time.Second

// ErrStalled means that a call was abandoned or not made.
var ErrStalled = errors.New("a write has been blocked for more than " + Limit.String())

// Gate guards the calls to one device. The zero value is ready, and safe for concurrent use.
type Gate struct {
	returned  atomic.Uint64 // counts calls
	abandoned atomic.Int64  // calls that have not returned yet
}

// Stalled reports whether an abandoned call is still blocked.
func (g *Gate) Stalled() bool { return g.abandoned.Load() > 0 }

// Do returns the result of call, or ErrStalled. An abandoned call continues, so the caller must not touch its data again.
// Until it returns, Do makes no other call. That keeps writes in order, and bounds threads and memory.
func (g *Gate) Do(call func() error) error {
	if g.Stalled() {
		return ErrStalled
	}
	var decided atomic.Bool
	result := make(chan error, 1)
	go func() {
		result <- call()
		g.returned.Add(1)
		if decided.Swap(true) {
			g.abandoned.Add(-1)
		}
	}()
	// Ticks leave out the time in which this process was frozen.
	tick := time.NewTicker(time.Second)
	defer tick.Stop()
	for idle, seen := time.Duration(0), g.returned.Load(); idle < Limit; {
		select {
		case err := <-result:
			return err
		case <-tick.C:
		}
		idle += time.Second
		if g.returned.Load() != seen { // the device is only slow
			idle, seen = 0, g.returned.Load()
		}
	}
	g.abandoned.Add(1)
	if decided.Swap(true) {
		g.abandoned.Add(-1)
		return <-result
	}
	return ErrStalled
}
