package run

import (
	"errors"
	"os"
	"slices"
	"sync"
	"syscall"
	"time"

	"github.com/prometheus/procfs"
	"golang.org/x/sys/unix"
)

// groupsAge is how long the list of groups is used.
const groupsAge = 10 * time.Millisecond

// groups lists the process groups with living members. For the kernel, a group of zombies still
// exists until an init process reaps them, and a cancelled run should not wait for that. The
// list is shared, so that cancelling a thousand runs does not read /proc for each of them.
var groups groupTable

type groupTable struct {
	mu     sync.Mutex    // guards what follows; held while reading /proc
	taken  time.Duration // since the boot
	living map[int]bool  // by group; nil: unknown
}

// lives reports whether a group that exists has a member that is not a zombie. created is its
// Identity.Before: an older list does not have it.
func (g *groupTable) lives(pgid int, created time.Duration) bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	if now := sinceBoot(); now-g.taken > groupsAge || g.taken <= created {
		g.living = livingGroups()
		g.taken = now
	}
	return g.living == nil || g.living[pgid]
}

// livingGroups reads /proc; nil if that does not show all processes.
func livingGroups() map[int]bool {
	all, _ := procfs.AllProcs()
	if !slices.ContainsFunc(all, func(p procfs.Proc) bool { return p.PID == os.Getpid() }) {
		return nil // the /proc of another PID namespace, or none
	}
	living := make(map[int]bool)
	for _, p := range all {
		if pgid, err := unix.Getpgid(p.PID); err == nil && !living[pgid] {
			_, living[pgid] = startTime(p.PID)
		}
	}
	return living
}

// groupLives reports whether the group has members that are not zombies.
func (c *child) groupLives() bool {
	return !errors.Is(c.signal(0), syscall.ESRCH) && groups.lives(c.pid, c.before)
}
