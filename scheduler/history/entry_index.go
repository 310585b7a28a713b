package history

import "slices"

// entryIndex finds the entries of the crontabs among the configuration files. It is never changed.
type entryIndex struct {
	byName     map[string]*CrontabEntry
	byID       map[string]*CrontabEntry // also by the former IDs that no other entry has now
	byPosition map[string]*CrontabEntry
}

func indexEntries(entries []CrontabEntry) entryIndex {
	index := entryIndex{
		byName: map[string]*CrontabEntry{}, byID: map[string]*CrontabEntry{},
		byPosition: map[string]*CrontabEntry{},
	}
	for i := range entries {
		e := &entries[i]
		index.byName[e.Name] = e
		index.byID[e.ID] = e
		index.byPosition[e.Position] = e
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

// currentID returns the ID that the entry with a recorded ID has now.
func (x entryIndex) currentID(id string) string {
	if e := x.byID[id]; e != nil {
		return e.ID
	}
	return id
}

// EntryIDs returns the ID of an entry together with its former IDs. It returns nil for "".
func (h *DB) EntryIDs(id string) []string {
	if id == "" {
		return nil
	}
	ids := []string{id}
	if e := h.Pauses.configuredEntries().byID[id]; e != nil {
		ids = append(ids, e.FormerIDs...)
	}
	return ids
}
