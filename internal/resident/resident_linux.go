package resident

import (
	"fmt"
	"os"
	"strings"
	"syscall"
)

// unmapExecutable ignores errors: the pages then stay resident.
func unmapExecutable() {
	path, err := os.Executable()
	if err != nil {
		return
	}
	smaps, _ := os.ReadFile("/proc/self/smaps")
	for _, m := range unmodified(string(smaps), path) {
		_, _, _ = syscall.Syscall(syscall.SYS_MADVISE, m.start, m.end-m.start, syscall.MADV_DONTNEED)
	}
}

// mapping is a range of addresses, without end.
type mapping struct{ start, end uintptr }

// unmodified returns the read-only mappings of a file that have no private pages, in memory or in swap.
// Unmapping those would lose the relocations of a position-independent executable, or breakpoints.
func unmodified(smaps, path string) (list []mapping) {
	for entry := range strings.SplitSeq(smaps, "VmFlags:") { // the last line of each entry
		header, sizes, found := strings.Cut(entry, " "+path+"\n")
		if !found {
			continue
		}
		var m mapping
		var mode string
		_, err := fmt.Sscanf(header[strings.LastIndexByte(header, '\n')+1:], "%x-%x %s", &m.start, &m.end, &mode)
		sizes = strings.ReplaceAll(sizes, " ", "")
		if err == nil && strings.HasPrefix(mode, "r-") &&
			strings.Contains(sizes, "\nAnonymous:0kB") && strings.Contains(sizes, "\nSwap:0kB") {
			list = append(list, m)
		}
	}
	return list
}
