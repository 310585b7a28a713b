package crontab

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

// Kind is the origin of a crontab, which determines its syntax.
type Kind uint8

// The kinds of crontabs.
const (
	// ConfigFile is a crontab among the configuration files. Times are UTC, an unescaped % is an error,
	// and seven time fields start with the second and end with the year. A user column is detected.
	ConfigFile Kind = iota
	// SystemFile is /etc/crontab or a file of /etc/cron.d. Each entry names the
	// account that it runs as between the time fields and the command.
	SystemFile
	// UserFile is the crontab of one account. Its entries name none.
	UserFile
)

// MaxInherited limits the variables of all entries of a machine's crontab together, because each has its own copy.
const MaxInherited = 200_000

// ErrTooManyEntries means that a crontab exceeds Options.MaxEntries.
var ErrTooManyEntries = errors.New("the crontab has too many entries")

// nicknames are the macros that cron itself knows.
var nicknames = []string{"@reboot", "@yearly", "@annually", "@monthly", "@weekly", "@daily", "@midnight", "@hourly"}

// assignmentLine is a line that sets a variable for the entries below it. As in cron, any
// word can be a name, and quotes around it are not part of it.
var assignmentLine = lazyregexp.New(`^("[^"=]+"|'[^'=]+'|[^\s"'=][^\s=]*|""|''|)\s*=[ \t]*(.*)$`)

// matchAssignment returns the groups of assignmentLine, or nil. Most lines need no slow match.
func matchAssignment(line string) []int {
	if !strings.Contains(line, "=") {
		return nil
	}
	return assignmentLine().FindStringSubmatchIndex(line)
}

// CutAssignment splits a line that sets a variable. The name and the value keep their quotes.
func CutAssignment(line string) (name, value string, ok bool) {
	m := matchAssignment(line)
	if m == nil {
		return "", "", false
	}
	return line[m[2]:m[3]], line[m[4]:m[5]], true
}

// reader converts the lines of a crontab to jobs. As in cron, they inherit no defaults.
type reader struct {
	Options
	src *tree.Source
	VariableScope
	assigned []tree.Entry // variables that are not in the scope yet
	entries  []Entry
	problems diag.Diagnostics

	firstInUTC tree.Pos // the first entry that needs a CRON_TZ
}

// VariableScope holds the variables that are set above an entry. Consecutive entries share its nodes.
type VariableScope struct {
	Variables   *tree.Node // a mapping
	Environment *tree.Node // the same as a list of pairs
	Settings    *tree.Node // those in settingNames, so that no entry searches all variables
}

// settingNames are the variables that change how an entry is read.
var settingNames = []string{"SHELL", "PATH", "ENV", "BASH_ENV", "CRON_TZ", "TZ", "MAILTO"}

// Entry is a line with a schedule. Whether it has a user column is known only after all lines have been read.
type Entry struct {
	schedule      string // in the syntax of package schedule
	dayMatch      schedule.DayMatch
	command       string     // as written, with the user until takeUsers
	first         firstWord  // of command; set by detectUsers
	User          *tree.Node // nil without a user column
	At, CommandAt tree.Pos
	VariableScope

	Node  *tree.Node // the job as it would be written in YAML
	Quiet bool       // cronie's -n: only the output of a failed run is mailed
	Input string     // standard input: the text after the first unescaped %
}

