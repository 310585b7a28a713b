package config

import (
	"fmt"
	"path/filepath"
	"regexp"
	"strings"
	"unicode/utf8"

	"github.com/yacron2/yacron2/internal/lazyregexp"
	"github.com/yacron2/yacron2/scheduler/schedule"
)

// dialect is the language of a file.
type dialect uint8

const (
	yamlDialect dialect = iota
	hclDialect
	crontabDialect
)

// Limits of one file, far above real use. They bound the memory of a load before the file is
// parsed.
const (
	MaxFileSize = 32 << 20 // bytes
	maxValues   = 2 << 20  // values of one file, and values that its aliases expand to
	maxDepth    = 100      // of nesting; the schema needs six levels
)

var tooDeep = fmt.Sprintf("the file is nested deeper than the limit of %d levels", maxDepth)

// languageOf selects the parser by file name or, failing that, by content.
func languageOf(name string, text []byte) dialect {
	switch ext := strings.ToLower(filepath.Ext(name)); {
	case ext == ".hcl":
		return hclDialect
	case isCrontabName(name), ext != ".yml" && ext != ".yaml" && looksLikeCrontab(text, true):
		return crontabDialect
	}
	return yamlDialect
}

func isCrontabName(name string) bool {
	lower := strings.ToLower(name)
	return lower == "crontab" || strings.HasSuffix(lower, ".crontab") || strings.HasSuffix(lower, ".cron")
}

// foreignFormats detects files of other programs. No valid configuration matches these patterns.
var foreignFormats = []struct {
	dialect dialect
	mark    func() *regexp.Regexp // the first group is the word to point at
	all     func() *regexp.Regexp // must match as well, unless nil
	name    string
	hint    string
}{
	{yamlDialect, lazyregexp.New(`(?m)^["']?(apiVersion)["']?[ \t]*:`), lazyregexp.New(`(?m)^["']?kind["']?[ \t]*:`),
		"a Kubernetes manifest", "mount a ConfigMap as files, and pass its directory or one of its files"},
	{yamlDialect, lazyregexp.New(`(?m)^["']?(services)["']?[ \t]*:[ \t]*(?:#.*)?\r?$`), nil,
		"a Docker Compose file", "write the jobs in a separate file, and mount it into the container"},
	{yamlDialect, lazyregexp.New(`(?m)^["']?(on)["']?[ \t]*:`), lazyregexp.New(`(?m)^[ \t]+runs-on[ \t]*:`),
		"a GitHub Actions workflow", "write a job with name, schedule and command for each step"},
	{yamlDialect, lazyregexp.New(`(?m)^[ \t]*-?[ \t]*(hosts)[ \t]*:`), lazyregexp.New(`(?m)^[ \t]+(?:tasks|roles)[ \t]*:`),
		"an Ansible playbook", "write a job with name, schedule and command for each task"},
	{hclDialect, lazyregexp.New(`(?m)^[ \t]*(group|task)[ \t]+"[^"\n]*"[ \t]*\{`), lazyregexp.New(`(?m)^[ \t]*job[ \t]+"`),
		"a Nomad job", `write job "NAME" { schedule = "..." command = "..." }`},
	{hclDialect, lazyregexp.New(`(?m)^(terraform|resource|provider|variable|module|data|output|locals)(?:[ \t]+"[^"\n]*")*[ \t]*\{`), nil,
		"a Terraform file", `write job "NAME" { schedule = "..." command = "..." }`},
}

// foreignFormat names the program that a file belongs to, if it is known and not this one.
func foreignFormat(src *source) Diagnostics {
	head := src.text[:min(len(src.text), 64<<10)] // the patterns take seconds for the largest files
	for _, f := range foreignFormats {
		if f.dialect != src.dialect {
			continue
		}
		if at := f.mark().FindSubmatchIndex(head); at != nil && (f.all == nil || f.all().Match(head)) {
			return syntaxDiagnostics(src.position(at[2]), "this is "+f.name+", not a yacron2 configuration", f.hint)
		}
	}
	return nil
}

