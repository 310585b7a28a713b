package config

import (
	"math"
	"strings"
	"unicode/utf8"
)

// afterKey returns the column at which the value of a key begins, 0 if it does not begin
// in the same line.
func afterKey(key pos) int32 {
	rest := key.rest()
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
	return key.column + int32(utf8.RuneCountInString(rest[:len(rest)-len(value)]))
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
	harmlessColumns, _ := s.secretColumns.get(int(at.line), func(line int) (int, error) {
		if s.belowSecret(line) {
			return -1, nil
		}
		text := s.line(line)
		if word := secretWord().FindStringIndex(text); word != nil {
			return utf8.RuneCountInString(text[:word[1]]), nil
		}
		return math.MaxInt, nil
	})
	return int(at.column) > harmlessColumns
}

// belowSecret reports whether a line is nested under a secret key. It uses only indentation and
// braces, because the file may not parse.
func (s *source) belowSecret(line int) bool {
	if s.parents == nil && s.dialect != crontabDialect {
		s.findParents()
	}
	const most = 2000 // levels to look up
	for range most {
		if line >= len(s.parents) || s.parents[line] == 0 {
			break
		}
		child := s.line(line)
		line = int(s.parents[line])
		text := s.line(line)
		if key := 2 * (len(text) - len(strings.TrimLeft(text, " -"))); s.dialect == yamlDialect && yamlDepth(child) <= key {
			continue // nested under the dash, but not under the key that follows it
		}
		if m := parentKey().FindStringSubmatch(text); m != nil && secretParent().MatchString(m[1]) {
			return true
		}
	}
	return false
}

// findParents sets s.parents. The depth of a line is its indentation in YAML, and the number of
// brackets open at its start in HCL.
func (s *source) findParents() {
	type level struct{ line, depth int }
	stack, open := []level{{0, math.MinInt}}, 0
	s.line(1) // sets s.starts
	s.parents = make([]int32, len(s.starts)+1)
	for n := 1; n < len(s.parents); n++ {
		text, depth := s.line(n), open
		if s.dialect == hclDialect {
			open += strings.Count(text, "{") + strings.Count(text, "[") - strings.Count(text, "}") - strings.Count(text, "]")
		} else if depth = yamlDepth(text); depth < 0 {
			continue
		}
		for stack[len(stack)-1].depth >= depth {
			stack = stack[:len(stack)-1]
		}
		s.parents[n] = int32(stack[len(stack)-1].line)
		stack = append(stack, level{n, depth})
	}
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
