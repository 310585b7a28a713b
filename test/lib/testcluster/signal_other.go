//go:build !unix

package testcluster

import "syscall"

// This system has no signals to freeze and resume a process: sending these fails.
const (
	freeze = syscall.Signal(-1)
	thaw   = syscall.Signal(-1)
)

// ProcessAttributes returns nil: no attributes are needed on this system.
func ProcessAttributes() *syscall.SysProcAttr { return nil }

func stopped(int) error { return nil }
