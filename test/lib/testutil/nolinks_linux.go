// Package testutil has helpers that tests of several packages share. [Await] waits for a condition, [Long]
// marks a test that -short skips, and [Missing] handles a requirement that the machine does not meet.
package testutil

import (
	"errors"
	"os"
	"path/filepath"
	"runtime"
	"syscall"
	"testing"
	"unsafe"

	"golang.org/x/sys/unix"
)

// WithoutHardLinks runs do with a seccomp filter that makes hard links fail as on exFAT. The filter
// applies only to the goroutine of do, which must not call t.FailNow.
func WithoutHardLinks(t *testing.T, do func()) {
	t.Helper()
	file := filepath.Join(t.TempDir(), "file")
	if err := os.WriteFile(file, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	done := make(chan error)
	go func() {
		defer close(done)
		// The thread stays locked, so it exits with the goroutine and the filter goes with it.
		runtime.LockOSThread()
		if err := refuseLinks(); err != nil {
			done <- err
			return
		}
		if err := os.Link(file, file+"-link"); !errors.Is(err, syscall.EPERM) {
			done <- errors.Join(errors.New("the kernel still makes hard links"), err)
			return
		}
		do()
	}()
	if err := <-done; err != nil {
		t.Fatal(err)
	}
}

// refuseLinks makes the call that creates hard links fail in this thread.
func refuseLinks() error {
	const (
		load   = unix.BPF_LD | unix.BPF_W | unix.BPF_ABS
		equal  = unix.BPF_JMP | unix.BPF_JEQ | unix.BPF_K
		answer = unix.BPF_RET | unix.BPF_K
	)
	filter := [...]unix.SockFilter{
		{Code: load, K: 0}, // system call number
		{Code: equal, Jf: 1, K: unix.SYS_LINKAT},
		{Code: answer, K: unix.SECCOMP_RET_ERRNO | uint32(unix.EPERM)},
		{Code: answer, K: unix.SECCOMP_RET_ALLOW},
	}
	program := unix.SockFprog{Len: uint16(len(filter)), Filter: &filter[0]}
	if err := unix.Prctl(unix.PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0); err != nil {
		return err
	}
	return unix.Prctl(unix.PR_SET_SECCOMP, unix.SECCOMP_MODE_FILTER, uintptr(unsafe.Pointer(&program)), 0, 0) //nolint:gosec // the kernel copies the filter during the call
}
