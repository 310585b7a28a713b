package config

import (
	"bytes"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"
)

// source is one file that was read.
type source struct {
	name    string // for messages: the path as given or included
	path    string // absolute, cleaned; the identity of the file in include chains
	text    []byte
	dialect dialect
	info    any // what the reader of the file wants to find again from a position; this package does not use it

	starts       []int // offsets of the lines, computed when first needed
	lastOffset   int   // argument of the last call of position
	lastPosition pos   // and its result
}

// dialect is the language of a file.
type dialect uint8

// The languages.
const (
	yamlDialect dialect = iota
	hclDialect
	crontabDialect
)

// spell returns a key as the file spells it.
func (s *source) spell(key string) string {
	if s.dialect == hclDialect {
		return snakeCase(key)
	}
	return key
}

// snakeCase turns camelCase into snake_case; sessionTTL becomes session_ttl.
func snakeCase(name string) string {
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

// unixLines turns carriage returns that end a line on their own, as old editors and Excel
// for Mac write them, into newlines. Those before a newline stay.
func unixLines(text []byte) []byte {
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

// maxLineText is the number of bytes of a line that diagnostics examine.
const maxLineText = 64 << 10

// lineStarts returns the offset of each line.
func (s *source) lineStarts() []int {
	if s.starts == nil {
		s.starts = []int{0}
		for i, c := range s.text {
			if c == '\n' {
				s.starts = append(s.starts, i+1)
			}
		}
	}
	return s.starts
}

// lineStart returns the offset of a line that the file has; lines count from 1.
func (s *source) lineStart(n int) int { return s.lineStarts()[n-1] }

// line returns the text of a line without its end; lines count from 1.
func (s *source) line(n int) string {
	if n < 1 || n > len(s.lineStarts()) {
		return ""
	}
	from, to := s.starts[n-1], len(s.text)
	if n < len(s.starts) {
		to = s.starts[n] - 1
	}
	line := s.text[from:min(to, from+maxLineText)]
	return string(bytes.TrimSuffix(line, []byte("\r")))
}

// position returns the position of a byte offset.
func (s *source) position(offset int) pos {
	n, _ := slices.BinarySearch(s.lineStarts(), offset+1)
	from, at := s.starts[n-1], pos{s, int32(n), 1}
	if s.lastPosition.line == at.line { // a long line is not counted from its start for each value
		from, at = s.lastOffset, s.lastPosition
	}
	if from <= offset {
		at = at.moved(utf8.RuneCount(s.text[from:offset]))
	} else {
		at = at.moved(-utf8.RuneCount(s.text[offset:from]))
	}
	s.lastOffset, s.lastPosition = offset, at
	return at
}

// rest returns the text from a position to the end of its line.
func (p pos) rest() string {
	if p.src == nil || p.column > maxLineText {
		return ""
	}
	line := p.src.line(int(p.line))
	for i := range line {
		if p.column--; p.column == 0 {
			return line[i:]
		}
	}
	return ""
}
