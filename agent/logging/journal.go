package logging

import (
	"bytes"
	"io"
	"slices"

	"github.com/hashicorp/go-hclog"
)

// journalLineLimit is below the length in bytes at which journald splits a line (LineMax, 48 KiB).
const journalLineLimit = 32 << 10

// journalWriter gives each line the priority of its level, in the form that journald reads from a stream.
type journalWriter struct{ io.Writer }

var _ hclog.LevelWriter = journalWriter{}

// LevelWrite puts the priority before every piece that journald takes for a line. Otherwise a logged
// value could begin such a piece, and set its priority.
func (w journalWriter) LevelWrite(level hclog.Level, text []byte) (int, error) {
	prefix := "<7>"
	switch level {
	case hclog.Error:
		prefix = "<3>"
	case hclog.Warn:
		prefix = "<4>"
	case hclog.Info:
		prefix = "<6>"
	default:
	}
	var out []byte
	for line := range bytes.FieldsFuncSeq(text, func(r rune) bool { return r == '\n' || r == 0 }) {
		for piece := range slices.Chunk(line, journalLineLimit) {
			out = append(append(append(out, prefix...), piece...), '\n')
		}
	}
	if _, err := w.Write(out); err != nil {
		return 0, err
	}
	return len(text), nil
}

// JobOutput returns where jobs write in place of the agent's standard output and error. Only a writer
// that is connected to the journal is replaced, by a connection of its own.
//
// On that connection, "<3>" at the start of a line is text, and every line has the priority debug.
// journald applies its rate limit to each priority of a unit separately, so the output of jobs cannot
// suppress the log. After an error, the writers are returned unchanged.
func JobOutput(stdout, stderr io.Writer) (jobStdout, jobStderr io.Writer, err error) {
	if !isJournal(stdout) && !isJournal(stderr) {
		return stdout, stderr, nil
	}
	stream, err := openJobStream()
	if err != nil {
		return stdout, stderr, err
	}
	if isJournal(stdout) {
		stdout = stream
	}
	if isJournal(stderr) {
		stderr = stream
	}
	return stdout, stderr, nil
}
