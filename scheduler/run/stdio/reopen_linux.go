package stdio

import (
	"errors"
	"os"
	"strconv"

	"golang.org/x/sys/unix"
)

// Reopen returns a new, blocking open file description of a pipe or a terminal. It does not support other files: a
// socket cannot be opened, and the writers of a regular file must share one offset.
func Reopen(f *os.File) (*os.File, error) {
	fd := int(f.Fd())
	if !hasType(fd, unix.S_IFIFO) && !isTerminal(fd) {
		return nil, errors.ErrUnsupported
	}
	flags, err := unix.FcntlInt(uintptr(fd), unix.F_GETFL, 0)
	if err != nil {
		return nil, err
	}
	// Without O_NONBLOCK, the call would wait until a named pipe has a reader.
	mode := flags&unix.O_ACCMODE | unix.O_NONBLOCK | unix.O_NOCTTY | unix.O_CLOEXEC
	reopened, err := unix.Open("/proc/self/fd/"+strconv.Itoa(fd), mode, 0)
	if err != nil {
		return nil, err
	}
	if _, err := unix.FcntlInt(uintptr(reopened), unix.F_SETFL, flags&^unix.O_NONBLOCK); err != nil {
		return nil, errors.Join(err, unix.Close(reopened))
	}
	return os.NewFile(uintptr(reopened), f.Name()), nil
}

func hasType(fd int, fileType uint32) bool {
	var stat unix.Stat_t
	return unix.Fstat(fd, &stat) == nil && stat.Mode&unix.S_IFMT == fileType
}

// isTerminal excludes the master side of a pseudo-terminal, because opening that side creates a new terminal.
func isTerminal(fd int) bool {
	if _, err := unix.IoctlGetTermios(fd, unix.TCGETS); err != nil {
		return false
	}
	_, err := unix.IoctlGetUint32(fd, unix.TIOCGPTN) // succeeds only for a master
	return err != nil
}
