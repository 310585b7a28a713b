package history

import (
	"cmp"
	"maps"
	"slices"
	"time"
)

// The entries of a crontab among the configuration files are named after their line numbers, so an edit can give a name
// to a different command. Runs, misses and pauses therefore also record an entry ID, which identifies the command.
//
// Each node stores a pause under the name that the entry has in the node's own configuration. The pause thus applies to
// the right command even while the nodes have different versions of the crontab.

// IsOtherEntry reports whether a record was made for a different command than the job with the same name has now. The
// arguments are entry IDs. Records of versions before 0.7 have none.
func IsOtherEntry(ofRecord string, ofJob ...string) bool {
	return ofRecord != "" && !slices.Contains(ofJob, ofRecord)
}

// resolve returns a pause with the present ID and name of its entry, or of the line that has replaced the entry. If
// neither is configured, the ID takes the place of the name, so that the pause applies to no job until the entry returns.
func (x entryIndex) resolve(p Pause) Pause {
	// The position serves the nodes that have not seen the edit. A line that has merely moved there inherits nothing.
	if occupant := x.byPosition[p.Position]; occupant != nil && occupant.Moved {
		p.Position = ""
	}
	entry := x.byName[p.Job]
	if p.EntryID != "" {
		entry = cmp.Or(x.byID[p.EntryID], x.byPosition[p.Position])
	}
	switch {
	case p.Pattern:
	case entry != nil:
		p.Job, p.EntryID, p.Position = entry.Name, entry.ID, entry.Position
	case p.EntryID != "":
		p.Job = p.EntryID
	}
	return p
}

func (s *Pauses) configuredEntries() entryIndex {
	s.mu.RLock()
	defer s.mu.RUnlock()
	return s.entries
}

// setEntries returns CrontabEdit.LostPauses.
func (s *Pauses) setEntries(entries entryIndex, machine nameIndex, vanished []CrontabEntry, now time.Time) (lost []Pause) {
	_ = s.change(func() { // fails only after Close
		s.entries = entries
		lost = s.movePausesOfMachine(machine, vanished, now)
		s.moveOwnPauses()
		s.moveClusterPauses()
	})
	return lost
}

// moveOwnPauses removes all affected pauses before it stores any, because two entries may swap their names; mu is held.
func (s *Pauses) moveOwnPauses() {
	moved := map[string]Pause{}
	for name, old := range s.own {
		if p := s.underPresentName(s.entries.resolve(old)); p != old {
			if other, taken := moved[p.Job]; !taken || p.endsAfter(other) {
				moved[p.Job] = p
			}
			delete(s.own, name)
			s.writer.delete(key{bucketPauses, name})
		}
	}
	maps.Copy(s.own, moved)
	for name, p := range moved {
		s.writer.put(key{bucketPauses, name}, p)
		s.touch(AllNodes, AllJobs)
	}
}

// moveClusterPauses is moveOwnPauses for the pauses on all nodes; mu is held.
func (s *Pauses) moveClusterPauses() {
	var moved []ClusterPause
	for name, p := range s.cluster {
		if resolved := s.entries.resolve(p.Pause); resolved != p.Pause {
			p.Pause = resolved
			moved = append(moved, p)
			delete(s.cluster, name)
			s.writer.delete(clusterKey(kindPause, name))
		}
	}
	for _, p := range moved {
		if known, ok := s.cluster[p.key()]; !ok || p.compare(known) > 0 {
			s.apply(p)
		}
	}
}

// EntryRecords holds the recent records of one crontab entry, oldest first, including the records under its earlier
// names. The records must not be changed.
type EntryRecords struct {
	Runs   []*Run
	Missed []Missed
}

// RecordsByEntry returns the records of all entries, by their present IDs.
func (h *DB) RecordsByEntry() map[string]EntryRecords {
	byEntry := make(map[string]EntryRecords)
	entries := h.Pauses.configuredEntries()
	for _, r := range h.Records() {
		switch {
		case r.Run != nil && r.Run.EntryID != "":
			id := entries.currentID(r.Run.EntryID)
			records := byEntry[id]
			records.Runs = append(records.Runs, r.Run)
			byEntry[id] = records
		case r.Missed != nil && r.Missed.EntryID != "":
			id := entries.currentID(r.Missed.EntryID)
			records := byEntry[id]
			records.Missed = append(records.Missed, *r.Missed)
			byEntry[id] = records
		}
	}
	for _, records := range byEntry {
		slices.SortFunc(records.Runs, compareRuns)
		slices.SortFunc(records.Missed, func(a, b Missed) int { return compareMissed(&a, &b) })
	}
	return byEntry
}
