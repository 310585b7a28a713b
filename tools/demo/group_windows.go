package main

import "syscall"

// ownGroup starts a process in a new process group. Ctrl-C then reaches only the demo, which stops the
// agents.
func ownGroup() *syscall.SysProcAttr {
	return &syscall.SysProcAttr{CreationFlags: syscall.CREATE_NEW_PROCESS_GROUP}
}
