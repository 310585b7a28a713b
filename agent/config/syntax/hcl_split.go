package syntax

import (
	"bytes"
	"fmt"

	"github.com/yacron2/yacron2/agent/config/diag"
	"github.com/yacron2/yacron2/agent/config/tree"
	"github.com/yacron2/yacron2/internal/lazyregexp"
)

// Limits of HCL. The library has none: it keeps all tokens of its input, at several hundred bytes
// each, and takes quadratic time for long numbers and for strings of many parts.
const (
	maxHCLTokens      = 250_000 // of one top-level block or attribute, or of one element of a long list
	maxHCLString      = 1 << 20 // bytes of a string or a heredoc
	maxHCLStringParts = 10_000  // its lines, $ and %
	maxHCLNumber      = 1000    // bytes
)

// HCLPartSize is the number of bytes from which a part of an HCL file ends after the current statement.
const HCLPartSize = 64 << 10

// hclSplitter divides an HCL file into parts that can be parsed separately, and checks the limits
// before the library sees the text. It only has to be exact for valid files.
type hclSplitter struct {
	src     *tree.Source
	schema  *HCLKey
	at      int // offset of the next byte
	depth   int
	tokens  int  // of the current statement; estimated
	inLong  bool // the statement sets a key that has HCLKey.Long
	stop    int  // if not 0, the file is invalid before this offset, and the rest is not examined
	problem diag.Diagnostics
}

// splitHCL returns the offsets at which the parts end, or the first limit that the file exceeds. A
// part ends with the first statement that brings it to partSize bytes.
func splitHCL(src *tree.Source, schema *HCLKey, partSize int) (ends []int, _ diag.Diagnostics) {
	s := hclSplitter{src: src, schema: schema}
	for start := 0; s.at < len(src.Text) && s.stop == 0 && s.problem == nil; {
		if s.token(); s.depth == 0 && src.Text[s.at-1] == '\n' && s.stop == 0 {
			if s.tokens = 0; s.at-start >= partSize && s.at < len(src.Text) {
				ends, start = append(ends, s.at), s.at
			}
		}
	}
	if s.stop == 0 {
		s.stop = len(src.Text)
	}
	return append(ends, min(s.stop, len(src.Text))), s.problem
}

func (s *hclSplitter) exceeded(at int, hint, format string, limit int) {
	if s.problem == nil {
		s.problem = diag.OneError(s.src.Position(at), fmt.Sprintf(format, limit), hint)
	}
}

var heredocStart = lazyregexp.New(`^<<-?((?:[\w-]|[^\x00-\x7f])+)\r?\n`)

// token advances over one token.
func (s *hclSplitter) token() {
	start, rest := s.at, s.src.Text[s.at:]
	s.at++
	switch c := rest[0]; {
	case c == ' ', c == '\t':
		return
	case c == '#', bytes.HasPrefix(rest, []byte("//")):
		line, _, _ := bytes.Cut(rest, []byte("\n"))
		s.at = start + len(line)
	case bytes.HasPrefix(rest, []byte("/*")):
		if end := bytes.Index(rest[2:], []byte("*/")); end >= 0 {
			s.at = start + end + len("/**/")
		} else {
			s.stop = start + len("/*") // the library would search the rest for each of them
		}
	case c == '"':
		s.text(start, nil)
	case c == '<':
		if m := heredocStart().FindSubmatch(rest); m != nil {
			s.at = start + len(m[0])
			s.text(start, m[1])
		}
	case c == '[', c == '{', c == '(':
		if s.depth++; s.depth > MaxDepth {
			s.problem = diag.OneError(s.src.Position(start), tooDeep, "")
		}
	case c == ']', c == '}', c == ')':
		if s.depth = max(s.depth-1, 0); c == '}' && s.depth == 1 && s.inLong && s.src.Text[start-1] != '{' {
			s.tokens = 1
		}
	case isWordByte(c):
		s.word(start)
	}
	if s.tokens++; s.tokens > maxHCLTokens {
		s.exceeded(start, "split the block or attribute, and check that its brackets and quotes are closed", "this block or attribute is longer than the limit of %d tokens", maxHCLTokens)
	}
}

func isWordByte(c byte) bool {
	return c == '_' || '0' <= c && c <= '9' || 'a' <= c|0x20 && c|0x20 <= 'z'
}

// word advances over an identifier or a number.
func (s *hclSplitter) word(start int) {
	text := s.src.Text
	number := text[start] <= '9'
	for s.at < len(text) && (isWordByte(text[s.at]) || number && text[s.at] == '.') {
		s.at++
	}
	if s.tokens == 0 {
		key := s.schema.spelledKey(string(text[start:s.at]), tree.HCL)
		s.inLong = key != nil && key.Long
	}
	if number && s.at-start > maxHCLNumber {
		s.exceeded(start, "put it in double quotes", "this number is longer than the limit of %d characters", maxHCLNumber)
	}
}

// text advances to the end of a quoted string, or of a heredoc that ends with the marker.
func (s *hclSplitter) text(start int, marker []byte) {
	const hint = "check that the string is closed, or move the text to a file"
	text, lineStart := s.src.Text, true
	for parts := 0; s.at < len(text) && s.problem == nil; {
		rest := text[s.at:]
		if marker != nil && lineStart {
			if line, _, _ := bytes.Cut(rest, []byte("\n")); bytes.Equal(bytes.TrimSpace(line), marker) {
				s.at += len(line)
				return
			}
		}
		s.at++
		switch c := rest[0]; {
		case c == '"' && marker == nil:
			return
		case c == '\\' && marker == nil && len(rest) > 1 && rest[1] != '\n':
			s.at++
		case (c == '$' || c == '%') && len(rest) > 1 && rest[1] == '{':
			// A template is an error. The text that follows is kept to report more of them.
			s.stop = s.at + HCLPartSize
			return
		case c == '$', c == '%', c == '\n', c == '\\' && marker == nil:
			if c != '\n' && len(rest) > 2 && rest[1] == c && rest[2] == '{' { // an escaped template
				s.at += 2
			}
			parts, s.tokens = parts+1, s.tokens+2
		}
		lineStart = rest[0] == '\n'
		if parts > maxHCLStringParts {
			s.exceeded(start, hint, "this string has more than the limit of %d line breaks, dollar signs and percent signs in total", maxHCLStringParts)
		} else if s.at-start > maxHCLString {
			s.exceeded(start, hint, "this string is longer than the limit of %d MiB", maxHCLString>>20)
		}
	}
}
