package jobfiles

import (
	"context"
	"os"
	"slices"
)

// Kept is a copy that is not removed, because a run has added or changed files in it. Only a privileged job, or a job of the
// agent's own account, can do that.
type Kept struct {
	Dir   string
	Area  string   // the parent of Dir
	Jobs  []string // the jobs for which the copy was made, if they are known
	Files []string // the paths of the first few such files
}

type keptGate struct {
	*gate
	foreign []string
}

// Kept returns the copies that are not removed, oldest first. It does not wait for the disk. c may be nil.
func (c *Copies) Kept() (all []Kept) {
	if c == nil {
		return nil
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, k := range c.kept {
		all = append(all, Kept{Dir: k.path, Area: k.area.path, Jobs: k.Jobs, Files: k.foreign})
	}
	return all
}

// discard removes a gate that no run uses, or keeps it if it contains foreign files. disk is held.
func (c *Copies) discard(g *gate) {
	if foreign := g.discard(); foreign != nil {
		// The new name lets the next agent report the gate at once. If the rename fails, that agent reports the gate only
		// after the runs of this agent have ended.
		_ = os.Rename(g.path+inventoryEnding, g.path+keptEnding)
		c.mu.Lock()
		defer c.mu.Unlock()
		c.kept = append(c.kept, keptGate{g, foreign})
	}
}

// reviewKept removes the kept copies whose foreign files are gone, and reports whether others remain.
func (c *Copies) reviewKept(ctx context.Context) (remain bool) {
	c.disk.Lock()
	defer c.disk.Unlock()
	reviewed := slices.Clone(c.kept)
	for i, k := range reviewed {
		if ctx.Err() == nil && slices.ContainsFunc(k.foreign, isMissing) {
			reviewed[i].foreign = k.discard()
		}
	}
	reviewed = slices.DeleteFunc(reviewed, func(k keptGate) bool { return k.foreign == nil })

	c.mu.Lock()
	defer c.mu.Unlock()
	c.kept = reviewed
	return len(reviewed) > 0
}

func isMissing(path string) bool {
	_, err := os.Lstat(path)
	return os.IsNotExist(err)
}
