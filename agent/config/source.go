package config

import (
	"bytes"
	"errors"
	"io/fs"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/yacron2/yacron2/election"
)

// source is one file that was read.
type source struct {
	name    string // for messages: the path as given or included
	path    string // absolute, cleaned; the identity of the file in include chains
	root    string // the configuration directory, as an absolute path; "" in a Bundle
	text    []byte
	dialect dialect
	bundle  *Bundle // nil: it is not part of one
	starts  []int   // offsets of the lines, computed when first needed

	hidden  []span // the parts that diagnostics must not show; computed when first needed
	scanned bool   // hidden has been computed

	lastOffset   int // argument of the last call of position
	lastPosition pos // and its result

	public   bool // all users on this machine can read the file
	secretAt pos  // a secret in a public file; line 0: none
}

// spell returns a key as the file spells it.
func (s *source) spell(key string) string {
	if s.dialect == hclDialect {
		return snakeCase(key)
	}
	return key
}

var errOutside = errors.New("it is not within the configuration directory")

// nameOf returns the path that a value refers to, relative to the configuration directory of s and with slashes.
func (s *source) nameOf(n *node) (string, error) {
	name := path.Join(path.Dir(strings.TrimPrefix(n.src.path, bundledPath)), n.text)
	if s.bundle == nil {
		name, _ = filepath.Rel(s.root, absolute(n.path())) // After an error, the name is not valid.
		name = filepath.ToSlash(name)
	}
	if path.IsAbs(n.text) || filepath.IsAbs(n.text) || strings.Contains(name, `\`) || !fs.ValidPath(name) {
		return "", errOutside
	}
	return name, nil
}

// rootOf returns source.root for a file of the host. include is the value that names the file, if any.
func rootOf(path string, include *node) string {
	if include != nil && isBelow(include.src.root, path) {
		return include.src.root
	}
	return filepath.Dir(path)
}

// isBelow reports whether a path is within a directory, without following links.
func isBelow(dir, path string) bool {
	relative, err := filepath.Rel(dir, path)
	return err == nil && filepath.IsLocal(relative)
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

// line returns the text of a line without its end; lines count from 1.
func (s *source) line(n int) string {
	if s.starts == nil {
		s.starts = []int{0}
		for i, c := range s.text {
			if c == '\n' {
				s.starts = append(s.starts, i+1)
			}
		}
	}
	if n < 1 || n > len(s.starts) {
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
	s.line(1)
	n, _ := slices.BinarySearch(s.starts, offset+1)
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

// Excerpts are cut to this many characters around the caret.
const (
	excerptBefore = 80
	excerptAfter  = 60
)

// excerpt returns a line as it may be shown, with secrets masked, control characters
// replaced and the rest of long lines cut off, and how many of its characters stand
// before the given column. It returns -1 if the column is not within the line.
func (s *source) excerpt(line, column int) (string, int) {
	if strings.TrimSpace(s.line(line)) == "" {
		return "", -1
	}
	runes, caret := s.maskedLine(line, column-1)
	for i, r := range runes {
		if r != '\t' && election.Misleads(r) {
			runes[i] = '\ufffd'
		}
	}
	caret = min(caret, len(runes))
	if from := caret - excerptBefore; caret > 0 && from > 0 {
		runes = append([]rune("…"), runes[from:]...)
		caret = caret - from + 1
	}
	if to := max(caret, 0) + excerptAfter; to < len(runes) {
		runes = append(runes[:to:to], '…')
	}
	return strings.TrimRight(string(runes), " \t"), caret
}
