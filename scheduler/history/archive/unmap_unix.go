//go:build linux || darwin || freebsd

package archive

import "golang.org/x/sys/unix"

// unmapPages drops the pages of a read-only file mapping from the process. The next access maps them again.
func unmapPages(address uintptr, size int64) {
	_, _, _ = unix.Syscall(unix.SYS_MADVISE, address, uintptr(size), unix.MADV_DONTNEED) //nolint:gosec // the size of a mapping
}
