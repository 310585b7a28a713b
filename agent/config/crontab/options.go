package crontab

import (
	"github.com/yacron2/yacron2/agent/config/diag"
	"github.com/yacron2/yacron2/agent/config/tree"
	"github.com/yacron2/yacron2/scheduler/schedule"
)

// Options says how a crontab is read. All fields except InUTC are required.
type Options struct {
	Kind    Kind
	Machine Machine
	Out     *diag.Collector // gets the warnings and notes

	// MaxEntries limits the number of entries, including the invalid ones.
	MaxEntries int
	// JobName returns the name of the entry in a line.
	JobName func(line int) string
	// ParseSchedule is schedule.Parse, or a cache of its results.
	ParseSchedule func(text string, rule schedule.DayMatch) (*schedule.Schedule, error)
	// InUTC is called for each entry of a ConfigFile whose times depend on the zone, but which has no CRON_TZ. first is
	// the position of the first such entry, and entry contains the schedule and the command.
	InUTC func(first tree.Pos, entry string)
}

// Machine has the facts about a machine that decide what its cron would make of a line.
type Machine interface {
	Hostname() (string, error)
	// Debian reports whether the machine has Debian's cron, as opposed to cronie.
	Debian() bool
	HasSendmail() bool
	// Executable reports whether a path, or a name in PATH, is a program.
	Executable(name string) bool
	Glob(pattern string) []string

	// HasAccount reports whether looking up a name finds an account.
	HasAccount(name string) bool
	// IsLogin reports whether an account has exactly this name. Directory services have names such as bob@example.org.
	IsLogin(name string) bool
	// IsLocalLogin is IsLogin for the accounts in /etc/passwd.
	IsLocalLogin(name string) bool

	// IsZone reports whether a time zone has this name.
	IsZone(name string) bool
	// ZoneHint proposes a zone for a misspelt name.
	ZoneHint(name string) string
	// ZoneName returns the name of the machine's time zone, for messages.
	ZoneName() string
}
