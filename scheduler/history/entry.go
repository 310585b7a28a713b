package history

import (
	"cmp"
	"maps"
	"slices"
)

// The entries of a crontab among the configuration files are named after their line numbers, so an edit can give a name
// to a different command. Runs, misses and pauses therefore also record an entry ID, which identifies the command.
//
// Each node stores a pause under the name that the entry has in the node's own configuration. The pause thus applies to
// the right command even while the nodes have different versions of the crontab.

// IsOtherEntry reports whether a record was made for a different command than the job with the same name has now. The
// arguments are entry IDs. Records of versions before 0.7 have none.
func IsOtherEntry(ofRecord, ofJob string) bool { return ofRecord != "" && ofRecord != ofJob }

// entryNames maps the names of the configured entries to their IDs, and back.
type entryNames struct {
	idOf, nameOf map[string]string
}

// resolve returns a pause with the ID and the present name of its entry. If the entry is not configured, the ID takes
// the place of the name, so that the pause applies to no job until the entry returns.
func (e entryNames) resolve(p Pause) Pause {
	switch {
	case p.Pattern:
	case p.EntryID == "":
		p.EntryID = e.idOf[p.Job]
	default:
		p.Job = cmp.Or(e.nameOf[p.EntryID], p.EntryID)
	}
	return p
}

// resolveReceived is resolve for a decision from another node; mu is held. Versions before 0.7 drop the entry ID when
// they pass a decision on, so the ID is taken from this node's copy of the decision.
func (s *Pauses) resolveReceived(p ClusterPause) Pause {
	if p.EntryID == "" && s.entries.idOf[p.Job] != "" {
		for _, known := range s.cluster {
			if known.compare(p) == 0 {
				p.EntryID = known.EntryID
			}
		}
	}
	return s.entries.resolve(p.Pause)
}

// SetEntries sets the IDs of the configured entries by job name, and moves each pause to the new name of its entry.
func (s *Pauses) SetEntries(ids map[string]string) {
	entries := entryNames{idOf: ids, nameOf: make(map[string]string, len(ids))}
	for name, id := range ids {
		entries.nameOf[id] = name
	}
	_ = s.change(func() { // fails only after Close
		s.entries = entries
		s.moveOwnPauses()
		s.moveClusterPauses()
	})
}

// moveOwnPauses removes all affected pauses before it stores any, because two entries may swap their names; mu is held.
func (s *Pauses) moveOwnPauses() {
	moved := map[string]Pause{}
	for name, old := range s.own {
		if p := s.entries.resolve(old); p != old {
			moved[p.Job] = p
			delete(s.own, name)
			s.writer.delete(key{bucketPauses, name})
		}
	}
	maps.Copy(s.own, moved)
	for name, p := range moved {
		s.writer.put(key{bucketPauses, name}, p)
		s.touch(AllJobs)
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

// EntryRecords holds the recent records of one entry under all names that it has had, oldest first. They must not be changed.
type EntryRecords struct {
	Runs   []*Run
	Missed []Missed
}

// RecordsByEntry returns the records of all entries, by entry ID.
func (h *DB) RecordsByEntry() map[string]EntryRecords {
	byEntry := make(map[string]EntryRecords)
	for _, r := range h.Records() {
		switch {
		case r.Run != nil && r.Run.EntryID != "":
			records := byEntry[r.Run.EntryID]
			records.Runs = append(records.Runs, r.Run)
			byEntry[r.Run.EntryID] = records
		case r.Missed != nil && r.Missed.EntryID != "":
			records := byEntry[r.Missed.EntryID]
			records.Missed = append(records.Missed, *r.Missed)
			byEntry[r.Missed.EntryID] = records
		}
	}
	for _, records := range byEntry {
		slices.SortFunc(records.Runs, compareRuns)
		slices.SortFunc(records.Missed, func(a, b Missed) int { return compareMissed(&a, &b) })
	}
	return byEntry
}
