package config

import (
	"crypto/sha256"
	"fmt"
	"path/filepath"
	"strconv"

	"github.com/yacron2/yacron2/scheduler/history"
)

// assignEntryIDs sets jobspec.Job.EntryID and Entry for the crontabs among the configuration files. An entry is
// identified by its file, account and command. Entries that share all three are distinguished by their schedules, and
// then by their order.
func assignEntryIDs(jobs []rawJob) {
	byCommand := map[string][]rawJob{}
	for _, r := range jobs {
		if r.own.src.dialect == crontabDialect {
			id := entryID(r)
			byCommand[id] = append(byCommand[id], r)
		}
	}
	for command, entries := range byCommand {
		repeats := map[string]int{}
		for _, r := range entries {
			schedule := r.own.str("schedule")
			repeats[schedule]++
			exact := entryID(r, schedule, strconv.Itoa(repeats[schedule]))
			r.job.EntryID = exact
			if len(entries) == 1 {
				r.job.EntryID = command
			}
			r.job.Entry = &history.CrontabEntry{Name: r.job.Name, ID: r.job.EntryID, Command: command, Exact: exact, Position: entryPosition(r)}
			r.job.Entry.Kind = checksum(filepath.Base(r.own.src.path), r.own.str("user"), schedule, programOf(r.own.str("command")))
		}
	}
}

// entryPosition returns history.CrontabEntry.Position. The job's name consists of the file and the line number.
func entryPosition(r rawJob) string {
	return checksum(r.job.Name, r.own.str("user"), r.own.str("schedule"), programOf(r.own.str("command")))
}

func checksum(parts ...string) string {
	sum := sha256.Sum256(fmt.Appendf(nil, "%q", parts))
	return fmt.Sprintf("%x", sum[:6])
}

// machineEntry returns jobspec.Job.Entry for an entry of the machine's crontabs. repeats counts the equal lines so far.
func machineEntry(r rawJob, repeats map[string]int) *history.CrontabEntry {
	job, file, user := r.job, r.own.src.path, r.own.str("user")
	command := checksum(file, user, job.Command.Line, job.Crontab.Input)
	line := checksum(command, job.ScheduleText, fmt.Sprintf("%q", job.Environment))
	repeats[line]++
	return &history.CrontabEntry{
		Name: job.Name, ID: job.Name, Command: command, Exact: checksum(line, strconv.Itoa(repeats[line])),
		Kind: checksum(file, user, job.ScheduleText, programOf(job.Command.Line)),
	}
}

// entryID returns the name of an entry's file, followed by a checksum of its account, its command and further details.
func entryID(r rawJob, details ...string) string {
	sum := sha256.Sum256(fmt.Appendf(nil, "%q %q %q", r.own.str("user"), r.own.str("command"), details))
	return fmt.Sprintf("%s#%x", filepath.Base(r.own.src.path), sum[:6])
}
