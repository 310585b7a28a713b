package config

import (
	"bytes"
	"io/fs"
	"math"
	"os"
	"path"
	"runtime/debug"
	"strconv"
	"strings"

	"github.com/yacron2/yacron2/agent/config/tree"
)

const (
	// memoryPerJob is the least that a job takes while it is loaded, in bytes.
	memoryPerJob = 3 << 10
	// memoryPerMember is memoryPerJob for a job of a family, which also has copies of its keys and variables.
	memoryPerMember = 4 << 10
	// heapStep is by how much the Go runtime extends its heap at least, in bytes.
	heapStep = 64 << 20
	// minCheckedJobs is a number of jobs for which memory is not checked.
	minCheckedJobs = 10_000
)

// estimateJobs returns roughly how many jobs are written in a file that has not been parsed yet.
func estimateJobs(src *tree.Source) int {
	if src.Dialect == tree.Crontab {
		return bytes.Count(src.Text, []byte("\n"))
	}
	return bytes.Count(src.Text, []byte("schedule"))
}

// checkMemory rejects a file if a number of jobs need more memory than this process can get. Without
// that, the kernel or the Go runtime would end the process, without a message for users.
func checkMemory(out *collector, src *tree.Source, jobs int, perJob int64) {
	if jobs <= minCheckedJobs {
		return
	}
	need := int64(jobs) * perJob
	if free := freeMemory(os.DirFS("/"), debug.SetMemoryLimit(-1)); need > free {
		out.exceeded(src, "its jobs need at least "+strconv.FormatInt(need>>20, 10)+" MiB of memory, and the memory limits of this process leave only "+strconv.FormatInt(max(free, 0)>>20, 10)+" MiB")
	}
}

// freeMemory returns how many bytes this process can still get: within goLimit (GOMEMLIMIT),
// the limits of its control groups, and that of its address space (ulimit -v). root is the
// file system of Linux; without its files, only goLimit counts.
func freeMemory(root fs.FS, goLimit int64) int64 {
	read := func(name string) string {
		text, _ := fs.ReadFile(root, name) // absent on other systems and outside of groups
		return strings.TrimSpace(string(text))
	}
	number := func(text string) int64 {
		if n, err := strconv.ParseInt(text, 10, 64); err == nil {
			return n
		}
		return math.MaxInt64 // max, unlimited, or no file
	}
	var mapped, resident int64
	if pages := strings.Fields(read("proc/self/statm")); len(pages) > 1 {
		size := int64(os.Getpagesize())
		mapped, resident = number(pages[0])*size, number(pages[1])*size
	}
	limit := goLimit
	for line := range strings.SplitSeq(read("proc/self/cgroup"), "\n") {
		if group, ok := strings.CutPrefix(line, "0::/"); ok {
			for group = path.Clean(group); ; group = path.Dir(group) {
				limit = min(limit, number(read(path.Join("sys/fs/cgroup", group, "memory.max"))))
				if group == "." {
					break
				}
			}
		}
	}
	free := limit - resident
	if _, line, ok := strings.Cut(read("proc/self/limits"), "Max address space"); ok {
		if space := number(strings.Fields(line)[0]); space < math.MaxInt64 {
			// Between collections the heap grows to twice what is in use, and the runtime
			// ends the process if it cannot have that.
			free = min(free, (space-mapped-heapStep)/2)
		}
	}
	return free
}
