package cgroup

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"

	"golang.org/x/sys/unix"
)

// The controllers.
const (
	memory = "memory"
	cpu    = "cpu"
)

// agentLeaf is the child cgroup of the agent itself in version 2.
const agentLeaf = "yacron2-agent"

// parent is the cgroup below which runs get theirs, for one controller.
type parent struct {
	controller string // "": none is needed
	dir        string // "": not mounted
	v2         bool
}

var ownParents = sync.OnceValue(func() [2]parent {
	// Without /proc nothing is found, which check reports.
	cgroups, mounts := read("/proc/self", "cgroup"), read("/proc/self", "mountinfo")
	return [...]parent{locate(memory, cgroups, mounts), locate(cpu, cgroups, mounts)}
})

// parents returns the parents for the limits that are set.
func (l Limits) parents() []parent {
	all := ownParents()
	return slices.DeleteFunc(all[:], func(p parent) bool {
		return p.controller == memory && l.Memory == 0 || p.controller == cpu && l.CPU == 0
	})
}

// locate finds the parent from the files cgroup and mountinfo of a process.
func locate(controller, cgroups, mounts string) parent {
	listed := func(list string) bool { return slices.Contains(strings.Split(list, ","), controller) }
	p, path := parent{controller: controller}, ""
	for line := range strings.Lines(cgroups) {
		if f := strings.SplitN(strings.TrimSpace(line), ":", 3); len(f) == 3 && (listed(f[1]) || f[0] == "0" && path == "") {
			path, p.v2 = f[2], f[0] == "0"
		}
	}
	if strings.HasPrefix(path, "/..") { // outside this cgroup namespace
		return p
	}
	// systemd runs ExecReload in .control.
	if base := filepath.Base(path); p.v2 && (base == agentLeaf || base == ".control") {
		path = filepath.Dir(path)
	}
	for line := range strings.Lines(mounts) {
		before, after, _ := strings.Cut(line, " - ")
		mount, fs := strings.Fields(before), strings.Fields(after)
		if len(mount) < 5 || len(fs) < 3 || !(p.v2 && fs[0] == "cgroup2" || fs[0] == "cgroup" && listed(fs[2])) {
			continue
		}
		if below, err := filepath.Rel(mount[3], path); err == nil && filepath.IsLocal(below) {
			p.dir = filepath.Join(mount[4], below)
			break
		}
	}
	return p
}

// Check returns why this process cannot enforce the limits, or nil. It changes nothing.
func Check(limits Limits) error {
	for _, p := range limits.parents() {
		if err := p.check(); err != nil {
			return err
		}
	}
	return nil
}

func (p parent) check() error {
	if p.dir == "" {
		return fmt.Errorf("no cgroup with the %s controller is mounted", p.controller)
	}
	if err := unix.Access(p.dir, unix.W_OK); err != nil {
		return fmt.Errorf("cannot write to the cgroup %s: %w", p.dir, err)
	}
	if p.managedBySystemd() {
		return fmt.Errorf("systemd has not delegated the cgroup %s", p.dir)
	}
	if p.v2 && !p.listedIn("cgroup.controllers") {
		return fmt.Errorf("the cgroup %s lacks the %s controller", p.dir, p.controller)
	}
	return nil
}

// managedBySystemd detects a unit without Delegate=. Root and the owner of a user unit could write
// to its cgroup, but systemd would then fail to start processes in it.
func (p parent) managedBySystemd() bool {
	alwaysWritable := os.Geteuid() == 0 || strings.Contains(p.dir, "/user@")
	if ext := filepath.Ext(p.dir); !p.v2 || !alwaysWritable || ext != ".service" && ext != ".scope" {
		return false
	}
	return !slices.ContainsFunc([]string{"user.delegate", "trusted.delegate"}, func(name string) bool {
		_, err := unix.Getxattr(p.dir, name, nil)
		return err == nil
	})
}

func (p parent) listedIn(file string) bool {
	return slices.Contains(strings.Fields(read(p.dir, file)), p.controller)
}

var enabling sync.Mutex

// enable makes the controller available to children.
func (p parent) enable() error {
	if p.controller == "" {
		return nil
	}
	// vacate must not move a process that another run has just put into its cgroup.
	enabling.Lock()
	defer enabling.Unlock()
	if err := p.check(); err != nil || !p.v2 || p.listedIn("cgroup.subtree_control") {
		return err
	}
	return whileBusy(func() error {
		if err := p.vacate(); err != nil {
			return err
		}
		return write(p.dir, "cgroup.subtree_control", "+"+p.controller)
	})
}

// vacate moves the processes of the parent to agentLeaf. It returns EBUSY if some are left: the
// kernel would accept the cpu controller then, but no process in a new child.
func (p parent) vacate() error {
	if read(p.dir, "cgroup.type") == "" { // the root of the machine may contain processes
		return nil
	}
	leaf := filepath.Join(p.dir, agentLeaf)
	if err := mkdir(leaf); err != nil {
		return err
	}
	for pid := range strings.FieldsSeq(read(p.dir, "cgroup.procs")) {
		if err := write(leaf, "cgroup.procs", pid); err != nil && !errors.Is(err, unix.ESRCH) {
			return err
		}
	}
	if read(p.dir, "cgroup.procs") != "" {
		return fmt.Errorf("move the processes of %s: %w", p.dir, unix.EBUSY)
	}
	return nil
}

func mkdir(dir string) error {
	return os.MkdirAll(dir, 0o755) //nolint:gosec // runtimes such as the JVM read their limits
}

// read returns "" if the file cannot be read.
func read(dir, name string) string {
	text, _ := os.ReadFile(filepath.Join(dir, name))
	return string(text)
}

func write(dir, name string, value any) error {
	f, err := os.OpenFile(filepath.Join(dir, name), os.O_WRONLY, 0)
	if err != nil {
		return err
	}
	_, err = fmt.Fprint(f, value)
	return errors.Join(err, f.Close())
}
