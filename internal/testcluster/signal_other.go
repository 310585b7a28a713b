//go:build !unix

package testcluster

import "syscall"

// This system has no signals to freeze and resume a process: sending these fails.
const (
	freeze = syscall.Signal(-1)
	thaw   = syscall.Signal(-1)
)

// ProcessAttributes asks for nothing in particular.
func ProcessAttributes() *syscall.SysProcAttr { return nil }

func stopped(int) error { return nil }
