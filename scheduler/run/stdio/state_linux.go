package stdio

import (
	"errors"
	"os"

	"golang.org/x/sys/unix"
)

// IsBroken reports whether writes to f fail because its reader has gone, or because f is a socket that was shut down.
func IsBroken(f *os.File) bool {
	fd := int(f.Fd())
	if kind, err := unix.GetsockoptInt(fd, unix.SOL_SOCKET, unix.SO_TYPE); err == nil && kind == unix.SOCK_STREAM {
		// poll does not report a socket that was shut down in only one direction.
		err := unix.Send(fd, nil, unix.MSG_NOSIGNAL|unix.MSG_DONTWAIT)
		return errors.Is(err, unix.EPIPE) || errors.Is(err, unix.ECONNRESET)
	}
	polled := []unix.PollFd{{Fd: int32(fd)}} //nolint:gosec // a descriptor
	_, err := unix.Poll(polled, 0)
	return err == nil && polled[0].Revents&(unix.POLLERR|unix.POLLHUP) != 0
}

// HasReader reports whether f is a pipe, a socket or a terminal. O_NONBLOCK affects only the writes to such files.
func HasReader(f *os.File) bool {
	fd := int(f.Fd())
	return hasType(fd, unix.S_IFIFO) || hasType(fd, unix.S_IFSOCK) || isTerminal(fd)
}
