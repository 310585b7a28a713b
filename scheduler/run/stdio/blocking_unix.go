//go:build unix

package stdio

import (
	"os"
	"syscall"
)

// SetBlocking clears O_NONBLOCK, for all processes that share the open file description of f.
func SetBlocking(f *os.File) error { return syscall.SetNonblock(int(f.Fd()), false) }
