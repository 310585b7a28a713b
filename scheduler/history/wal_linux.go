package history

import (
	"os"
	"syscall"
)

// dataFile is a file whose Sync does not store the time of the last change. That saves a write to the file system's journal.
type dataFile struct{ *os.File }

func (f dataFile) Sync() error {
	return os.NewSyscallError("fdatasync", syscall.Fdatasync(int(f.Fd())))
}
