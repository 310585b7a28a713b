package config

import (
	"cmp"
	"math"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/yacron2/yacron2/internal/lazyregexp"
)

// Messages quote lines of the configuration in logs and in the API. What may be a secret is
// recognised by its key alone, because the file may be too broken to be parsed.
var (
	secretKey = lazyregexp.New(`(?i)(?:^|[\s{,"'])(` + secretNames + `|default|authorization|x-[a-z-]*(?:key|token)|api-?key)["']?\s*[:=]\s*`)
	// setenv is a line of a crontab that other programs would take for a variable.
	setenv = lazyregexp.New(`^\s*(?:export|setenv|set|declare)\s+[^\s=]+[\s=]+`)
	// urlUserInfo matches up to the last @, because passwords are often not escaped. A slash ends it, unless it
	// follows a colon and something that is not a port. Digits are a port only if a path ends at the @, or has a query.
	urlUserInfo = lazyregexp.New(`://(?:[^/:\[\s"']+:\d*[^\d/\s"'][^\s"']*|[^/:\[\s"']+:\d+/[^\s"'?]*[^/\s"'?]|[^/\s"']+)@`)
)

var mask = []rune("***")

// secretNames is a regular expression for all keys that contain secrets, and their common
// misspellings.
var secretNames = func() string {
	names := []string{"authTokens", "header"}
	for name, plain := range neverSecretKey {
		if !plain && name != "" {
			names = append(names, name)
		}
	}
	slices.SortFunc(names, func(a, b string) int { return cmp.Or(len(b)-len(a), cmp.Compare(a, b)) }) // the longest match counts
	return strings.Join(names, "|")
}()

// masking requests extra masking of a line: everything from a column on and, if strict, all values except
// those of known keys.
type masking struct {
	from   int // 0: nothing
	strict bool
}

// shownBelow reports whether a key below that of a secret holds no secret itself.
func shownBelow(key string) bool {
	return slices.Contains([]string{"key", "name", "scope", "fromFile", "fromEnvVar", "from_file", "from_env_var"}, key)
}

// shownInBroken reports whether a key is safe to show in a file that cannot be parsed. Any other key
// may be the name of a variable.
func shownInBroken(key string) bool { return neverSecretKey[key] }

// neverSecretKey is true for key names, in any language, that never contain a secret.
var neverSecretKey = func() map[string]bool {
	found := map[string]bool{}
	fileKeys.visit(yamlDialect, "", func(_ string, k *field) {
		for _, name := range []string{k.name, k.hclName, k.block} {
			before, known := found[name]
			found[name] = !k.secret() && (before || !known)
		}
	})
	return found
}()

// span is a part of a line, in bytes.
type span struct{ from, to int }

// maskLine replaces what may be a secret in a line and returns the caret's new index.
// Only values of keys for which shown returns true stay; a nil shown masks only what looks
// like a secret.
func maskLine(line []rune, caret int, d dialect, shown func(key string) bool) ([]rune, int) {
	text := string(line)
	var spans []span
	switch {
	case d == crontabDialect:
		if from := variableAt(text); from < len(text) {
			spans = append(spans, span{from, len(text)})
		}
	case shown != nil:
		spans = secretValues(text, span{0, len(text)}, shown)
	default:
		for rest := 0; rest < len(text); {
			loc := secretKey().FindStringSubmatchIndex(text[rest:])
			if loc == nil {
				break
			}
			from := rest + loc[1]
			to := secretEnd(text, from, text[rest+loc[2]:rest+loc[3]])
			if to > from {
				spans = append(spans, span{from, to})
			} else if from < len(text) && (text[from] == '{' || text[from] == '[') {
				to = bracketEnd(text, from)
				spans = append(spans, secretValues(text, span{from + 1, to}, shownBelow)...)
			}
			rest = max(to, from)
		}
	}
	for _, loc := range urlUserInfo().FindAllStringIndex(text, -1) {
		spans = append(spans, span{loc[0] + len("://"), loc[1] - 1})
	}
	slices.SortStableFunc(spans, func(a, b span) int { return a.from - b.from })
	var out []rune
	done, shift := 0, 0
	for _, sp := range spans {
		if sp.from < done { // within what is masked already
			continue
		}
		out = append(append(out, []rune(text[done:sp.from])...), mask...)
		start, width := utf8.RuneCountInString(text[:sp.from]), utf8.RuneCountInString(text[sp.from:sp.to])
		switch {
		case caret >= start+width:
			shift += len(mask) - width
		case caret > start: // never point into a secret
			shift += start - caret
		}
		done = sp.to
	}
	return append(out, []rune(text[done:])...), caret + shift
}

// variableAt returns the offset of the value if a crontab line looks like an assignment, otherwise the
// line's length. A separator after five time fields or a nickname is part of a command.
func variableAt(text string) int {
	if loc := setenv().FindStringIndex(text); loc != nil {
		return loc[1]
	}
	i := strings.IndexAny(text, "=:")
	if i < 0 {
		return len(text)
	}
	switch fields := strings.Fields(text[:i]); {
	case len(fields) > 5, len(fields) > 1 && fields[0][0] == '@', len(fields) == 1 && fields[0] == "CRON_TZ":
		return len(text)
	}
	return len(text) - len(strings.TrimLeft(text[i+1:], " \t"))
}

// named matches a key or variable and its separator. A colon followed by a word, as in host:port, is
// not a separator.
var named = lazyregexp.New(`(?:^|[\s\pZ\p{Cf}{,\[-])["']?([A-Za-z_][A-Za-z0-9_.-]*)["']?[\s\pZ\p{Cf}]*(?:(=)|(:)(?:[\s\pZ\p{Cf}"'{\[]|$))`)

