package tree

import (
	"bytes"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"
)

// Source is one file that was read.
type Source struct {
	Name    string // for messages: the path as given or included
	Path    string // absolute, cleaned; the identity of the file in include chains
	Text    []byte
	Dialect Dialect
	Info    any // what the reader of the file wants to find again from a position; this package does not use it

	starts       []int // offsets of the lines, computed when first needed
	lastOffset   int   // argument of the last call of Position
	lastPosition Pos   // and its result
}

// Dialect is the language of a file.
type Dialect uint8

// The languages.
const (
	YAML Dialect = iota
	HCL
	Crontab
)

// Spell returns a key as the file spells it.
func (s *Source) Spell(key string) string {
	if s.Dialect == HCL {
		return SnakeCase(key)
	}
	return key
}

// SnakeCase turns camelCase into snake_case; sessionTTL becomes session_ttl.
func SnakeCase(name string) string {
	var b strings.Builder
	runes := []rune(name)
	for i, r := range runes {
		if unicode.IsUpper(r) {
			if i > 0 && !unicode.IsUpper(runes[i-1]) && runes[i-1] != '_' {
				b.WriteByte('_')
			}
			r = unicode.ToLower(r)
		}
		b.WriteRune(r)
	}
	return b.String()
}

// UnixLines turns carriage returns that end a line on their own, as old editors and Excel
// for Mac write them, into newlines. Those before a newline stay.
func UnixLines(text []byte) []byte {
	if !bytes.Contains(text, []byte("\r")) {
		return text
	}
	out := bytes.Clone(text)
	for line := range bytes.Lines(out) {
		if bytes.HasSuffix(line, []byte("\n")) {
			line = bytes.TrimRight(line, "\r\n")
		}
		for i, c := range line {
			if c == '\r' {
				line[i] = '\n'
			}
		}
	}
	return out
}

// MaxLineText is the number of bytes of a line that diagnostics examine.
const MaxLineText = 64 << 10

// lineStarts returns the offset of each line.
func (s *Source) lineStarts() []int {
	if s.starts == nil {
		s.starts = []int{0}
		for i, c := range s.Text {
			if c == '\n' {
				s.starts = append(s.starts, i+1)
			}
		}
	}
	return s.starts
}

// LineStart returns the offset of a line that the file has; lines count from 1.
func (s *Source) LineStart(n int) int { return s.lineStarts()[n-1] }

// Line returns the text of a line without its end; lines count from 1.
func (s *Source) Line(n int) string {
	if n < 1 || n > len(s.lineStarts()) {
		return ""
	}
	from, to := s.starts[n-1], len(s.Text)
	if n < len(s.starts) {
		to = s.starts[n] - 1
	}
	line := s.Text[from:min(to, from+MaxLineText)]
	return string(bytes.TrimSuffix(line, []byte("\r")))
}

// Position returns the position of a byte offset.
func (s *Source) Position(offset int) Pos {
	n, _ := slices.BinarySearch(s.lineStarts(), offset+1)
	from, at := s.starts[n-1], Pos{s, int32(n), 1}
	if s.lastPosition.Line == at.Line { // a long line is not counted from its start for each value
		from, at = s.lastOffset, s.lastPosition
	}
	if from <= offset {
		at = at.Moved(utf8.RuneCount(s.Text[from:offset]))
	} else {
		at = at.Moved(-utf8.RuneCount(s.Text[offset:from]))
	}
	s.lastOffset, s.lastPosition = offset, at
	return at
}

// Rest returns the text from a position to the end of its line.
func (p Pos) Rest() string {
	if p.Src == nil || p.Column > MaxLineText {
		return ""
	}
	line := p.Src.Line(int(p.Line))
	for i := range line {
		if p.Column--; p.Column == 0 {
			return line[i:]
		}
	}
	return ""
}
