package config

import (
	"bytes"
	"errors"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/yacron2/yacron2/agent/config/diag"
	"github.com/yacron2/yacron2/agent/config/syntax"
	"github.com/yacron2/yacron2/agent/config/tree"
	"github.com/yacron2/yacron2/internal/lazyregexp"
	"github.com/yacron2/yacron2/scheduler/schedule"
)

// crontabKind is the origin of a crontab, which determines its syntax.
type crontabKind uint8

// The kinds of crontabs.
const (
	// configCrontab is a crontab among the configuration files. Times are UTC, an unescaped % is an error,
	// and seven time fields start with the second and end with the year. A user column is detected.
	configCrontab crontabKind = iota
	// systemCrontab is /etc/crontab or a file of /etc/cron.d. Each entry names the
	// account that it runs as between the time fields and the command.
	systemCrontab
	// userCrontab is the crontab of one account. Its entries name none.
	userCrontab
)

// crontabMaxInherited limits the variables of all entries of a machine's crontab together, because each has its own copy.
const crontabMaxInherited = 200_000

// ErrTooManyEntries means that a crontab exceeds Options.MaxEntries.
var ErrTooManyEntries = errors.New("the crontab has too many entries")

// crontabNicknames are the macros that cron itself knows.
var crontabNicknames = []string{"@reboot", "@yearly", "@annually", "@monthly", "@weekly", "@daily", "@midnight", "@hourly"}

// crontabAssignment is a line that sets a variable for the entries below it. As in cron, any
// word can be a name, and quotes around it are not part of it.
var crontabAssignment = lazyregexp.New(`^("[^"=]+"|'[^'=]+'|[^\s"'=][^\s=]*|""|''|)\s*=[ \t]*(.*)$`)

// matchAssignment returns the groups of crontabAssignment, or nil. Most lines need no slow match.
func matchAssignment(line string) []int {
	if !strings.Contains(line, "=") {
		return nil
	}
	return crontabAssignment().FindStringSubmatchIndex(line)
}

// cutAssignment splits a line that sets a variable. The name and the value keep their quotes.
func cutAssignment(line string) (name, value string, ok bool) {
	m := matchAssignment(line)
	if m == nil {
		return "", "", false
	}
	return line[m[2]:m[3]], line[m[4]:m[5]], true
}

// crontabReader converts the lines of a crontab to jobs. As in cron, they inherit no defaults.
type crontabReader struct {
	Options
	src *tree.Source
	crontabScope
	assigned []tree.Entry // variables that are not in the scope yet
	entries  []crontabEntry
	problems diag.Diagnostics

	firstInUTC tree.Pos // the first entry that needs a CRON_TZ
}

// crontabScope holds the variables that are set above an entry. Consecutive entries share its nodes.
type crontabScope struct {
	variables   *tree.Node // a mapping
	environment *tree.Node // the same as a list of pairs
	settings    *tree.Node // the crontabSettings among them, so that no entry searches all variables
}

// crontabSettings are the variables that change how an entry is read.
var crontabSettings = []string{"SHELL", "PATH", "ENV", "BASH_ENV", "CRON_TZ", "TZ", "MAILTO"}

// crontabEntry is a line with a schedule. Whether it has a user column is known only after all lines
// have been read.
type crontabEntry struct {
	schedule      string // in the syntax of package schedule
	dayMatch      schedule.DayMatch
	command       string     // as written, with the user until takeUsers
	first         firstWord  // of command; set by detectUsers
	user          *tree.Node // nil without a user column
	at, commandAt tree.Pos
	crontabScope

	node  *tree.Node // the job as it would be written in YAML
	quiet bool       // cronie's -n: only the output of a failed run is mailed
	input string     // standard input: the text after the first unescaped %
}

