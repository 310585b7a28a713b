package history

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"github.com/yacron2/yacron2/internal/lists"
)

// The entries of a crontab among the configuration files are named after their line numbers, so an edit can give a name
// to a different command. Records and pauses therefore also record an entry ID, which identifies the command.
//
// Each node stores a pause under the name that the entry has in the node's own configuration. The pause thus applies to
// the right command even while the nodes have different versions of the crontab.

// maxEntryNames is how many names of an entry are remembered.
const maxEntryNames = 16

// EntryID returns the ID of the crontab entry that a record belongs to. It is "" for other jobs, and in some older records.
func (r Record) EntryID() string {
	switch {
	case r.Run != nil:
		return r.Run.EntryID
	case r.Missed != nil:
		return r.Missed.EntryID
	}
	return r.Annotation.EntryID
}

// addNames completes CrontabEntry.Names with the present names, and with the names in the recent records, which other nodes
// may have written.
func (h *DB) addNames(entries []CrontabEntry) {
	if len(entries) == 0 {
		return
	}
	recorded := make(map[string][]string)
	for _, r := range h.Records() {
		if id := r.EntryID(); id != "" && !slices.Contains(recorded[id], r.Job()) {
			recorded[id] = append(recorded[id], r.Job())
		}
	}
	for i := range entries {
		e := &entries[i]
		names := slices.Clone(e.Names)
		for _, id := range e.ids() {
			names = append(names, slices.Sorted(slices.Values(recorded[id]))...)
		}
		former := slices.DeleteFunc(lists.Distinct(names), func(name string) bool { return name == e.Name })
		e.Names = tail(append(former, e.Name), maxEntryNames)
	}
}

// jobOf returns the present name of the entry that a record belongs to. If that entry was removed and a different entry has
// its name, the result is the entry's ID, which is the name of no job.
func (x entryIndex) jobOf(r Record) string {
	if e := x.byID[r.EntryID()]; e != nil {
		return e.Name
	}
	if x.byName[r.Job()] != nil {
		return r.EntryID()
	}
	return r.Job()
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

// setEntries returns CrontabEdit.LostPauses.
func (s *Pauses) setEntries(entries entryIndex, machine nameIndex, vanished []CrontabEntry, now time.Time) (lost []Pause) {
	_ = s.change(func() { // fails only after Close
		s.configuredEntries.Store(&entries)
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
		if p := s.underPresentName(s.currentEntries().resolve(old)); p != old {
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
		if resolved := s.currentEntries().resolve(p.Pause); resolved != p.Pause {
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
