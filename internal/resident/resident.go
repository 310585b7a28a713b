// Package resident reduces the resident memory of this process after its start.
package resident

import "runtime/debug"

// Trim returns unused heap to the system and, on Linux, unmaps the read-only pages of the executable.
//
// Loading a configuration allocates far more than it retains, and package initialisation touches three
// quarters of the executable, including the clients of backends that are not configured. Unmapped pages
// stay in the page cache until the kernel needs the memory, so using one again costs a minor page fault.
func Trim() {
	debug.FreeOSMemory()
	unmapExecutable()
}
