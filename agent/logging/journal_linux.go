package logging

import (
	"fmt"
	"io"
	"os"
	"syscall"
)

const (
	journalSocket = "/run/systemd/journal/stdout"

	// jobStreamHeader has one setting a line: the identifier, no unit, facility daemon with priority
	// debug, no priority prefixes, and no additional forwarding to syslog, the kernel log or the console.
	jobStreamHeader = "yacron2\n\n31\n0\n0\n0\n0\n"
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

// openJobStream connects to journald. Jobs inherit the socket, so it must be blocking, unlike those of package net.
func openJobStream() (*os.File, error) {
	fd, err := syscall.Socket(syscall.AF_UNIX, syscall.SOCK_STREAM|syscall.SOCK_CLOEXEC, 0)
	if err != nil {
		return nil, fmt.Errorf("connect to %s: %w", journalSocket, err)
	}
	f := os.NewFile(uintptr(fd), journalSocket)
	err = syscall.Connect(fd, &syscall.SockaddrUnix{Name: journalSocket})
	if err == nil {
		_, err = f.WriteString(jobStreamHeader)
	}
	if err != nil {
		f.Close()
		return nil, fmt.Errorf("connect to %s: %w", journalSocket, err)
	}
	return f, nil
}
