package logging

import (
	"bytes"
	"io"
	"os"
	"slices"
	"sync"

	"github.com/yacron2/yacron2/scheduler/run"
	"github.com/yacron2/yacron2/scheduler/run/stdio"
)

// maxLent limits the connections that runs borrow, because journald accepts as few as 4,096 for the whole machine.
const maxLent = 256

// JobOutput returns where jobs write in place of the agent's standard output and error. Only a writer
// that is connected to the journal is replaced, by separate connections.
//
// On those connections, "<3>" at the start of a line is text, and every line has the priority debug.
// journald applies its rate limit to each priority of a unit separately, so the output of jobs cannot
// suppress the log. After an error, the writers are returned unchanged.
func JobOutput(stdout, stderr io.Writer) (jobStdout, jobStderr io.Writer, err error) {
	if !isJournal(stdout) && !isJournal(stderr) {
		return stdout, stderr, nil
	}
	streams, err := newJobStreams(journalSocket)
	if err != nil {
		return stdout, stderr, err
	}
	if isJournal(stdout) {
		stdout = streams
	}
	if isJournal(stderr) {
		stderr = streams
	}
	return stdout, stderr, nil
}

// jobStreams is a pool of connections to journald. Each run borrows a connection, so that a
// job which makes its output non-blocking or shuts it down does not affect the others. Connections are reused, because
// accepting one is costly for journald.
type jobStreams struct {
	socket string
	common *journalStream // for captured lines, and for the runs that cannot borrow a connection

	mu   sync.Mutex // guards what follows
	idle []*os.File
	lent int
}

var _ run.Lender = (*jobStreams)(nil)

func newJobStreams(socket string) (*jobStreams, error) {
	file, err := connectToJournal(socket, jobStreamHeader)
	if err != nil {
		return nil, err
	}
	common := &journalStream{socket: socket, header: jobStreamHeader, file: file}
	return &jobStreams{socket: socket, common: common}, nil
}

// Write forwards captured lines. It ends an unfinished line, which journald would hold back and then join with the
// output of the next run.
func (s *jobStreams) Write(lines []byte) (int, error) {
	size := len(lines)
	if !bytes.HasSuffix(lines, []byte("\n")) {
		lines = append(slices.Clip(lines), '\n')
	}
	n, err := s.common.Write(lines)
	return min(n, size), err
}

// Lend returns a connection that no other run is using. If none is available, it returns the common connection.
func (s *jobStreams) Lend() (stream *os.File, giveBack func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	stream = s.take()
	if stream == nil {
		return s.common.connection(), nil
	}
	s.lent++
	return stream, func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.lent--
		s.idle = append(s.idle, stream)
	}
}

// take returns an idle connection or a new one, or else nil; mu is held.
func (s *jobStreams) take() *os.File {
	for len(s.idle) > 0 {
		stream := s.idle[0]
		s.idle = s.idle[1:]
		if isBlocking(stream) && !stdio.IsBroken(stream) {
			return stream
		}
		stream.Close() // a background process of an earlier run may still be using it
	}
	if s.lent >= maxLent {
		return nil
	}
	stream, _ := connectToJournal(s.socket, jobStreamHeader) // nil after an error
	return stream
}
