package crontab

import (
	"cmp"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/yacron2/yacron2/agent/config/diag"
	"github.com/yacron2/yacron2/agent/config/tree"
	"github.com/yacron2/yacron2/internal/lazyregexp"
	"github.com/yacron2/yacron2/scheduler/schedule"
)

// reference matches shell expansions, which cron does not perform in variable values.
var reference = lazyregexp.New("\\$[A-Za-z_{(]|`|(?:^|:)~")

// adviseVariable warns about variables with surprising behaviour.
func (r *reader) adviseVariable(name, value string, at tree.Pos) {
	switch {
	case name == "MAILTO" && value != "" && r.Kind == ConfigFile && !r.Machine.HasSendmail():
		r.Out.Warn(at, "", "MAILTO has no effect on this machine, because there is no sendmail", "install sendmail, or remove the line and set onProblem in a YAML or HCL file")
	case name == "CRON_TZ" && !r.zoned():
		r.Out.Warn(at, "", "CRON_TZ is only passed to the commands: as in Debian's cron, schedules use the local time zone",
			"to use another time zone, write the job in a YAML or HCL file with the key timezone")
	case name == "RANDOM_DELAY" && value != "0" && value != "":
		r.Out.Warn(at, "", "RANDOM_DELAY has no effect: each job starts at its scheduled time", "give the entries different minutes")
	case (strings.HasSuffix(name, "PATH") || name == "HOME" || name == "SHELL") && reference().MatchString(value):
		hint := "write the full path"
		if name == "PATH" {
			hint = "write the whole list: PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"
		}
		r.Out.Warn(at, "", "variables, commands and ~ are not expanded in the value of "+name+": as in cron, the value is passed literally", hint)
	}
}

// adviseEntry adds warnings and notes about surprising behaviour of an entry.
func (r *reader) adviseEntry(job string, e *Entry) {
	or, err := r.ParseSchedule(e.schedule, e.dayMatch)
	if err != nil {
		return // reported with the job
	}
	r.Out.InJob = job
	if r.Kind == ConfigFile {
		r.noteDays(e, or)
		r.checkZone(e)
	}
	r.adviseTZ(e)
	r.adviseCommand(e)
	r.Out.InJob = ""
}

// noteDays notes that the two day fields are combined with OR, as in cron.
func (r *reader) noteDays(e *Entry, or *schedule.Schedule) {
	if and, err := r.ParseSchedule(e.schedule, schedule.DayMatchAnd); err == nil && and.Canonical() != or.Canonical() {
		r.Out.Note(e.At, "schedule", "both day fields are restricted: the job runs when either field matches, as in cron; the Python program yacron2 1.2 required both to match",
			"to require both day fields to match, write the job in a YAML or HCL file")
	}
}

// checkZone passes an entry to Options.InUTC if its times depend on a zone that the file does not set.
func (r *reader) checkZone(e *Entry) {
	if r.InUTC == nil || e.Settings.Get("CRON_TZ") != nil || !zoned(e.schedule) {
		return
	}
	r.firstInUTC = cmp.Or(r.firstInUTC, e.At)
	r.InUTC(r.firstInUTC, e.schedule+"\n"+e.command)
}

// zoned reports whether a schedule depends on the time zone.
func zoned(schedule string) bool {
	switch schedule {
	case "@reboot", "@hourly":
		return false
	}
	fields := strings.Fields(schedule)
	if len(fields) == 7 {
		fields = fields[1:] // without the seconds
	}
	return len(fields) < 5 || slices.ContainsFunc(fields[1:], func(f string) bool { return f != "*" })
}

// adviseTZ warns that TZ, unlike CRON_TZ, does not move the times of the entries below it.
func (r *reader) adviseTZ(e *Entry) {
	tz := e.Settings.Get("TZ")
	if tz == nil || e.Settings.Get("CRON_TZ") != nil || !zoned(e.schedule) {
		return
	}
	zone, name := "UTC", strings.TrimPrefix(tz.Text, ":")
	if r.Kind != ConfigFile {
		zone = r.Machine.ZoneName()
	}
	if !r.Machine.IsZone(name) || name == zone || name == "Etc/UTC" && zone == "UTC" {
		return
	}
	r.Out.Warn(tz.Pos, "schedule", "TZ is only passed to the commands: schedules use "+zone,
		"to schedule in "+name+", write CRON_TZ="+name)
}

// bsdOptions matches the options that the cron of BSD takes before a command.
var bsdOptions = lazyregexp.New(`^-[nqs]+$`)

// adviseCommand warns of BSD cron options and of a trailing backslash.
func (r *reader) adviseCommand(e *Entry) {
	if word, _ := cutWord(e.command); bsdOptions().MatchString(word) {
		r.Out.Warn(e.CommandAt, "command", word+" is an option of BSD's cron; here it is run as the first word of the command",
			"remove it")
	}
	if word, _ := cutWord(e.command); r.Kind == UserFile && isTimeField(word) {
		r.Out.Warn(e.CommandAt, "command", "cron has five time fields: "+diag.Quote(word)+" is run as the first word of the command",
			"for seconds or a year, write the job in a YAML or HCL file")
	}
	if body := strings.TrimRight(e.command, `\`); (len(e.command)-len(body))%2 != 0 {
		r.Out.Warn(e.CommandAt.Moved(utf8.RuneCountInString(e.command)-1), "command", "the command ends with this backslash: as in cron, the next line does not continue it",
			"write the command on one line, or define the job in a YAML or HCL file")
	}
}

// InputKey is the Diagnostic.Key of notes about the standard input of an entry.
const InputKey = "input"

// notePercentOnAlpine notes an unescaped % on Alpine, whose own cron passes the character to the shell.
func (r *reader) notePercentOnAlpine(e *Entry) {
	if len(r.Machine.Glob("/etc/alpine-release")) > 0 {
		r.Out.Note(e.CommandAt, InputKey, "unlike BusyBox's crond, the agent ends the command at the first %, and passes the rest as standard input",
			`write \% for a literal %`)
	}
}
