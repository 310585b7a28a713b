package run

import (
	"os"
	"strings"
	"sync"
	"time"

	"golang.org/x/sys/unix"
)

// bootID returns the ID of this boot of the machine; "" if it cannot be read.
var bootID = sync.OnceValue(func() string {
	id, _ := os.ReadFile("/proc/sys/kernel/random/boot_id")
	return strings.TrimSpace(string(id))
})

// sinceBoot returns the time since the boot, the clock of process start times.
func sinceBoot() time.Duration {
	var t unix.Timespec
	if err := unix.ClockGettime(unix.CLOCK_BOOTTIME, &t); err != nil {
		return 0
	}
	return time.Duration(t.Nano())
}

// Alive reports whether the process exists and has not ended.
func (id *Identity) Alive() bool {
	_, alive := id.stat()
	return alive
}

func (id *Identity) isOfThisBoot() bool { return id.Boot != "" && id.Boot == bootID() }

// stat describes the process if it is alive.
func (id *Identity) stat() (p procStat, alive bool) {
	if id.PID <= 0 || !id.isOfThisBoot() {
		return p, false
	}
	p, err := readStat(id.PID)
	isSame := err == nil && p.started <= id.Before && p.started+clockTick > id.After
	return p, isSame && p.running
}

// identity describes the process, which was started with the pipes of streams.
func (c *child) identity(streams [2]*stream) Identity {
	if c.adopted != nil {
		return *c.adopted
	}
	id := Identity{PID: c.pid, Boot: bootID(), After: c.after, Before: c.before}
	for tag, s := range streams {
		if s != nil {
			id.Pipes[tag] = s.inode
		}
	}
	return id
}
