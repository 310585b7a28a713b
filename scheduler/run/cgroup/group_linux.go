package cgroup

import (
	"cmp"
	"errors"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"golang.org/x/sys/unix"
	"golang.org/x/time/rate"
)

const (
	nameFormat = "yacron2-run-%d-%d"
	cpuPeriod  = 100_000 // microseconds; the kernel's default

	// The weight of nice level 0 in versions 2 and 1.
	normalWeight = 100
	normalShares = 1024
)

// Group is the cgroup of one run. The zero value is empty.
type Group struct {
	dirs []*os.File // one for each controller, locked against sweep
}

func (id ID) dir(p parent) string {
	return filepath.Join(p.dir, fmt.Sprintf(nameFormat, id.PID, id.Start))
}

// Create makes a cgroup and moves the process into it. If one limit fails, the other still
// applies: the caller must close the Group after an error too.
func Create(id ID, limits Limits) (g Group, failed error) {
	parents := limits.parents()
	if UsesScopes() {
		weight := limits.weight(normalWeight)
		scope := parent{dir: scopeDir(strconv.Itoa(weight)), v2: true}
		if err := holdScope(scope.dir, weight); err == nil {
			for i := range parents {
				parents[i].dir, parents[i].v2 = scope.dir, true
			}
			parents = append(parents, scope)
		} else if limits.Nice != 0 { // The other limits also work in the service.
			failed = err
		}
	}
	for _, p := range parents {
		failed = cmp.Or(failed, g.create(p, id, limits))
	}
	return g, failed
}

func (g *Group) create(p parent, id ID, limits Limits) error {
	if err := p.enable(); err != nil {
		return err
	}
	dir := id.dir(p)
	if err := mkdir(dir); err != nil {
		return err
	}
	if err := g.open(dir); err != nil {
		return err
	}
	if err := p.limit(dir, limits); err != nil {
		return err
	}
	return write(dir, "cgroup.procs", id.PID)
}

// Open returns the cgroup that an earlier agent created, or an empty Group. In version 2 it sets
// the limits again, because the systemd unit lifts them when the agent ends. The caller must
// close the Group after an error too.
func Open(id ID, limits Limits) (g Group, failed error) {
	for _, scope := range existingScopes() {
		if g.open(id.dir(scope)) == nil { // its limits were not lifted
			return g, holdScope(scope.dir, limits.weight(normalWeight))
		}
	}
	for _, p := range limits.parents() {
		if p.dir != "" && g.open(id.dir(p)) == nil && p.v2 {
			failed = cmp.Or(failed, p.enable(), p.limit(id.dir(p), limits))
		}
	}
	return g, failed
}

func (g *Group) open(dir string) error {
	f, err := os.Open(dir)
	if err == nil {
		g.dirs = append(g.dirs, f)
		_ = unix.Flock(int(f.Fd()), unix.LOCK_SH|unix.LOCK_NB) // the limits apply without it too
	}
	return err
}

// weight returns the weight for the nice level. As for processes, each level is a factor of 1.25.
func (l Limits) weight(normal float64) int {
	return int(math.Round(normal * math.Pow(1.25, float64(-l.Nice))))
}

// limit writes the weight and the limit of the parent's controller to one of its children.
func (p parent) limit(dir string, l Limits) error {
	if l.Nice != 0 { // at most one of the files exists, and only with the cpu controller
		_ = write(dir, "cpu.weight", l.weight(normalWeight))
		_ = write(dir, "cpu.shares", l.weight(normalShares))
	}
	quota := int64(math.Round(l.CPU * cpuPeriod))
	// The files for swap are missing if the kernel does not account for it.
	switch {
	case p.controller == "":
		return nil
	case p.controller == memory && p.v2:
		return cmp.Or(write(dir, "memory.max", l.Memory), ignore(unix.ENOENT, write(dir, "memory.swap.max", 0)))
	case p.controller == memory:
		return cmp.Or(write(dir, "memory.limit_in_bytes", l.Memory), ignore(unix.ENOENT, write(dir, "memory.memsw.limit_in_bytes", l.Memory)))
	case p.v2:
		return write(dir, "cpu.max", quota)
	}
	return ignore(unix.EINVAL, write(dir, "cpu.cfs_quota_us", quota)) // EINVAL: the parent's limit is lower
}

func ignore(errno unix.Errno, err error) error {
	if errors.Is(err, errno) {
		return nil
	}
	return err
}

// Close removes the cgroup and reports whether the kernel killed one of its processes for lack of
// memory. belowLimit is set if the cgroup's own limit is known not to be the cause. Processes that
// are still in the cgroup keep their limits; a later Close of any Group removes their cgroup once
// it is empty.
func (g Group) Close() (outOfMemory, belowLimit bool) {
	for _, f := range g.dirs {
		if !outOfMemory {
			outOfMemory, belowLimit = memoryKills(read(f.Name(), "memory.events") + read(f.Name(), "memory.oom_control"))
		}
		_ = whileBusy(func() error { return unix.Rmdir(f.Name()) }) // else left to sweep
		f.Close()
	}
	if len(g.dirs) > 0 {
		sweeps.Do(sweep)
	}
	return outOfMemory, belowLimit
}

// memoryKills interprets a cgroup's memory counters. oom_kill also counts the kills that a parent's limit or the
// machine's memory caused, whereas oom counts only how often the cgroup's own limit was exhausted. Version 1 has no
// oom counter.
func memoryKills(counters string) (killed, belowLimit bool) {
	_, kills, found := strings.Cut(counters, "\noom_kill ")
	killed = found && !strings.HasPrefix(kills, "0")
	return killed, killed && strings.Contains(counters, "\noom 0\n")
}

// whileBusy repeats an action for a quarter of a second while it returns EBUSY: a process that is
// exiting still counts as a member of its cgroup.
func whileBusy(action func() error) error {
	for pause := time.Millisecond; ; pause *= 2 {
		if err := action(); !errors.Is(err, unix.EBUSY) || pause > 128*time.Millisecond {
			return err
		}
		<-time.After(pause)
	}
}

var sweeps = rate.Sometimes{Interval: time.Minute}

// sweep removes the empty cgroups that background processes and crashed agents left behind.
// Several agents may share a parent: a cgroup is in use while its first process exists or an
// agent holds its lock.
func sweep() {
	own := ownParents()
	for _, p := range append(existingScopes(), own[:]...) {
		entries, _ := os.ReadDir(p.dir) // none if it is not mounted
		for _, e := range entries {
			var id ID
			if _, err := fmt.Sscanf(e.Name(), nameFormat, &id.PID, &id.Start); err != nil || !errors.Is(unix.Kill(id.PID, 0), unix.ESRCH) {
				continue
			}
			if f, err := os.Open(id.dir(p)); err == nil {
				if unix.Flock(int(f.Fd()), unix.LOCK_EX|unix.LOCK_NB) == nil {
					_ = unix.Rmdir(f.Name()) // fails while it has processes
				}
				f.Close()
			}
		}
	}
}
