package config

import (
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/yacron2/yacron2/scheduler/schedule"
)

// crontabKind is the origin of a crontab, which determines its syntax.
type crontabKind uint8

const (
	// configCrontab is a file of the configuration, as yacron2 has always read them:
	// times are UTC, a bare % is an error, and seven time fields begin with the second
	// and end with the year. Entries that name an account as in /etc/crontab are detected.
	configCrontab crontabKind = iota
	// systemCrontab is /etc/crontab or a file of /etc/cron.d. Each entry names the
	// account that it runs as between the time fields and the command.
	systemCrontab
	// userCrontab is the crontab of one account. Its entries name none.
	userCrontab
)

// crontabNicknames are the macros that cron itself knows.
var crontabNicknames = []string{"@reboot", "@yearly", "@annually", "@monthly", "@weekly", "@daily", "@midnight", "@hourly"}

// crontabAssignment is a line that sets a variable for the entries below it. As in cron, any
// word can be a name, and quotes around it are not part of it.
var crontabAssignment = lazyRegexp(`^("[^"=]+"|'[^'=]+'|[^\s"'=]+)[ \t]*=[ \t]*(.*)$`)

// crontabReader turns the lines of a crontab into jobs. They take no defaults: what
// cron would have done with a line does not depend on other files.
type crontabReader struct {
	*loader
	src       *source
	kind      crontabKind
	variables []entry
	entries   []crontabEntry
	problems  Diagnostics
	zoneNoted bool // a note about the time zone was given
}

// crontabEntry is a line with a schedule. Whether its command begins with the name of an
// account is known only when all lines were read.
type crontabEntry struct {
	schedule      string
	command       string // as written, with the account if there is one
	user          string // "" if the entry names no account
	at, commandAt pos
	userAt        pos
	variables     []entry // set above the entry
}

// crontabJob is an entry of a crontab.
type crontabJob struct {
	// node is a mapping as a YAML file has it for a job: name (the file's base name, a
	// colon and the line), command, schedule and dayMatch. Where the file says so also
	// user, shell, timezone and environment, with every variable set above the entry:
	// HOME, PATH and MAILTO too. Jobs of a systemCrontab or userCrontab also have
	// "utc: false" and "clusterPolicy: EveryNode", because cron runs them on this machine
	// by its clock.
	node *node
	// input is the text for the standard input: what follows the first bare % of the
	// command. It is empty for a configCrontab.
	input string
}

// parseCrontab reads a crontab among the files of the configuration.
func (l *loader) parseCrontab(src *source) (*node, Diagnostics) {
	jobs, problems := l.readCrontab(src, configCrontab)
	if jobs == nil {
		return nil, problems
	}
	items := &node{kind: list, pos: pos{src, 1, 1}}
	for _, j := range jobs {
		items.items = append(items.items, j.node)
	}
	return &node{kind: mapping, pos: items.pos, entries: []entry{{"jobs", items.pos, items}}}, problems
}

// readCrontab reads the entries of one crontab. The problems belong to single lines, and
// the jobs of all other lines are returned with them: the caller decides whether a bad line
// rejects the file. The jobs are nil if the file is no text.
func (l *loader) readCrontab(src *source, kind crontabKind) ([]crontabJob, Diagnostics) {
	src.text = blankComments(unixLines(src.text))
	if ps := checkText(src); ps != nil {
		return nil, ps
	}
	r := crontabReader{loader: l, src: src, kind: kind}
	number := int32(0)
	for line := range strings.Lines(strings.TrimPrefix(string(src.text), "\ufeff")) {
		number++
		line = strings.TrimRight(line, " \t\r\n")
		text := strings.TrimLeft(line, " \t")
		if text == "" || text[0] == '#' {
			continue
		}
		at := pos{src, number, int32(len(line)-len(text)) + 1}
		if m := crontabAssignment().FindStringSubmatchIndex(text); m != nil {
			value := text[m[4]:m[5]]
			r.assign(strings.Trim(text[m[2]:m[3]], `"'`), value, at, at.moved(utf8.RuneCountInString(text[:m[4]])))
			continue
		}
		r.entry(text, at)
	}
	switch kind {
	case systemCrontab:
		r.takeUsers(func(int) bool { return true })
	case configCrontab:
		r.detectUsers()
	}
	jobs := make([]crontabJob, 0, len(r.entries))
	for i := range r.entries {
		e := &r.entries[i]
		command, input, found := cutInput(e.command, kind != configCrontab && l.host.Debian())
		if found && kind == configCrontab {
			at := utf8.RuneCountInString(e.command[:len(e.command)-len(input)-1])
			r.fail(e.commandAt.moved(at), "unescaped % in a command: cron would end the command here and pass the rest as standard input",
				`write \% for a literal %; for input, use a pipe: printf 'one\ntwo\n' | command`)
			continue
		}
		jobs = append(jobs, crontabJob{r.job(e, command), inputText(input)})
	}
	return jobs, r.problems
}

