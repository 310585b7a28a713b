package config

import (
	"cmp"
	"errors"
	"path/filepath"
	"strconv"
	"time"

	"github.com/yacron2/yacron2/agent/config/crontab"
	"github.com/yacron2/yacron2/agent/config/tree"
	"github.com/yacron2/yacron2/scheduler/jobspec"
)

// parseCrontab reads a crontab among the files of the configuration.
func (jr *jobReader) parseCrontab(src *tree.Source) (*tree.Node, Diagnostics) {
	jobs, problems := jr.readCrontab(src, crontab.ConfigFile)
	items := &tree.Node{Kind: tree.List, Pos: tree.Pos{Src: src, Line: 1, Column: 1}}
	for i, j := range jobs {
		if i > 0 && j.Environment == jobs[i-1].Environment {
			repeated := *j.Environment
			repeated.Repeated = true
			j.Node.Find("environment").Value = &repeated
		}
		if j.Settings.Str("MAILTO") != "" {
			jr.mailedEntries[j.Node.Pos] = j
		}
		items.Items = append(items.Items, j.Node)
	}
	return tree.MappingOf(items.Pos, tree.Entry{Key: "jobs", Pos: items.Pos, Value: items}), problems
}

// readCrontab reads the entries of one crontab by the rules of this machine.
func (jr *jobReader) readCrontab(src *tree.Source, kind crontab.Kind) ([]crontab.Entry, Diagnostics) {
	options := crontab.Options{
		Kind: kind, Machine: cronHost{jr.host}, Out: &jr.Collector, MaxEntries: MaxJobs, ParseSchedule: jr.schedules.parse,
		JobName: func(line int) string { return machineJobName(src.Path, strconv.Itoa(line)) },
	}
	if kind == crontab.ConfigFile {
		options.JobName = func(line int) string { return filepath.Base(src.Path) + ":" + strconv.Itoa(line) }
		if zone := jr.host.zoneOtherThanUTC(); zone != "" {
			options.InUTC = func(first tree.Pos, entry string) { jr.markEntryInUTC(first, entry, zone) }
		}
	}
	entries, problems, err := crontab.Read(src, options)
	if errors.Is(err, crontab.ErrTooManyEntries) {
		jr.exceeded(src, tooManyJobs)
	}
	return entries, problems
}

// markEntryInUTC marks an entry that runs in UTC, whereas cron would use the machine's zone. All entries of a file are
// reported at the position of the first, because one line corrects them all.
func (jr *jobReader) markEntryInUTC(first tree.Pos, entry, zone string) {
	jr.ambiguities.mark(jr.collector, ambiguity{
		at: first, key: "schedule", owner: first.Src.Path, value: entry,
		message: "without CRON_TZ, this crontab uses UTC, but cron would use the machine's zone, " + zone,
		hint:    "to keep these times, add the line CRON_TZ=UTC above this entry; for the times of cron, add CRON_TZ=" + zone,
	})
}

// cronHost is the machine as the parser of crontabs sees it.
type cronHost struct{ *hostCache }

func (h cronHost) HasAccount(name string) bool {
	as, _ := h.lookupUser(&jobspec.Identity{Name: name})
	return as.UID != nil
}

func (h cronHost) IsLogin(name string) bool {
	as, _ := h.lookupUser(&jobspec.Identity{Name: name})
	return as.Login == name
}

func (h cronHost) IsLocalLogin(name string) bool {
	as, _ := h.localUsers.get(name, func(name string) (Account, error) { return h.LookupUser(name, LocalFilesOnly) })
	return as.Login == name
}

func (h cronHost) IsZone(name string) bool {
	_, err := h.zone(name)
	return err == nil
}

func (h cronHost) ZoneHint(name string) string { return h.zoneHint(name) }

func (h cronHost) ZoneName() string {
	loc, _ := h.localZone()
	return cmp.Or(loc, time.Local).String()
}
