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
