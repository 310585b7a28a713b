package config

import (
	"crypto/sha256"
	"fmt"
	"path/filepath"
	"strconv"
	"strings"

	"github.com/yacron2/yacron2/agent/config/tree"
	"github.com/yacron2/yacron2/internal/lazyregexp"
	"github.com/yacron2/yacron2/scheduler/history"
)

// assignEntryIDs sets jobspec.Job.EntryID and Entry for the crontabs among the configuration files. An entry is
// identified by its file, account and command. Entries that share all three are distinguished by their schedules, and
// then by their order.
func assignEntryIDs(jobs []rawJob) {
	byCommand := map[string][]rawJob{}
	for _, r := range jobs {
		if r.own.Src.Dialect == tree.Crontab {
			id := entryID(r)
			byCommand[id] = append(byCommand[id], r)
		}
	}
	for command, entries := range byCommand {
		repeats := map[string]int{}
		for _, r := range entries {
			schedule := r.own.Str("schedule")
			repeats[schedule]++
			exact := entryID(r, schedule, strconv.Itoa(repeats[schedule]))
			r.job.EntryID = exact
			if len(entries) == 1 {
				r.job.EntryID = command
			}
			r.job.Entry = &history.CrontabEntry{Name: r.job.Name, ID: r.job.EntryID, Command: command, Exact: exact, Position: entryPosition(r)}
			describeCommand(r.job.Entry, r.own.Str("command"), filepath.Base(r.own.Src.Path), r.own.Str("user"), schedule)
		}
	}
}

// entryPosition returns history.CrontabEntry.Position. The job's name consists of the file and the line number.
func entryPosition(r rawJob) string {
	return checksum(r.job.Name, r.own.Str("user"), r.own.Str("schedule"), programOf(r.own.Str("command")))
}

func checksum(parts ...string) string {
	sum := sha256.Sum256(fmt.Appendf(nil, "%q", parts))
	return fmt.Sprintf("%x", sum[:6])
}

// machineEntry returns jobspec.Job.Entry for an entry of the machine's crontabs. repeats counts the equal lines so far.
func machineEntry(r rawJob, repeats map[string]int) *history.CrontabEntry {
	job, file, user := r.job, r.own.Src.Path, r.own.Str("user")
	command := checksum(file, user, job.Command.Line, job.Crontab.Input)
	line := checksum(command, job.ScheduleText, fmt.Sprintf("%q", job.Environment))
	repeats[line]++
	entry := &history.CrontabEntry{Name: job.Name, ID: job.Name, Command: command, Exact: checksum(line, strconv.Itoa(repeats[line]))}
	describeCommand(entry, job.Command.Line, file, user, job.ScheduleText)
	return entry
}

var (
	// pathInCommand matches a word of a command line that contains a slash.
	pathInCommand = lazyregexp.New(`[^\s'"=;&|<>()]*/[^\s'";&|<>()]*`)
	// releaseInPath matches what a deployment changes in a path: a hash, as of Git or Nix, or a number.
	releaseInPath = lazyregexp.New(`[0-9a-z]{32,}|[0-9a-f]{7,}|[0-9]+`)
	// variableDirectory matches a directory that the shell expands, such as ~/ or $HOME/.
	variableDirectory = lazyregexp.New(`(?:~[\w.-]*|\$\w+|\$\{\w+\})/`)
)

// describeCommand sets the checksums by which an entry is recognised after its command was edited.
func describeCommand(entry *history.CrontabEntry, command, file, user, schedule string) {
	shape := pathInCommand().ReplaceAllStringFunc(command, func(path string) string {
		return releaseInPath().ReplaceAllString(path, "0")
	})
	entry.Shape = checksum(file, user, schedule, shape)

	program := programOf(variableDirectory().ReplaceAllString(command, "/"))
	if program == unknownProgram {
		program, _, _ = strings.Cut(shape, " ")
	}
	entry.Kind = checksum(file, user, schedule, program)
}

// entryID returns the name of an entry's file, followed by a checksum of its account, its command and further details.
func entryID(r rawJob, details ...string) string {
	sum := sha256.Sum256(fmt.Appendf(nil, "%q %q %q", r.own.Str("user"), r.own.Str("command"), details))
	return fmt.Sprintf("%s#%x", filepath.Base(r.own.Src.Path), sum[:6])
}