// syntaxError returns an error that prevents a file from being parsed.
func syntaxError(at pos, message, hint string) Diagnostic {
	return Diagnostic{Severity: Error, Message: message, Hint: hint, at: at}
}

// syntaxDiagnostics returns a list of one syntax error.
func syntaxDiagnostics(at pos, message, hint string) Diagnostics {
	return Diagnostics{syntaxError(at, message, hint)}
}

// checkText rejects control characters, files with too many values and, except in crontabs, invalid UTF-8.
func checkText(src *source) Diagnostics {
	text, valid := src.text, src.dialect == crontabDialect || utf8.Valid(src.text)
	for i := 0; i < len(text) && !valid; {
		r, size := utf8.DecodeRune(text[i:])
		if r == utf8.RuneError && size == 1 {
			return syntaxDiagnostics(src.position(i), fmt.Sprintf("byte %#x is not UTF-8", text[i]), "save the file as UTF-8")
		}
		i += size
	}
	values := 1 // estimated by their separators
	for i, c := range text {
		switch {
		case c == '\n', c == ',', c == ':', c == '[', c == '{', c == ' ' && i > 0 && text[i-1] == '-':
			if values++; values > maxValues {
				return syntaxDiagnostics(src.position(i), fmt.Sprintf("the file has more than the limit of %d values, lines and brackets in total", maxValues), "split it")
			}
		case c < ' ' && c != '\r' && c != '\t', c == 0x7f:
			return syntaxDiagnostics(src.position(i), fmt.Sprintf("control character %#x", c), "remove it")
		}
	}
	return nil
}

// treeBuilder is the state that the converters from YAML and HCL to nodes have in common.
type treeBuilder struct {
	src      *source
	problems Diagnostics
	index    map[mappingKey]int // of the entries after the first scannedKeys of each mapping
}

type mappingKey struct {
	mapping *node
	key     string
}

// scannedKeys is the size of a mapping up to which a scan is cheaper than an index.
const scannedKeys = 20

// fail records a syntax error, and returns a placeholder for the value.
func (b *treeBuilder) fail(at pos, message, hint string) *node {
	if len(b.problems) < maxDiagnostics {
		b.problems = append(b.problems, syntaxError(at, message, hint))
	}
	return &node{pos: at, bad: true}
}

// append adds an entry to a mapping that does not have its key.
func (b *treeBuilder) append(n *node, e entry) {
	if len(n.entries) >= scannedKeys {
		b.index[mappingKey{n, e.key}] = len(n.entries)
	}
	n.entries = append(n.entries, e)
}

// find is node.find in constant time, for a mapping that append has filled.
func (b *treeBuilder) find(n *node, key string) *entry {
	if len(n.entries) <= scannedKeys {
		return n.find(key)
	}
	if i, ok := b.index[mappingKey{n, key}]; ok {
		return &n.entries[i]
	}
	return mappingOf(n.pos, n.entries[:scannedKeys]...).find(key)
}

// looksLikeCrontab detects a crontab by its first line that is neither blank nor a comment. Variable
// assignments count as a match if assignments is true, and are skipped otherwise.
func looksLikeCrontab(text []byte, assignments bool) bool {
	for line := range strings.Lines(string(unixLines(text))) {
		switch line = strings.TrimSpace(line); {
		case line == "" || line[0] == '#':
		case matchAssignment(line) == nil:
			return looksLikeEntry(line)
		case assignments:
			return true
		}
	}
	return false
}

func looksLikeEntry(line string) bool {
	if strings.HasPrefix(line, "@") {
		return true
	}
	fields := strings.Fields(strings.TrimPrefix(line, "-"))
	if len(fields) < 6 {
		return false
	}
	_, err := schedule.Parse(strings.Join(fields[:5], " "), schedule.DayMatchOr)
	return err == nil
}
