package config

import (
	"crypto/sha256"
	"fmt"
	"path/filepath"
	"strconv"
)

// assignEntryIDs sets scheduler.Job.EntryID for the entries of the crontabs among the configuration files. An entry is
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
	for id, entries := range byCommand {
		if len(entries) == 1 {
			entries[0].job.EntryID = id
			continue
		}
		repeats := map[string]int{}
		for _, r := range entries {
			schedule := r.own.str("schedule")
			repeats[schedule]++
			r.job.EntryID = entryID(r, schedule, strconv.Itoa(repeats[schedule]))
		}
	}
}

// entryID returns the name of an entry's file, followed by a checksum of its account, its command and further details.
func entryID(r rawJob, details ...string) string {
	sum := sha256.Sum256(fmt.Appendf(nil, "%q %q %q", r.own.str("user"), r.own.str("command"), details))
	return fmt.Sprintf("%s#%x", filepath.Base(r.own.src.path), sum[:6])
}
