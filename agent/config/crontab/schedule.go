package crontab

import (
	"slices"
	"strconv"
	"strings"

	"github.com/yacron2/yacron2/agent/config/diag"
	"github.com/yacron2/yacron2/agent/config/tree"
	"github.com/yacron2/yacron2/internal/lazyregexp"
)

// timeField matches a word that can only be a time field, of any program's dialect.
var timeField = lazyregexp.New(`(?i)^(?:[*?]|[0-9]+|` + timeNames + `)(?:[-/,#](?:[*?]|[0-9]+|` + timeNames + `))*$`)

// isTimeField reports whether a word at the beginning of a command is a further time field.
// A single name in lower case may be a program.
func isTimeField(word string) bool {
	return timeField().MatchString(word) && !(len(word) == 3 && word == strings.ToLower(word) && letters().MatchString(word))
}

const timeNames = `sun|mon|tue|wed|thu|fri|sat|jan|feb|mar|apr|may|jun|jul|aug|sep|oct|nov|dec`

// likeTimeField matches a word that starts like a time field, even if it is malformed.
var likeTimeField = lazyregexp.New(`(?i)^(?:[0-9*?~]|(?:` + timeNames + `|l|lw)(?:$|[^a-z]))`)

// letters matches a program name or a misspelt day name. Both are safe to show.
var letters = lazyregexp.New(`^[A-Za-z][A-Za-z_-]*$`)

// beginsCommand reports whether cron accepts a word after the schedule that looks like a time field.
func (r *reader) beginsCommand(word string) bool {
	return r.Kind == UserFile && word[0] != '*' || r.Kind == SystemFile && r.Machine.IsLogin(word)
}

// cutSchedule splits an entry into its schedule and the rest of the line. Errors show
// nothing after the first word that is not a time field: commands may hold passwords.
func (r *reader) cutSchedule(text string, at tree.Pos) (schedule, rest string, ok bool) {
	if strings.HasPrefix(text, "@") {
		schedule, rest = cutWord(text)
		if word, _ := cutWord(rest); isTimeField(word) && !r.beginsCommand(word) {
			r.fail(at, schedule+" cannot be followed by a time field", "remove one of the two")
			return "", "", false
		}
		if slices.Contains(nicknames, schedule) {
			return schedule, rest, true
		}
		hint := "the nicknames are " + diag.OrList(nicknames)
		if near := diag.Nearest(schedule, nicknames); near != "" && len(schedule) <= len(near)+1 { // @biweekly is not a typing error.
			hint = "did you mean " + near + "?"
		}
		if schedule == "@every" {
			hint = "@every is only supported in YAML and HCL files: move the job there, or use five time fields"
		}
		r.fail(at, "unknown nickname "+diag.Quote(schedule), hint)
		return "", "", false
	}
	rest = text
	fields := 0
	for fields < 5 && rest != "" {
		word, after := cutWord(rest)
		if !likeTimeField().MatchString(word) && (fields < 4 || !letters().MatchString(word)) {
			break
		}
		rest = after
		fields++
	}
	if fields < 5 {
		p := diag.ErrorAt(at, "expected five time fields, found "+strconv.Itoa(fields), "")
		if fields == 0 {
			p.Hint = "a variable is NAME=value, without export"
			p.HideLine = VariableAt(text) == len(text) // perhaps a variable in an unknown form
		}
		r.problems = append(r.problems, p)
		return "", "", false
	}
	more := 0
	for after := rest; ; more++ {
		var word string
		if word, after = cutWord(after); !isTimeField(word) || more == 0 && r.beginsCommand(word) {
			break
		}
		if more == 1 {
			rest = after // seven fields are complete
		}
	}
	switch {
	case more == 0, more == 2 && r.Kind == ConfigFile:
		return strings.TrimRight(text[:len(text)-len(rest)], " \t"), rest, true
	case r.Kind != ConfigFile:
		r.fail(at, strconv.Itoa(5+more)+" time fields: cron has five", "for seconds or a year, write the job in a YAML or HCL file")
	default:
		r.fail(at, strconv.Itoa(5+more)+" time fields: a crontab has five, or seven that begin with the seconds and end with the year",
			"for every 30 seconds write */30 * * * * * *, then the command")
	}
	return "", "", false
}
