package gossip

import (
	"sync"
	"time"
)

// releaseTime bounds the wait for the readers of a session that ends.
const releaseTime = 100 * time.Millisecond

// calls tracks the reads of a session's streams, to end them before yamux shuts the session
// down. During the shutdown, a blocked read of yamux becomes a busy loop until its stream is
// closed. On a machine with few processors that delays other sessions beyond their timeouts.
type calls struct {
	mu      sync.Mutex
	over    bool
	busy    int
	idle    chan struct{} // closed when over is set and busy is 0
	streams map[*muxStream]struct{}
}

// enter reports whether a read may begin; leave must follow if so.
func (c *calls) enter() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.over {
		return false
	}
	c.busy++
	return true
}

func (c *calls) leave() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.busy--
	if c.busy == 0 && c.over {
		close(c.idle)
	}
}

func (c *calls) add(s *muxStream) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.streams[s] = struct{}{}
}

func (c *calls) remove(s *muxStream) {
	c.mu.Lock()
	defer c.mu.Unlock()
	delete(c.streams, s)
}

// ended reports whether release was called.
func (c *calls) ended() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.over
}

// release interrupts reads and writes, rejects new ones, and waits for the reads to return.
func (c *calls) release() {
	c.mu.Lock()
	if c.busy == 0 && !c.over {
		close(c.idle)
	}
	c.over = true
	for s := range c.streams {
		_ = s.SetDeadline(time.Unix(1, 0))
	}
	c.mu.Unlock()
	select {
	case <-c.idle:
	case <-time.After(releaseTime): // a reader is blocked writing to the peer
	}
}