func (r *crontabReader) fail(at pos, message, hint string) {
	r.problems = append(r.problems, syntaxError(at, message, hint))
}

// assign sets a variable for the entries below.
func (r *crontabReader) assign(name, value string, at, valueAt pos) {
	if n := len(value); n >= 2 && (value[0] == '"' || value[0] == '\'') && value[n-1] == value[0] {
		value = value[1 : n-1]
		valueAt = valueAt.moved(1)
	}
	if name == "CRON_TZ" && r.zoned() {
		if z := r.zoneNamed(value); z.err != nil {
			r.fail(valueAt, "CRON_TZ: unknown time zone "+quote(value), zoneHint(value))
			return
		}
	}
	r.adviseVariable(name, value, at)
	v := entry{name, at, &node{pos: valueAt, text: value}}
	if i := slices.IndexFunc(r.variables, func(e entry) bool { return e.key == name }); i >= 0 {
		// Entries above keep the old list.
		r.variables = slices.Clone(r.variables)
		r.variables[i] = v
		return
	}
	r.variables = append(slices.Clip(r.variables), v)
}

// zoned reports whether CRON_TZ sets the zone of the times. Debian's cron only hands it to the
// commands.
func (r *crontabReader) zoned() bool { return r.kind == configCrontab || !r.host.Debian() }

// variable returns the value that a variable has for the entry, or nil.
func (e *crontabEntry) variable(name string) *node {
	return (&node{entries: e.variables}).get(name)
}

// entry reads the schedule of a line.
func (r *crontabReader) entry(text string, at pos) {
	if len(text) > 1 && text[0] == '-' && text[1] != ' ' && text[1] != '\t' {
		// An option of cronie: the run is not written to the system's log.
		text, at = text[1:], at.moved(1)
	}
	schedule, rest, ok := r.cutSchedule(text, at)
	if !ok {
		return
	}
	if r.kind != configCrontab {
		schedule = cronSteps(schedule)
	}
	if rest == "" {
		r.fail(at, "this entry has no command", "write it after the schedule")
		return
	}
	r.entries = append(r.entries, crontabEntry{
		schedule: schedule, command: rest, at: at,
		commandAt: at.moved(utf8.RuneCountInString(text[:len(text)-len(rest)])), variables: r.variables,
	})
}

// job builds the node of an entry with the variables as they are there.
func (r *crontabReader) job(e *crontabEntry, command string) *node {
	name := filepath.Base(r.src.path) + ":" + strconv.Itoa(int(e.at.line))
	r.adviseEntry(name, e)
	n := &node{kind: mapping, pos: e.at, entries: []entry{
		textEntry("name", e.at, name),
		textEntry("command", e.commandAt, command),
		textEntry("schedule", e.at, e.schedule),
		textEntry("dayMatch", e.at, string(schedule.DayMatchOr)),
	}}
	if e.user != "" {
		n.entries = append(n.entries, textEntry("user", e.userAt, e.user))
	}
	if r.kind != configCrontab {
		n.entries = append(n.entries, textEntry("utc", e.at, "false"), textEntry("clusterPolicy", e.at, "EveryNode"))
	}
	if len(e.variables) == 0 {
		return n
	}
	env := &node{kind: list, pos: e.variables[0].pos}
	for _, v := range e.variables {
		env.items = append(env.items, &node{kind: mapping, pos: v.pos, entries: []entry{textEntry("key", v.pos, v.key), {"value", v.value.pos, v.value}}})
		switch {
		case v.key == "SHELL" && v.value.text != "":
			n.entries = append(n.entries, entry{"shell", v.pos, v.value})
		case v.key == "CRON_TZ" && r.zoned():
			n.entries = append(n.entries, entry{"timezone", v.pos, v.value})
		}
	}
	n.entries = append(n.entries, entry{"environment", env.pos, env})
	return n
}

// cutWord cuts the first word and the blanks behind it.
func cutWord(s string) (word, rest string) {
	i := strings.IndexAny(s, " \t")
	if i < 0 {
		return s, ""
	}
	return s[:i], strings.TrimLeft(s[i:], " \t")
}