// readEntries reads the entries of one crontab. The problems belong to single lines, and
// the jobs of all other lines are returned with them: the caller decides whether a bad line
// rejects the file. There are no jobs if the file is not text or exceeds a limit. The only error is
// ErrTooManyEntries.
func readEntries(src *tree.Source, options Options) ([]crontabEntry, diag.Diagnostics, error) {
	kind := options.Kind
	if kind == configCrontab { // cron itself accepts any bytes
		src.Text = blankComments(tree.UnixLines(src.Text))
		if ps := syntax.CheckText(src); ps != nil {
			return nil, ps, nil
		}
	} else if !bytes.Contains(src.Text, []byte("\n")) {
		src.Text = tree.UnixLines(src.Text)
	}
	r := crontabReader{Options: options, src: src, variables: &tree.Node{Kind: tree.Mapping}, environment: &tree.Node{Kind: tree.List}}
	number, inherited := int32(0), 0
	for raw := range bytes.Lines(src.Text) {
		number++
		line := string(bytes.TrimRight(raw, " \t\r\n\x00")) // a copy, so that no job keeps the whole file in memory
		if isComment(line) {
			continue
		}
		text := strings.TrimLeft(line, " \t")
		at := tree.Pos{Src: src, Line: number, Column: int32(len(line)-len(text)) + 1}
		if !utf8.ValidString(text) {
			r.Out.Warn(at, "", "this line is not UTF-8: the command receives the original bytes, but yacron2 displays the invalid ones as \ufffd", "save the file as UTF-8, unless a command needs these bytes")
		}
		if m := matchAssignment(text); m != nil {
			value := text[m[4]:m[5]]
			r.assign(strings.Trim(text[m[2]:m[3]], `"'`), value, at, at.Moved(utf8.RuneCountInString(text[:m[4]])))
			continue
		}
		if len(r.entries)+len(r.problems) >= r.MaxEntries {
			return nil, nil, ErrTooManyEntries
		}
		if len(r.assigned) > 0 {
			r.variables = tree.MappingOf(tree.Pos{}, tree.LastEntries(r.variables.Entries, r.assigned)...)
			r.environment = withVariables(r.environment, r.assigned)
			r.assigned = slices.DeleteFunc(r.assigned, func(e tree.Entry) bool { return !slices.Contains(crontabSettings, e.Key) })
			r.settings, r.assigned = tree.MappingOf(tree.Pos{}, tree.LastEntries(r.settings.Members(), r.assigned)...), nil
		}
		if inherited += len(r.variables.Entries); inherited > crontabMaxInherited && kind != configCrontab {
			return nil, diag.OneError(at, "this crontab is not used: its entries inherit more than "+strconv.Itoa(crontabMaxInherited)+" variables in total", "set the variables in the scripts that need them"), nil
		}
		r.entry(text, at)
	}
	switch kind {
	case systemCrontab:
		r.takeUsers(aProgram)
	case configCrontab:
		r.detectUsers()
	}
	jobs := make([]crontabEntry, 0, len(r.entries))
	for i := range r.entries {
		e := &r.entries[i]
		if word, rest := cutWord(e.command); word == "-n" && r.cronie() {
			e.quiet, e.commandAt, e.command = true, e.commandAt.Moved(len(e.command)-len(rest)), rest
		}
		command, input, found := cutInput(e.command, kind != configCrontab && r.Machine.Debian())
		if found && kind == configCrontab {
			at := utf8.RuneCountInString(e.command[:len(e.command)-len(input)-1])
			r.fail(e.commandAt.Moved(at), "unescaped % in a command: cron would end the command here and pass the rest as standard input",
				`write \% for a literal %; for input, use a pipe: printf 'one\ntwo\n' | command`)
			continue
		}
		if kind != configCrontab && strings.TrimSpace(command) == "" {
			r.noCommand(e.commandAt, "write the command before the %")
			continue
		}
		if found {
			r.notePercentOnAlpine(e)
		}
		e.node, e.input = r.job(e, command), inputText(input)
		jobs = append(jobs, *e)
	}
	return jobs, r.problems, nil
}

// withVariables returns a list of pairs in which the assigned variables are added or replaced.
func withVariables(pairs *tree.Node, assigned []tree.Entry) *tree.Node {
	all := slices.Concat(pairs.Items, tree.PairsOf(tree.MappingOf(tree.Pos{}, assigned...)).Items)
	return &tree.Node{Kind: tree.List, Items: tree.LastByKey(all, func(pair *tree.Node) string { return pair.Str("key") })}
}

func (r *crontabReader) fail(at tree.Pos, message, hint string) {
	r.problems = append(r.problems, diag.ErrorAt(at, message, hint))
}

// noCommand reports an entry without a command. Debian's cron accepts it, so it must not cost the file.
func (r *crontabReader) noCommand(at tree.Pos, hint string) {
	if r.Kind == configCrontab || r.cronie() {
		r.fail(at, "this entry has no command", hint)
	} else {
		r.Out.Add(at, diag.Diagnostic{Severity: diag.Warning, Message: "this entry has no command", Hint: hint, Ignored: true})
	}
}

// cronie reports whether the file is one of the machine's crontabs, and follows the rules of cronie.
func (r *crontabReader) cronie() bool { return r.Kind != configCrontab && !r.Machine.Debian() }

// isComment reports whether a line is blank or a comment.
func isComment(line string) bool {
	text := strings.TrimLeft(line, " \t\f\v\r\x00")
	return text == "" || text[0] == '#'
}

