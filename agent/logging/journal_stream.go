package logging

import (
	"os"
	"sync"

	"github.com/yacron2/yacron2/scheduler/run/stdio"
)

const journalSocket = "/run/systemd/journal/stdout"

// The header of a connection has one setting a line: the identifier, no unit, facility and default priority, whether
// lines have priority prefixes, and no additional forwarding to syslog, the kernel log or the console.
const (
	jobStreamHeader = "yacron2\n\n31\n0\n0\n0\n0\n" // daemon.debug, without prefixes
	logStreamHeader = "yacron2\n\n30\n1\n0\n0\n0\n" // daemon.info, with prefixes
)

// journalStream is a connection to journald that is replaced when it breaks. Stopping journald breaks all connections,
// and a job can shut down a connection that it shares. Lines are lost while journald is not running.
type journalStream struct {
	socket, header string

	mu   sync.Mutex // guards file
	file *os.File
}

// Write writes whole lines.
func (s *journalStream) Write(lines []byte) (int, error) {
	if err := stdio.Write(s.connection(), lines); err != nil {
		return 0, err
	}
	return len(lines), nil
}

// connection returns the current connection, which is broken only if journald does not accept a new one.
func (s *journalStream) connection() *os.File {
	s.mu.Lock()
	defer s.mu.Unlock()
	if !stdio.IsBroken(s.file) {
		return s.file
	}
	if file, err := connectToJournal(s.socket, s.header); err == nil {
		s.file = file // Other goroutines may still use the old file, so the garbage collector closes it.
	}
	return s.file
}
