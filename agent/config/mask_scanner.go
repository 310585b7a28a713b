package config

import (
	"strings"

	"github.com/yacron2/yacron2/agent/config/diag"
	"github.com/yacron2/yacron2/agent/config/syntax"
	"github.com/yacron2/yacron2/agent/config/tree"
	"github.com/yacron2/yacron2/internal/lazyregexp"
)

// maskScanner finds the parts of a YAML or HCL file that diagnostics must not show. It follows the keys of the file
// through the schema, and hides all text except keys, punctuation and the values that the schema allows.
//
// The scanner does not use the parsers, because diagnostics also quote files that cannot be parsed. If it misreads
// the structure of a file, the following keys are unknown to it, so it hides their values.
type maskScanner struct {
	text    string
	dialect tree.Dialect

	at                 int // the offset of the next token
	lineStart, lineEnd int
	keyInLine          bool // a key has been read in this line

	levels   []nesting // from the root of the file to the current position
	brackets int       // how many of the levels are brackets
	hidden   []span    // the result, in ascending order
}

// nesting is a key whose value is being read, or an open bracket.
type nesting struct {
	field   *field // nil if the schema does not have the key
	column  int    // the column of the key, counted from 0
	bracket bool
	filled  bool // the value is complete or is a mapping, so a further scalar does not belong to the field
	labeled bool // the label of an HCL block comes next
}

var (
	heredocMarker = lazyregexp.New(`^<<-?([\w-]+)$`)
	sourceCall    = lazyregexp.New(`^(?:env|file)\("[^"]*"\)`)
)

// hiddenSpans returns the parts of a YAML or HCL file that may be secret.
func hiddenSpans(text string, d tree.Dialect) []span {
	s := &maskScanner{text: text, dialect: d, lineEnd: -1, levels: []nesting{{field: fileKeys, column: -1}}}
	for s.nextLine() {
		if d == tree.HCL {
			s.endEntry()
		}
		for s.skipSpace(); s.at < s.lineEnd; s.skipSpace() {
			if len(s.levels) > 2*syntax.MaxDepth || len(s.hidden) > syntax.MaxValues { // The parsers reject such a file.
				s.hide(len(text))
				return s.hidden
			}
			s.token()
		}
	}
	return s.hidden
}

// nextLine moves to the start of the next line, and reports whether there is one.
func (s *maskScanner) nextLine() bool {
	if s.lineEnd >= len(s.text) {
		return false
	}
	s.lineStart = s.lineEnd + 1
	s.lineEnd = s.lineStart + indexOrEnd(s.text[s.lineStart:], "\r\n")
	s.at = s.lineStart
	s.keyInLine = false
	return true
}

func (s *maskScanner) rest() string  { return s.text[s.at:s.lineEnd] }
func (s *maskScanner) column() int   { return s.at - s.lineStart }
func (s *maskScanner) top() *nesting { return &s.levels[len(s.levels)-1] }
func (s *maskScanner) pop()          { s.levels = s.levels[:len(s.levels)-1] }
func (s *maskScanner) skipSpace()    { s.at = s.lineEnd - len(strings.TrimLeft(s.rest(), " \t")) }

// indented reports whether indentation determines the structure here, as in YAML outside of brackets.
func (s *maskScanner) indented() bool { return s.dialect == tree.YAML && s.brackets == 0 }

// hide advances to an offset, and hides the skipped text.
func (s *maskScanner) hide(to int) {
	if to > s.at {
		s.hidden = append(s.hidden, span{s.at, to})
	}
	s.at = to
}

// pass advances to an offset, and hides the skipped text unless shown is true.
func (s *maskScanner) pass(to int, shown bool) {
	if shown {
		s.at = to
	}
	s.hide(to)
}

// endEntry closes the keys inside the innermost bracket.
func (s *maskScanner) endEntry() {
	for len(s.levels) > 1 && !s.top().bracket {
		s.pop()
	}
}