// assign sets a variable for the entries below.
func (r *crontabReader) assign(name, value string, at, valueAt tree.Pos) {
	if name == "" {
		r.Out.Warn(at, "", "this variable has no name: the line is ignored", "write NAME=value")
		return
	}
	if isQuoted(value) {
		value = value[1 : len(value)-1]
		valueAt = valueAt.Moved(1)
	}
	if local := value == "" && r.cronie(); name == "CRON_TZ" && r.zoned() && !local {
		if !r.Machine.IsZone(value) {
			r.fail(valueAt, "CRON_TZ: unknown time zone "+diag.Quote(value), r.Machine.ZoneHint(value))
			return
		}
	}
	r.adviseVariable(name, value, at)
	r.assigned = append(r.assigned, tree.Entry{Key: name, Pos: at, Value: &tree.Node{Pos: valueAt, Text: value}})
}

// zoned reports whether CRON_TZ sets the time zone of schedules. Debian's cron only passes it to the
// commands.
func (r *crontabReader) zoned() bool { return r.Kind == configCrontab || !r.Machine.Debian() }

// entry reads the schedule of a line.
func (r *crontabReader) entry(text string, at tree.Pos) {
	if len(text) > 1 && text[0] == '-' && text[1] != ' ' && text[1] != '\t' {
		// An option of cronie: the run is not written to the system's log.
		text, at = text[1:], at.Moved(1)
	}
	schedule, rest, ok := r.cutSchedule(text, at)
	if !ok {
		return
	}
	if rest == "" {
		r.noCommand(at, "write the command after the schedule")
		return
	}
	r.entries = append(r.entries, crontabEntry{
		schedule: schedule, command: rest, at: at,
		commandAt: at.Moved(utf8.RuneCountInString(text[:len(text)-len(rest)])), crontabScope: r.crontabScope,
	})
	r.translateSchedule(&r.entries[len(r.entries)-1])
}

// job builds the job node of an entry.
func (r *crontabReader) job(e *crontabEntry, command string) *tree.Node {
	name := r.JobName(int(e.at.Line))
	r.adviseEntry(name, e)
	n := tree.MappingOf(e.at,
		tree.TextEntry("name", e.at, name),
		tree.TextEntry("command", e.commandAt, command),
		tree.TextEntry("schedule", e.at, e.schedule),
		tree.TextEntry("dayMatch", e.at, string(e.dayMatch)),
		tree.Entry{Key: "environment", Pos: e.at, Value: e.environment},
	)
	if e.user != nil {
		n.Set(tree.Entry{Key: "user", Pos: e.at, Value: e.user})
	}
	if e.settings.Str("SHELL") != "" {
		n.Set(tree.Entry{Key: "shell", Pos: e.at, Value: e.settings.Get("SHELL")})
	}
	if e.settings.Str("CRON_TZ") != "" && r.zoned() {
		n.Set(tree.Entry{Key: "timezone", Pos: e.at, Value: e.settings.Get("CRON_TZ")})
	}
	return n
}

// cutWord splits off the first word and the whitespace after it.
func cutWord(s string) (word, rest string) {
	i := strings.IndexAny(s, " \t")
	if i < 0 {
		return s, ""
	}
	return s[:i], strings.TrimLeft(s[i:], " \t")
}

// blankComments replaces form feeds and vertical tabs in comments and blank lines with spaces.
func blankComments(text []byte) []byte {
	if !bytes.ContainsAny(text, "\f\v") {
		return text
	}
	out := bytes.Clone(text)
	for line := range bytes.Lines(out) {
		if body := bytes.TrimLeft(line, " \t\f\v\r\n"); len(body) == 0 || body[0] == '#' {
			for i, c := range line {
				if c == '\f' || c == '\v' {
					line[i] = ' '
				}
			}
		}
	}
	return out
}

// cutInput splits a command at its first bare %, as cron does, and turns \% into % before
// it. A backslash after another one escapes nothing: in \\% the % is bare. The cron of Debian
// also turns \\ into one backslash, cronie does not.
func cutInput(s string, debian bool) (command, input string, found bool) {
	var b strings.Builder
	b.Grow(len(s))
	for i := 0; i < len(s); i++ {
		switch {
		case s[i] == '%':
			return b.String(), s[i+1:], true
		case s[i] == '\\' && i+1 < len(s):
			i++
			if s[i] != '%' && !(debian && s[i] == '\\') {
				b.WriteByte('\\')
			}
		}
		b.WriteByte(s[i])
	}
	return b.String(), "", false
}

// inputText converts the text after the first unescaped % to standard input: each further % is a
// newline, and \% is a literal %.
func inputText(s string) string {
	if s == "" {
		return ""
	}
	text := strings.NewReplacer(`\%`, "%", "%", "\n").Replace(s)
	return strings.TrimSuffix(text, "\n") + "\n"
}

func isQuoted(s string) bool {
	return len(s) >= 2 && (s[0] == '"' || s[0] == '\'') && s[len(s)-1] == s[0]
}
