//go:build linux || darwin || freebsd

package archive

import "golang.org/x/sys/unix"

func diskOf(dir string) disk {
	var s unix.Statfs_t
	if unix.Statfs(dir, &s) != nil || s.Blocks == 0 {
		return unknownDisk
	}
	return disk{size: number(s.Blocks) * number(s.Bsize), free: number(s.Bavail) * number(s.Bsize)}
}

// number converts the fields of Statfs_t, whose types differ between systems.
func number[T int32 | uint32 | int64 | uint64](n T) int64 { return int64(n) }

// unmapPages drops the pages of a read-only file mapping from the process. The next access maps them again.
func unmapPages(address uintptr, size int64) {
	_, _, _ = unix.Syscall(unix.SYS_MADVISE, address, uintptr(size), unix.MADV_DONTNEED) //nolint:gosec // the size of a mapping
}
