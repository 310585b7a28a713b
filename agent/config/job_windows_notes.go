package config

import (
	"errors"
	"strings"
	"time"

	"github.com/yacron2/yacron2/agent/config/tree"
	"github.com/yacron2/yacron2/scheduler/run"
)

// errWindowsZone is the result of Host.LocalZone on Windows, unless the variable TZ is set.
var errWindowsZone = errors.New("time zones have no IANA names on Windows")

// useWindowsZone sets the zone of a job with utc: false on Windows. Nodes that share jobs must be able to compare their
// zones by name, so they use UTC.
func (b *jobBuilder) useWindowsZone() {
	elects := b.cfg.Cluster != nil && b.cfg.Cluster.ElectLeader
	if !elects && !b.disk.portable {
		b.job.Location = time.Local
		return
	}
	b.job.Timezone, b.job.Location = "UTC", time.UTC
	if elects {
		b.Note(b.all.Get("utc").Pos, "utc", "this schedule uses UTC: with leader election, the local time zone of Windows cannot be used",
			"set the zone explicitly, such as timezone: Europe/Berlin")
	}
}

// noteLinesForCmd notes a command of several lines that runs with cmd.exe, which silently drops all but the first.
func (b *jobBuilder) noteLinesForCmd(command *tree.Node) {
	hasSeveralLines := strings.Contains(strings.TrimRight(b.job.Command.Line, " \t\r\n"), "\n")
	if hasSeveralLines && !b.disk.portable && run.UsesCmd(b.job.Shell) {
		b.Note(command.Pos, "command", "cmd.exe runs only the first line of this command", "join the lines with &&, or move them to a script")
	}
}
