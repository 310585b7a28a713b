package simnet

import "sync"

// Cuts records which links between hosts are cut. A cut link holds data back, as TCP does until it gives up. The zero
// value has no cuts.
type Cuts[Host comparable] struct {
	mu    sync.Mutex
	links map[[2]Host]*cut
}

type cut struct {
	faults int           // the overlapping calls of Cut
	healed chan struct{} // closed when the last fault ends
}

// Cut cuts the link from one host to another, but not the opposite direction.
func (c *Cuts[Host]) Cut(from, to Host) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.links == nil {
		c.links = make(map[[2]Host]*cut)
	}
	link := [2]Host{from, to}
	if c.links[link] == nil {
		c.links[link] = &cut{healed: make(chan struct{})}
	}
	c.links[link].faults++
}

// Heal undoes one call of Cut.
func (c *Cuts[Host]) Heal(from, to Host) {
	c.mu.Lock()
	defer c.mu.Unlock()
	link := [2]Host{from, to}
	c.links[link].faults--
	if c.links[link].faults == 0 {
		close(c.links[link].healed)
		delete(c.links, link)
	}
}

// Pass waits until a link is not cut, and reports whether that happened before done was closed.
func (c *Cuts[Host]) Pass(from, to Host, done <-chan struct{}) bool {
	c.mu.Lock()
	current := c.links[[2]Host{from, to}]
	c.mu.Unlock()
	if current == nil {
		return true
	}
	select {
	case <-current.healed:
		return true
	case <-done:
		return false
	}
}