// Read returns the entries of one crontab. The problems belong to single lines, and
// the jobs of all other lines are returned with them: the caller decides whether a bad line
// rejects the file. There are no jobs if the file is not text or exceeds a limit. The only error is
// ErrTooManyEntries.
func Read(src *tree.Source, options Options) ([]Entry, diag.Diagnostics, error) {
	kind := options.Kind
	if kind == ConfigFile { // cron itself accepts any bytes
		src.Text = blankComments(tree.UnixLines(src.Text))
		if ps := syntax.CheckText(src); ps != nil {
			return nil, ps, nil
		}
	} else if !bytes.Contains(src.Text, []byte("\n")) {
		src.Text = tree.UnixLines(src.Text)
	}
	r := reader{Options: options, src: src, Variables: &tree.Node{Kind: tree.Mapping}, Environment: &tree.Node{Kind: tree.List}}
	number, inherited := int32(0), 0
	for raw := range bytes.Lines(src.Text) {
		number++
		line := string(bytes.TrimRight(raw, " \t\r\n\x00")) // a copy, so that no job keeps the whole file in memory
		if IsComment(line) {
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
			r.Variables = tree.MappingOf(tree.Pos{}, tree.LastEntries(r.Variables.Entries, r.assigned)...)
			r.Environment = withVariables(r.Environment, r.assigned)
			r.assigned = slices.DeleteFunc(r.assigned, func(e tree.Entry) bool { return !slices.Contains(settingNames, e.Key) })
			r.Settings, r.assigned = tree.MappingOf(tree.Pos{}, tree.LastEntries(r.Settings.Members(), r.assigned)...), nil
		}
		if inherited += len(r.Variables.Entries); inherited > MaxInherited && kind != ConfigFile {
			return nil, diag.OneError(at, "this crontab is not used: its entries inherit more than "+strconv.Itoa(MaxInherited)+" variables in total", "set the variables in the scripts that need them"), nil
		}
		r.entry(text, at)
	}
	switch kind {
	case SystemFile:
		r.takeUsers(aProgram)
	case ConfigFile:
		r.detectUsers()
	}
	jobs := make([]Entry, 0, len(r.entries))
	for i := range r.entries {
		e := &r.entries[i]
		if word, rest := cutWord(e.command); word == "-n" && r.cronie() {
			e.Quiet, e.CommandAt, e.command = true, e.CommandAt.Moved(len(e.command)-len(rest)), rest
		}
		command, input, found := cutInput(e.command, kind != ConfigFile && r.Machine.Debian())
		if found && kind == ConfigFile {
			at := utf8.RuneCountInString(e.command[:len(e.command)-len(input)-1])
			r.fail(e.CommandAt.Moved(at), "unescaped % in a command: cron would end the command here and pass the rest as standard input",
				`write \% for a literal %; for input, use a pipe: printf 'one\ntwo\n' | command`)
			continue
		}
		if kind != ConfigFile && strings.TrimSpace(command) == "" {
			r.noCommand(e.CommandAt, "write the command before the %")
			continue
		}
		if found {
			r.notePercentOnAlpine(e)
		}
		e.Node, e.Input = r.job(e, command), inputText(input)
		jobs = append(jobs, *e)
	}
	return jobs, r.problems, nil
}

// withVariables returns a list of pairs in which the assigned variables are added or replaced.
func withVariables(pairs *tree.Node, assigned []tree.Entry) *tree.Node {
	all := slices.Concat(pairs.Items, tree.PairsOf(tree.MappingOf(tree.Pos{}, assigned...)).Items)
	return &tree.Node{Kind: tree.List, Items: tree.LastByKey(all, func(pair *tree.Node) string { return pair.Str("key") })}
}

func (r *reader) fail(at tree.Pos, message, hint string) {
	r.problems = append(r.problems, diag.ErrorAt(at, message, hint))
}

// noCommand reports an entry without a command. Debian's cron accepts such an entry, so there it causes only a warning,
// because an error would reject the whole file.
func (r *reader) noCommand(at tree.Pos, hint string) {
	if r.Kind == ConfigFile || r.cronie() {
		r.fail(at, "this entry has no command", hint)
	} else {
		r.Out.Add(at, diag.Diagnostic{Severity: diag.Warning, Message: "this entry has no command", Hint: hint, Ignored: true})
	}
}

// cronie reports whether the file is one of the machine's crontabs, and follows the rules of cronie.
func (r *reader) cronie() bool { return r.Kind != ConfigFile && !r.Machine.Debian() }

// IsComment reports whether a line is blank or a comment.
func IsComment(line string) bool {
	text := strings.TrimLeft(line, " \t\f\v\r\x00")
	return text == "" || text[0] == '#'
}

// assign sets a variable for the entries below.
func (r *reader) assign(name, value string, at, valueAt tree.Pos) {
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
func (r *reader) zoned() bool { return r.Kind == ConfigFile || !r.Machine.Debian() }

// entry reads the schedule of a line.
func (r *reader) entry(text string, at tree.Pos) {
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
	r.entries = append(r.entries, Entry{
		schedule: schedule, command: rest, At: at,
		CommandAt: at.Moved(utf8.RuneCountInString(text[:len(text)-len(rest)])), VariableScope: r.VariableScope,
	})
	r.translateSchedule(&r.entries[len(r.entries)-1])
}

// job builds the job node of an entry.
func (r *reader) job(e *Entry, command string) *tree.Node {
	name := r.JobName(int(e.At.Line))
	r.adviseEntry(name, e)
	n := tree.MappingOf(e.At,
		tree.TextEntry("name", e.At, name),
		tree.TextEntry("command", e.CommandAt, command),
		tree.TextEntry("schedule", e.At, e.schedule),
		tree.TextEntry("dayMatch", e.At, string(e.dayMatch)),
		tree.Entry{Key: "environment", Pos: e.At, Value: e.Environment},
	)
	if e.User != nil {
		n.Set(tree.Entry{Key: "user", Pos: e.At, Value: e.User})
	}
	if e.Settings.Str("SHELL") != "" {
		n.Set(tree.Entry{Key: "shell", Pos: e.At, Value: e.Settings.Get("SHELL")})
	}
	if e.Settings.Str("CRON_TZ") != "" && r.zoned() {
		n.Set(tree.Entry{Key: "timezone", Pos: e.At, Value: e.Settings.Get("CRON_TZ")})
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