// blockHead matches the start of an HCL block, whose labels are safe to show.
var blockHead = lazyregexp.New(`^\s*[A-Za-z_-]+(?:\s+"[^"]*")*\s*\{`)

// sourceCall matches a call of env or file in HCL.
var sourceCall = lazyregexp.New(`^(?:env|file)\("[^"]*"\)`)

// secretValues returns the spans to mask in part of a line: everything except keys and the values for
// which shown returns true.
func secretValues(text string, part span, shown func(key string) bool) (spans []span) {
	at := part.from
	if head := blockHead().FindString(text[at:part.to]); head != "" {
		at += len(head)
	}
	// between masks letters and digits outside of keys and values.
	between := func(to int) {
		other := func(r rune) bool { return !unicode.IsLetter(r) && !unicode.IsNumber(r) }
		if body := strings.TrimRightFunc(text[at:to], other); body != "" {
			spans = append(spans, span{at + len(body) - len(strings.TrimLeftFunc(body, other)), at + len(body)})
		}
	}
	for {
		loc := named().FindStringSubmatchIndex(text[at:part.to])
		if loc == nil {
			between(part.to)
			return spans
		}
		between(at + loc[2])
		name, from := text[at+loc[2]:at+loc[3]], at+max(loc[5], loc[7])
		from += len(text[from:part.to]) - len(strings.TrimLeft(text[from:part.to], " \t"))
		to := from
		switch {
		case from < part.to && sourceCall().MatchString(text[from:]):
			at = from + len(sourceCall().FindString(text[from:]))
			continue
		case from >= part.to:
		case text[from] == '{' || text[from] == '[':
			if !shown(name) {
				to = min(bracketEnd(text, from)+1, part.to)
			}
		default:
			to = min(secretEnd(text, from, name), part.to)
		}
		if shown(name) {
			at = to
			if i := strings.IndexByte(text[from:to], '='); i >= 0 && name == "key" { // NAME=value as a name
				spans = append(spans, span{from + i + 1, to})
			}
			if next := named().FindStringSubmatchIndex(text[from:to]); next != nil {
				at = from + next[2] // two lines that have become one
			}
			continue
		}
		if behind := strings.TrimLeft(text[to:part.to], " \t"); behind != "" && !strings.ContainsRune(",}]#", rune(behind[0])) {
			to = part.to // a quote that ends too early
		}
		if to > from {
			spans = append(spans, span{from, to})
		}
		at = to
	}
}

// bracketEnd returns where the bracket at from is closed, or the end of the line.
func bracketEnd(text string, from int) int {
	open := 0
	for i := from; i < len(text); i++ {
		switch text[i] {
		case '{', '[':
			open++
		case '}', ']':
			if open--; open == 0 {
				return i
			}
		}
	}
	return len(text)
}

// secretEnd returns the end of the value that begins at from: its closing quote or bracket, the end of
// its flow entry, or the end of the line. For secret blocks and function calls it returns from,
// because they are not masked as a whole.
func secretEnd(text string, from int, key string) int {
	if from >= len(text) {
		return from
	}
	closing := func(end string) int {
		if i := strings.Index(text[from:], end); i >= 0 {
			return from + i + 1
		}
		return len(text)
	}
	switch c := text[from]; c {
	case '[':
		if (strings.EqualFold(key, "environment") || strings.EqualFold(key, "tokens")) && strings.Contains(text[from:], "{") {
			return from // a list of mappings: only their values are secret
		}
		return closing("]")
	case '{':
		switch strings.ToLower(key) {
		case "value", "header", "headers", "environment":
			return closing("}")
		}
		return from
	case 'e', 'f': // env("NAME"), file("path")
		if strings.HasPrefix(text[from:], "env(") || strings.HasPrefix(text[from:], "file(") {
			return from
		}
	case '"', '\'':
		for i := from + 1; i < len(text); i++ {
			switch {
			case text[i] == '\\' && c == '"':
				i++
			case text[i] == c:
				return i + 1
			}
		}
		return len(text)
	}
	if strings.ContainsAny(text[:from], "{[") {
		if i := strings.IndexAny(text[from:], ",}]"); i >= 0 {
			return from + i
		}
	}
	return len(text)
}

// withoutLogin masks the user and password of a URL.
func withoutLogin(url string) string { return urlUserInfo().ReplaceAllString(url, "://***@") }

// quoteURL returns an address for messages, with the user info of a URL masked.
func quoteURL(address string) string { return quote(withoutLogin(address)) }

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
	parentKey    = lazyregexp.New(`^[\s-]*["']?([A-Za-z_-]+)["']?(?:\s+"[^"]*")*\s*[:={]`)
	secretParent = lazyregexp.New(`(?i)^(` + secretNames + `|env)$`)
)

// secretWord is the name of a key whose value may be a secret, or may hold some.
var secretWord = lazyregexp.New(`(?i)(?:^|[\s{,"'])(?:` + secretNames + `|env)\b`)

// inSecret reports whether a position may belong to the value of such a key, by the text
// before it in its line and by the lines above.
func (s *source) inSecret(at pos) bool {
	safeColumns, _ := s.secretColumns.get(int(at.line), func(line int) (int, error) {
		if s.belowSecret(line) {
			return -1, nil
		}
		text := s.line(line)
		if word := secretWord().FindStringIndex(text); word != nil {
			return utf8.RuneCountInString(text[:word[1]]), nil
		}
		return math.MaxInt, nil
	})
	return int(at.column) > safeColumns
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
