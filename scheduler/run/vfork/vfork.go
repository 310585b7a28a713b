// Package vfork starts a child that shares the memory of its parent, and makes a list of system calls.
//
// Such a child must not run Go code, because it has no stack of its own. So the loop over the list is in assembly,
// for Linux on amd64 and arm64, and uses only registers.
//
// The package imports nothing. It is therefore initialised before package syscall; see FileLimit.
package vfork

// Call is a system call.
type Call struct {
	Number, A1, A2, A3, A4 uintptr
	MayFail                bool // the child goes on after an error
}

// FileLimit is the limit of open files with which this process was started; zero if Supported is false. Package syscall
// raises that limit, and gives only its own children the earlier one.
var FileLimit = fileLimit()

// Limit is a resource limit as the kernel takes it.
type Limit struct{ Soft, Hard uint64 }
