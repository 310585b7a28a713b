//go:build unix

package testcluster

import "syscall"

// The signals that freeze and resume a process.
const (
	freeze = syscall.SIGSTOP
	thaw   = syscall.SIGCONT
)