// token reads one comment, punctuation mark, key or value.
func (s *maskScanner) token() {
	rest := s.rest()
	isComment := rest[0] == '#' || (s.dialect == tree.HCL && strings.HasPrefix(rest, "//"))
	if isComment {
		s.at = s.lineEnd - len(strings.TrimLeft(rest, "#/ "))
		s.hide(s.lineEnd)
		return
	}
	startsEntry := s.indented() && !s.keyInLine
	dash := startsEntry && (rest == "-" || strings.HasPrefix(rest, "- "))
	for startsEntry && s.leavesLevel(dash) {
		s.pop()
	}
	switch c := rest[0]; {
	case dash:
		s.levels = append(s.levels, nesting{field: s.listField(), column: s.column() + 1})
		s.at++
	case startsEntry && rest == "---":
		s.at = s.lineEnd
	case c == '{' || c == '[':
		inner := nesting{field: s.valueField(), bracket: true}
		if c == '[' {
			inner.field = s.listField()
		}
		s.endValue()
		s.levels = append(s.levels, inner)
		s.brackets++
		s.at++
	case (c == '}' || c == ']') && s.brackets > 0:
		s.endEntry()
		s.pop()
		s.brackets--
		s.at++
	case c == ',' && s.brackets > 0:
		s.endEntry()
		s.at++
	case c == '&' && s.dialect == tree.YAML: // an anchor, or a password that begins like one
		s.pass(s.at+indexOrEnd(rest, " \t"), s.top().field.showsNames())
	case !s.key():
		s.value()
	}
}

// leavesLevel reports whether the indentation of the YAML entry that begins here closes the innermost level.
func (s *maskScanner) leavesLevel(dash bool) bool {
	if dash { // The dashes of a list may be in the same column as the list's key.
		return s.column() < s.top().column
	}
	return s.column() <= s.top().column
}

// valueField returns the field of a value that begins here, or nil if no value is expected.
func (s *maskScanner) valueField() *field {
	if s.top().filled {
		return nil
	}
	return s.top().field
}

// listField is valueField for a list. The entries of a list of variables have the keys of the schema, whereas the keys
// of a mapping are the names of the variables. The same holds for jobs.
func (s *maskScanner) listField() *field {
	f := s.valueField()
	if f != nil && (f.keyed || f.pairs && s.dialect == tree.YAML) {
		return f.elem
	}
	return f
}

// endValue records that the current key has its value. A bracket can hold any number of values.
func (s *maskScanner) endValue() {
	if top := s.top(); !top.bracket {
		top.filled = true
	}
}

// key reads a key with its separator, or the type of an HCL block. It reports whether there was one.
func (s *maskScanner) key() bool {
	inValue := len(s.levels) > 1 && !s.top().bracket
	if inValue && (s.keyInLine || !s.indented()) {
		return false
	}
	rest := s.rest()
	length := quotedLength(rest)
	quoted := length > 0
	if !quoted {
		length = indexOrEnd(rest, " \t:=,{}[]()\"")
	}
	if parent := s.top().field; !quoted && s.indented() && parent != nil && parent.keyed { // A job's name may contain these.
		length = max(length, strings.Index(rest+" ", ": "))
	}
	after := strings.TrimLeft(rest[length:], " \t")
	if length == 0 || after == "" {
		return false
	}

	inHCL := s.dialect == tree.HCL
	opensBodyOrLabel := after[0] == '{' || after[0] == '"'
	block := inHCL && !quoted && opensBodyOrLabel
	spaceFollows := len(after) == 1 || after[1] == ' ' || after[1] == '\t'
	colon := after[0] == ':' && (quoted || spaceFollows)
	equals := inHCL && after[0] == '='
	if !block && !colon && !equals {
		return false
	}

	s.enterKey(length, block)
	s.skipSpace()
	if !block {
		s.at++ // Skip the separator.
	}
	return true
}

