package config

import (
	"strings"
	"unicode/utf8"
)

// afterKey returns the column at which the value of a key begins, 0 if it does not begin
// in the same line.
func (s *source) afterKey(key pos) int32 {
	runes := []rune(s.line(int(key.line)))
	if int(key.column) > len(runes) {
		return 0
	}
	rest := string(runes[key.column-1:])
	i := strings.IndexAny(rest, ":={")
	if i < 0 {
		return 0
	}
	if rest[i] != '{' {
		i++
	}
	value := strings.TrimLeft(rest[i:], " \t")
	if value == "" {
		return 0
	}
	return key.column + int32(utf8.RuneCountInString(rest)-utf8.RuneCountInString(value))
}

// Below these keys, values are secrets.
var (
	parentKey    = lazyRegexp(`^[\s-]*["']?([A-Za-z_-]+)["']?(?:\s+"[^"]*")*\s*[:={]`)
	secretParent = lazyRegexp(`(?i)^(` + secretNames + `|env)$`)
)

// secretWord is the name of a key whose value may be a secret, or may hold some.
var secretWord = lazyRegexp(`(?i)(?:^|[\s{,"'])(?:` + secretNames + `|env)\b`)

// inSecret reports whether a place may belong to the value of such a key, by the text
// before it in its line and by the lines above.
func (s *source) inSecret(at pos) bool {
	runes := []rune(s.line(int(at.line)))
	before := string(runes[:min(max(int(at.column)-1, 0), len(runes))])
	return secretWord().MatchString(before) || s.belowSecret(int(at.line))
}

// belowSecret reports whether a line is nested under a secret key. It uses only indentation and
// braces, because the file may not parse.
func (s *source) belowSecret(line int) bool {
	const most = 2000 // lines to look back
	switch s.dialect {
	case yamlDialect:
		depth := yamlDepth(s.line(line))
		for n := line - 1; n > 0 && n > line-most && depth > 0; n-- {
			text := s.line(n)
			d := yamlDepth(text)
			if d < 0 || d >= depth {
				continue
			}
			// A key after a dash is nested deeper than the dash.
			key := 2 * (len(text) - len(strings.TrimLeft(text, " -")))
			if m := parentKey().FindStringSubmatch(text); m != nil && depth > key && secretParent().MatchString(m[1]) {
				return true
			}
			depth = d
		}
	case hclDialect:
		open := 0
		for n := line - 1; n > 0 && n > line-most; n-- {
			text := s.line(n)
			open += strings.Count(text, "}") + strings.Count(text, "]") - strings.Count(text, "{") - strings.Count(text, "[")
			if open >= 0 {
				continue
			}
			open = 0
			if m := parentKey().FindStringSubmatch(text); m != nil && secretParent().MatchString(m[1]) {
				return true
			}
		}
	}
	return false
}

// yamlDepth ranks lines by indentation. A dash ranks deeper than a key in the same column. Blank lines
// and comments return -1.
func yamlDepth(text string) int {
	body := strings.TrimLeft(text, " ")
	switch {
	case strings.TrimSpace(body) == "" || body[0] == '#':
		return -1
	case body[0] == '-':
		return 2*(len(text)-len(body)) + 1
	}
	return 2 * (len(text) - len(body))
}
