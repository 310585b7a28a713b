package run

import (
	"bytes"
	"os"
	"strconv"
	"strings"
	"sync"
	"time"

	"golang.org/x/sys/unix"
)

// clockTick is the unit of start times in /proc/PID/stat, on all architectures of Go.
const clockTick = 10 * time.Millisecond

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
	if id.PID <= 0 || id.Boot == "" || id.Boot != bootID() {
		return false
	}
	started, alive := startTime(id.PID)
	return alive && started <= id.Before && started+clockTick > id.After
}

// startTime returns when a process started, since boot and rounded down. A zombie is not alive.
func startTime(pid int) (started time.Duration, alive bool) {
	stat, _ := os.ReadFile("/proc/" + strconv.Itoa(pid) + "/stat")
	// The name in parentheses may contain anything. The state follows it, and the start time 19 fields later.
	fields := bytes.Fields(stat[bytes.LastIndexByte(stat, ')')+1:])
	if len(fields) < 20 {
		return 0, false
	}
	ticks, err := strconv.ParseInt(string(fields[19]), 10, 64)
	isZombie := fields[0][0] == 'Z' || fields[0][0] == 'X'
	return time.Duration(ticks) * clockTick, err == nil && !isZombie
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
