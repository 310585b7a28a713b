// Package cgroup limits the memory and processor time of a run with Linux control groups, version 2 or 1. Each
// run gets a child of the cgroup in which the agent was started. Under systemd, a separate
// scope may be the parent instead. Start with [Create], which applies [Limits] and returns a [Group].
//
// In version 2, a cgroup whose children have limits cannot contain processes. So the first run
// with limits moves the agent and its other processes to a child of their own.
package cgroup

// Ranges of Limits.
const (
	MinMemory = 1 << 20
	MinCPU    = 0.01 // the kernel's smallest quota, 1 ms in 100 ms
	MaxCPU    = 10_000
)

// Limits apply to all processes of a cgroup together. 0 means no limit.
type Limits struct {
	Memory int64   // bytes, swap included
	CPU    float64 // cores
	Nice   int     // -20 to 19; sets the weight of the cgroup, which hides the nice levels of its processes
}

// ID identifies a cgroup by its first process, so that a later agent finds it again.
type ID struct {
	PID   int
	Start int64 // distinguishes processes with the same PID
}
