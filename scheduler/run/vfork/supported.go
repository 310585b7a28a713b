//go:build linux && (amd64 || arm64)

package vfork

// Supported says whether Run works on this system.
const Supported = true

// Run makes a call that clones this thread with CLONE_VM, and returns the child's PID or a negative errno. The fourth
// argument of a plain clone is the child's TID address on all processors. The child makes the calls from the first one on, of
// which the last must be execve or exit. After a failure it stores the negative errno and exits.
//
// All memory that the child uses must be pinned until then, and the child must not run the signal handlers of this process.
func Run(clone, first *Call, failure *int) (pid int)

func fileLimit() (limit Limit)
