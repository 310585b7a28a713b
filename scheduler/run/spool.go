package run

import (
	"fmt"
	"os"
	"runtime"
	"slices"
	"unicode/utf8"
)

// spool holds one long line in a temporary file. A line is forwarded only when it is
// complete, so without the file every job could occupy MaxLineLength bytes of memory.
type spool struct {
	file    *os.File // nil if none could be created
	stored  int      // bytes in the file
	rest    []byte   // follows them; it grows only if the file cannot be written
	err     error    // why it cannot
	partial []byte   // the start of a rune that the next part may complete
}

// newSpool creates the file in dir, or else in the system's directory for temporary files.
func newSpool(dir string) *spool {
	s := new(spool)
	for _, dir := range []string{dir, ""} {
		s.file, s.err = os.CreateTemp(dir, "yacron2-line-")
		if s.err == nil {
			_ = os.Remove(s.file.Name()) // fails on Windows, where close removes it
			break
		}
	}
	return s
}

// add appends a part of the line; last says that it ends the line.
func (s *spool) add(part []byte, last bool) {
	if len(s.partial) > 0 {
		part, s.partial = append(s.partial, part...), nil
	}
	if whole := wholeRunes(part); !last {
		part, s.partial = whole, slices.Clone(part[len(whole):])
	}
	if s.err == nil {
		var n int
		n, s.err = s.file.Write(part)
		s.stored, part = s.stored+n, part[n:]
	}
	s.rest = append(s.rest, part...)
}

// size returns the number of bytes that can be read.
func (s *spool) size() int { return s.stored + len(s.rest) }

// taken returns the number of bytes that were added.
func (s *spool) taken() int { return s.size() + len(s.partial) }

// read fills b with the bytes of the line from an offset on.
func (s *spool) read(b []byte, offset int) error {
	n := min(len(b), max(0, s.stored-offset))
	copy(b[n:], s.rest[max(0, offset-s.stored):])
	if n == 0 {
		return nil
	}
	_, err := s.file.ReadAt(b[:n], int64(offset))
	return err
}

// ends returns up to n bytes of each end of the line as valid UTF-8, with a note between them.
func (s *spool) ends(n int) string {
	end := func(offset int) []byte {
		b := make([]byte, n)
		if s.read(b, offset) != nil {
			return nil // the note counts it
		}
		return b
	}
	head, tail := wholeRunes(end(0)), end(s.size()-n)
	for cut := 1; cut < utf8.UTFMax && len(tail) > 0 && !utf8.RuneStart(tail[0]); cut++ {
		tail = tail[1:]
	}
	return fmt.Sprintf("%s[... %d bytes left out ...]%s", validText(head), s.size()-len(head)-len(tail), validText(tail))
}

func (s *spool) close() {
	if s.file == nil {
		return
	}
	s.file.Close()
	if runtime.GOOS == "windows" {
		_ = os.Remove(s.file.Name())
	}
}