// enterKey reads the name of a key or an HCL block, which is length bytes long, and opens a level for its value.
func (s *maskScanner) enterKey(length int, block bool) {
	name := strings.Trim(s.rest()[:length], `"'`)
	parent := s.top().field
	f := parent.child(name, s.dialect)
	s.top().filled = true
	s.keyInLine = true

	takesLabel := f != nil && f.block == name && f.label != ""
	if block && takesLabel {
		f = f.elem
	}
	s.levels = append(s.levels, nesting{field: f, column: s.column(), labeled: block && takesLabel})

	isKnown := f != nil || name == "<<" || schemaNames()[name]
	shown := isKnown || (parent.showsNames() && diag.PlainKey(name))
	s.pass(s.at+length, shown)
}

// value reads a scalar.
func (s *maskScanner) value() {
	rest, top := s.rest(), s.top()
	shown := s.valueField().showsValue()
	length := quotedLength(rest)
	if top.labeled && length > 0 {
		top.labeled = false
		s.at += length
		return
	}
	s.endValue()
	switch inHCL := s.dialect == tree.HCL; {
	case length > 0:
		s.scalar(length, shown)
		if indexOrEnd(s.rest(), " \t,}]") > 0 { // A quote is missing or extra, so the rest of the line cannot be read.
			s.hide(s.lineEnd)
		}
	case inHCL && sourceCall().MatchString(rest):
		s.at += len(sourceCall().FindString(rest))
	case inHCL && heredocMarker().MatchString(rest):
		s.heredoc(heredocMarker().FindStringSubmatch(rest)[1], shown)
	case s.indented() && (rest[0] == '|' || rest[0] == '>'):
		s.blockScalar(top.column, shown)
	default:
		s.plainScalar(shown)
	}
}

// scalar reads length bytes of a value. It hides an embedded credential even if shown is true.
func (s *maskScanner) scalar(length int, shown bool) {
	end := s.at + length
	if shown {
		s.at += credentialAt(s.text[s.at:end])
	}
	s.hide(end)
}

// plainScalar reads a value without quotes.
func (s *maskScanner) plainScalar(shown bool) {
	text := s.rest()
	if s.brackets > 0 {
		text = text[:1+indexOrEnd(text[1:], ",{}[]")]
	}
	end := s.at + len(strings.TrimRight(text, " \t"))
	// The value ends at a comment. It also ends at a separator, because two lines may have been joined by mistake.
	for _, mark := range []string{" #", ": ", " = "} {
		if i := strings.Index(text, mark); i >= 0 {
			text = text[:i+len(mark)]
		}
	}
	if shown {
		s.at = min(s.at+credentialAt(text), end)
	}
	s.hide(end)
}

// blockScalar reads a YAML value that begins with | or >. It includes the lines that are indented beyond a column.
func (s *maskScanner) blockScalar(column int, shown bool) {
	s.plainScalar(shown)
	for s.nextLine() {
		s.skipSpace()
		if s.rest() != "" && s.column() <= column {
			return
		}
		s.scalar(len(s.rest()), shown)
	}
}

// heredoc reads an HCL value that ends with a marker on a line of its own.
func (s *maskScanner) heredoc(marker string, shown bool) {
	s.pass(s.lineEnd, shown)
	start, before := s.at, len(s.hidden)
	for s.nextLine() {
		last := strings.TrimSpace(s.rest()) == marker
		s.scalar(len(s.rest()), shown)
		if last {
			return
		}
	}
	// The marker is missing, so some of these lines were meant as other keys.
	s.at = start
	s.hidden = s.hidden[:before]
	s.hide(len(s.text))
}

// quotedLength returns the length of the quoted string at the start of text, or 0 if there is no complete one.
func quotedLength(text string) int {
	mark := text[0]
	if mark != '"' && mark != '\'' {
		return 0
	}
	for i := 1; i < len(text); i++ {
		switch {
		case mark == '"' && text[i] == '\\', mark == '\'' && strings.HasPrefix(text[i:], "''"):
			i++
		case text[i] == mark:
			return i + 1
		}
	}
	return 0
}

// indexOrEnd is strings.IndexAny, but returns the length of text if it contains none of the characters.
func indexOrEnd(text, chars string) int {
	if i := strings.IndexAny(text, chars); i >= 0 {
		return i
	}
	return len(text)
}
