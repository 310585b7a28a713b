package logging

import (
	"fmt"
	"io"
	"os"
	"syscall"

	"golang.org/x/sys/unix"
)

// isJournal reports whether w is the stream that systemd has connected to the journal.
func isJournal(w io.Writer) bool {
	f, ok := w.(*os.File)
	if !ok {
		return false
	}
	info, err := f.Stat()
	if err != nil {
		return false
	}
	stat := info.Sys().(*syscall.Stat_t)
	return os.Getenv("JOURNAL_STREAM") == fmt.Sprintf("%d:%d", stat.Dev, stat.Ino)
}

// connectToJournal opens a stream. It fails instead of waiting if journald has stopped accepting connections. Jobs
// inherit the socket, so the result must be blocking, unlike the sockets of package net.
func connectToJournal(socket, header string) (*os.File, error) {
	fd, err := syscall.Socket(syscall.AF_UNIX, syscall.SOCK_STREAM|syscall.SOCK_CLOEXEC|syscall.SOCK_NONBLOCK, 0)
	if err != nil {
		return nil, fmt.Errorf("connect to %s: %w", socket, err)
	}
	if err := startStream(fd, socket, header); err != nil {
		syscall.Close(fd)
		return nil, fmt.Errorf("connect to %s: %w", socket, err)
	}
	return os.NewFile(uintptr(fd), socket), nil
}

func startStream(fd int, socket, header string) error {
	if err := syscall.Connect(fd, &syscall.SockaddrUnix{Name: socket}); err != nil {
		return err
	}
	if _, err := syscall.Write(fd, []byte(header)); err != nil {
		return err
	}
	return syscall.SetNonblock(fd, false)
}

func isBlocking(f *os.File) bool {
	flags, err := unix.FcntlInt(f.Fd(), unix.F_GETFL, 0)
	return err == nil && flags&unix.O_NONBLOCK == 0
}
