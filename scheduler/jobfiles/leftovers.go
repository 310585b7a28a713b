package jobfiles

import (
	"context"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/yacron2/yacron2/internal/notify"
)

// leftover is the area of an earlier agent, which this agent has locked.
type leftover struct {
	*area
	gates []*gate // the gates that this agent has neither removed nor kept yet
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

// takeLeftovers locks the areas of this account that no agent has locked, and takes over the copies that were kept there.
func (c *Copies) takeLeftovers() {
	c.disk.Lock()
	defer c.disk.Unlock()
	for _, parent := range c.parents {
		entries, _ := os.ReadDir(parent) // Most parents do not exist on all systems.
		for _, entry := range entries {
			if !entry.IsDir() || !strings.HasPrefix(entry.Name(), areaPrefix) {
				continue
			}
			if a := lockAbandoned(filepath.Join(parent, entry.Name())); a != nil {
				c.takeLeftover(a)
			}
		}
	}
}

// takeLeftover reads the gates of an area. disk is held.
func (c *Copies) takeLeftover(a *area) {
	left := &leftover{area: a}
	for _, name := range a.gateNames() {
		if g, isKept := loadGate(a, name); isKept {
			c.discard(g)
		} else {
			left.gates = append(left.gates, g)
		}
	}
	c.leftovers = append(c.leftovers, left)
}

// sweep discards the copies of earlier agents that nothing uses, and reports whether others remain. It stops early when
// ctx ends.
func (c *Copies) sweep(ctx context.Context) (remain bool) {
	c.mu.Lock()
	isHeld := c.adopted > 0
	c.mu.Unlock()

	for _, left := range c.leftovers {
		if len(left.gates) > 0 && (isHeld || isUsedByProcess(filepath.Base(left.path))) {
			remain = true
			continue
		}
		for len(left.gates) > 0 && ctx.Err() == nil {
			c.disk.Lock()
			c.discard(left.gates[0])
			c.disk.Unlock()
			left.gates = left.gates[1:]
		}
	}

	c.disk.Lock()
	defer c.disk.Unlock()
	c.leftovers = slices.DeleteFunc(c.leftovers, func(left *leftover) bool { return left.closeIfEmpty() })
	return remain
}
