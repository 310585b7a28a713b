package testcluster

import (
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/yacron2/yacron2/test/lib/testutil"
)

// CPU returns the CPU time that the running agent has used so far.
func (n *Node) CPU() time.Duration {
	n.tb.Helper()
	return CPU(n.tb, n.PID())
}

// CPU is like Node.CPU, for any running process.
func CPU(tb testing.TB, pid int) time.Duration {
	tb.Helper()
	tasks, err := filepath.Glob(fmt.Sprintf("/proc/%d/task/*/schedstat", pid))
	testutil.Must(tb, err)
	var sum time.Duration
	for _, task := range tasks {
		data, err := os.ReadFile(task)
		if os.IsNotExist(err) {
			continue // the thread has exited
		}
		testutil.Must(tb, err)
		ns, err := strconv.ParseInt(strings.Fields(string(data))[0], 10, 64)
		if err != nil {
			tb.Fatalf("%s: %v", task, err)
		}
		sum += time.Duration(ns)
	}
	return sum
}

// AwaitIdle waits until the agent uses less than 1% of a core. It is for benchmarks, which must not measure the work that
// an agent does in the background after its start.
func (n *Node) AwaitIdle() {
	n.tb.Helper()
	const window = 500 * time.Millisecond
	for used := time.Duration(0); n.CPU()-used > window/100; <-time.After(window) {
		used = n.CPU()
	}
}

// StopWithoutCopies removes the jobs, and stops the agent when it has deleted the copies of their files. With thousands of
// jobs, Stop alone would leave some copies for the agent of the next benchmark to delete.
func (n *Node) StopWithoutCopies() {
	n.tb.Helper()
	n.WriteFile("jobs.yaml", "jobs: []\n")
	n.MustCommand("reload")
	n.AwaitIdle()
	n.Stop()
}

// DiskWrites returns how many bytes the running agent has sent to disks, in whole pages. The file system's own journal
// is not included. If the kernel caches a file in large folios, as ext4 can, it counts the whole folio of up to 2 MiB for
// each write that dirties one, although only the changed blocks reach the disk. The result is then too high.
func (n *Node) DiskWrites() int64 {
	n.tb.Helper()
	data, err := os.ReadFile(fmt.Sprintf("/proc/%d/io", n.PID()))
	testutil.Must(n.tb, err)
	_, counters, _ := strings.Cut(string(data), "\nwrite_bytes:")
	var written, cancelled int64
	_, err = fmt.Sscanf(counters, " %d\ncancelled_write_bytes: %d", &written, &cancelled)
	testutil.Must(n.tb, err)
	return written - cancelled
}

// Sockets counts the open sockets of the running agent, including its listeners.
func (n *Node) Sockets() (count int) {
	n.tb.Helper()
	files, err := filepath.Glob(fmt.Sprintf("/proc/%d/fd/*", n.PID()))
	testutil.Must(n.tb, err)
	for _, file := range files {
		target, _ := os.Readlink(file) // It may have been closed.
		if strings.HasPrefix(target, "socket:") {
			count++
		}
	}
	return count
}

// RSS returns the resident memory of the running agent in bytes.
func (n *Node) RSS() int64 { n.tb.Helper(); return n.memory("VmRSS:") }

// PeakRSS returns the largest RSS that the running agent has had, as recorded by the kernel.
func (n *Node) PeakRSS() int64 { n.tb.Helper(); return n.memory("VmHWM:") }

// DataRSS returns the anonymous part of RSS. Unlike mapped files, it does not depend on which code has run.
func (n *Node) DataRSS() int64 { n.tb.Helper(); return n.memory("RssAnon:") }

// memory reads one line of the process's status.
func (n *Node) memory(key string) int64 {
	n.tb.Helper()
	data, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", n.PID()))
	testutil.Must(n.tb, err)
	for line := range strings.Lines(string(data)) {
		if value, ok := strings.CutPrefix(line, key); ok {
			kB, err := strconv.ParseInt(strings.TrimSuffix(strings.TrimSpace(value), " kB"), 10, 64)
			testutil.Must(n.tb, err)
			return kB << 10
		}
	}
	n.tb.Fatalf("process %d has no %s", n.PID(), key)
	return 0
}

// WatchPeak returns a function that reports the largest growth of DataRSS since this call, in bytes.
func (n *Node) WatchPeak() func() int64 {
	n.tb.Helper()
	Eventually(n.tb, "the end of the start, which frees memory", n.Logged(" started: node="))
	const resetPeak = "5"
	testutil.Must(n.tb, os.WriteFile(fmt.Sprintf("/proc/%d/clear_refs", n.PID()), []byte(resetPeak), 0))
	before := n.DataRSS()
	return func() int64 { return n.memory("VmHWM:") - n.memory("RssFile:") - n.memory("RssShmem:") - before }
}

// Usage is one sample of an agent's resource usage.
type Usage struct {
	Descriptors, Threads, Goroutines int
	DataRSS                          int64 // bytes
}

// Usage samples the running agent. It returns an error if the agent does not respond.
func (n *Node) Usage() (Usage, error) {
	n.tb.Helper()
	goroutines, err := n.metric("go_goroutines")
	if err != nil {
		return Usage{}, err
	}
	return Usage{Descriptors: n.entries("fd"), Threads: n.entries("task"), Goroutines: int(goroutines), DataRSS: n.DataRSS()}, nil
}

// metric returns the value of a series without labels.
func (n *Node) metric(name string) (float64, error) {
	page, err := n.Get("/metrics")
	if err != nil {
		return 0, err
	}
	for line := range strings.Lines(page) {
		if value, ok := strings.CutPrefix(line, name+" "); ok {
			return strconv.ParseFloat(strings.TrimSpace(value), 64)
		}
	}
	return 0, fmt.Errorf("%s: no %s in /metrics", n.NodeName, name)
}

// entries counts the entries of a directory in the agent's /proc/PID.
func (n *Node) entries(list string) int {
	n.tb.Helper()
	entries, err := os.ReadDir(fmt.Sprintf("/proc/%d/%s", n.PID(), list))
	testutil.Must(n.tb, err)
	return len(entries)
}

// Wakeups returns how often the threads of the agent have gone to sleep, and so have had to be woken.
func (n *Node) Wakeups() (count int64) {
	n.tb.Helper()
	threads, _ := filepath.Glob(fmt.Sprintf("/proc/%d/task/*/status", n.PID())) // The pattern is valid.
	for _, path := range threads {
		status, _ := os.ReadFile(path) // The thread may have ended.
		_, text, _ := strings.Cut(string(status), "\nvoluntary_ctxt_switches:")
		var switches int64
		if _, err := fmt.Sscan(text, &switches); err == nil {
			count += switches
		}
	}
	return count
}
