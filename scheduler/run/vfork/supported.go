//go:build linux && (amd64 || arm64)

package vfork

import _ "unsafe" // for go:linkname

// Supported says whether Run works on this system.
const Supported = true

// Run makes a call that clones this thread with CLONE_VM and CLONE_VFORK, and returns the child's PID or a negative
// errno. The child makes the calls from the first one on, of which the last must be execve or exit. After a failure it stores
// the negative errno and exits.
//
// The memory that the calls refer to must be pinned, and the child must not run the signal handlers of this process.
//
// The runtime is told that this thread is in a system call. Otherwise a child that hangs before its exec, as on a dead
// network mount, would keep the garbage collector from stopping this goroutine, and that would freeze all others.
//
//go:nosplit
//go:norace
func Run(clone, first *Call, failure *int) (pid int) {
	entersyscall()
	pid = run(clone, first, failure)
	exitsyscall()
	return pid
}

func run(clone, first *Call, failure *int) (pid int)

//go:linkname entersyscall runtime.entersyscall
func entersyscall()

//go:linkname exitsyscall runtime.exitsyscall
func exitsyscall()

func fileLimit() (limit Limit)
