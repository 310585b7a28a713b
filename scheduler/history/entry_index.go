package history

import (
	"iter"
	"slices"
)

// entryIndex finds the entries of the crontabs among the configuration files. It is never changed.
type entryIndex struct {
	byName     map[string]*CrontabEntry
	byID       map[string]*CrontabEntry // also by the former IDs that no other entry has now
	byPosition map[string]*CrontabEntry
	// byFormerName lists the present names of the entries under each of their CrontabEntry.Names.
	byFormerName map[string][]string
}

func indexEntries(entries []CrontabEntry) entryIndex {
	index := entryIndex{
		byName: map[string]*CrontabEntry{}, byID: map[string]*CrontabEntry{},
		byPosition: map[string]*CrontabEntry{}, byFormerName: map[string][]string{},
	}
	for i := range entries {
		e := &entries[i]
		index.byName[e.Name] = e
		index.byID[e.ID] = e
		index.byPosition[e.Position] = e
		for _, name := range e.Names {
			index.byFormerName[name] = append(index.byFormerName[name], e.Name)
		}
	}
	for i := range entries {
		e := &entries[i]
		e.FormerIDs = slices.DeleteFunc(e.FormerIDs, func(id string) bool { return index.byID[id] != nil })
		for _, id := range e.FormerIDs {
			index.byID[id] = e
		}
	}
	return index
}

// HasEntries reports whether any entry is configured.
func (h *DB) HasEntries() bool { return len(h.currentEntries().byName) > 0 }

// EntriesNamed returns the present names of the entries that have or have had a name.
func (h *DB) EntriesNamed(name string) []string { return h.currentEntries().byFormerName[name] }

// EntryNames yields the present and former names of the entries that selects accepts by their present names.
func (h *DB) EntryNames(selects func(job string) bool) iter.Seq[string] {
	return func(yield func(string) bool) {
		for name, entries := range h.currentEntries().byFormerName {
			if slices.ContainsFunc(entries, selects) && !yield(name) {
				return
			}
		}
	}
}
