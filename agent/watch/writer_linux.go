package watch

import (
	"errors"
	"os"
	"slices"

	"golang.org/x/sys/unix"
)

// hasWriter reports whether a process has a file open for writing. The kernel refuses a read lease then. It tells that
// only to root and to the file's owner, and network file systems refuse leases for other reasons too.
func hasWriter(path string) bool {
	f, err := os.OpenFile(path, os.O_RDONLY|unix.O_NONBLOCK, 0)
	if err != nil {
		return false
	}
	defer f.Close()
	_, err = unix.FcntlInt(f.Fd(), unix.F_SETLEASE, unix.F_RDLCK)
	if err == nil {
		_, _ = unix.FcntlInt(f.Fd(), unix.F_SETLEASE, unix.F_UNLCK) // a job that is being forked shares the lease
	}
	var system unix.Statfs_t
	return errors.Is(err, unix.EAGAIN) && unix.Statfs(path, &system) == nil &&
		!slices.Contains([]uint32{unix.NFS_SUPER_MAGIC, unix.CIFS_SUPER_MAGIC, unix.SMB2_SUPER_MAGIC}, uint32(system.Type)) //nolint:gosec // magic numbers have 32 bits
}
