package history

import (
	"os"
	"syscall"

	"golang.org/x/sys/unix"
)

// Flags of a file, from linux/fs.h.
const (
	compressionFlags = 0x00000004 | 0x00000400 // FS_COMPR_FL and FS_NOCOMP_FL
	noCopyOnWrite    = 0x00800000              // FS_NOCOW_FL
)

// dataFile is a file whose Sync does not store the time of the last change. That saves a write to the file system's journal.
type dataFile struct{ *os.File }

func (f dataFile) Sync() error {
	return os.NewSyscallError("fdatasync", syscall.Fdatasync(int(f.Fd())))
}

// allocate reserves the blocks of a file up to the given size, and extends the file if it is shorter.
func allocate(file *os.File, size int64) error {
	if syscall.Fallocate(int(file.Fd()), 0, 0, size) == nil {
		return nil
	}
	return appendZeros(file.Name(), size) // Some file systems do not support fallocate.
}

// disableCopyOnWrite makes btrfs overwrite a file in place, because otherwise each write would need free space despite the
// reserve. It has no effect on other file systems, or on a file that already has data.
func disableCopyOnWrite(file *os.File) {
	fd := int(file.Fd())
	flags, err := unix.IoctlGetUint32(fd, unix.FS_IOC_GETFLAGS)
	if err != nil {
		return
	}
	// A file inherits the compression flags of its directory, and btrfs refuses noCopyOnWrite until an earlier call has
	// cleared them.
	if flags&compressionFlags != 0 {
		flags &^= compressionFlags
		_ = unix.IoctlSetPointerInt(fd, unix.FS_IOC_SETFLAGS, int(flags))
	}
	_ = unix.IoctlSetPointerInt(fd, unix.FS_IOC_SETFLAGS, int(flags|noCopyOnWrite))
}
