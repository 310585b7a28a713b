package history

import (
	"bytes"
	"encoding/json"
	"slices"
)

// This file recognises the entries of a crontab after an edit. The entries are stored, because the file can also change
// while the agent is stopped.

const (
	// entriesValue names the stored entries in Values. Older versions keep the value without reading it.
	entriesValue = "entries"
	// formerIDsKept bounds CrontabEntry.FormerIDs.
	formerIDsKept = 4
)

// CrontabEntry identifies a line of a crontab among the configuration files by checksums. Its JSON form is stored.
type CrontabEntry struct {
	Name string `json:"-"` // of its job
	// ID equals Command if no other entry has that command, and Exact otherwise.
	ID       string `json:"id"`
	Command  string `json:"command"`  // covers the file, the account and the command
	Exact    string `json:"exact"`    // also covers the schedule, and the order among equal lines
	Position string `json:"position"` // covers the file, the line number, the account, the schedule and the program

	// SetEntries sets these.
	FormerIDs []string `json:"former,omitempty"`
	Moved     bool     `json:"moved,omitempty"`    // the entry, or a line before it at this Position, came from elsewhere
	Replaced  string   `json:"replaced,omitempty"` // the ID of the line that vanished from its Position when it appeared
}

// SetEntries sets the configured entries, and moves each pause to the new name of its entry. It keeps the slice.
func (h *DB) SetEntries(entries []CrontabEntry) {
	if stored := h.Values.Get(entriesValue); len(stored) > 0 || len(entries) > 0 {
		var before []CrontabEntry
		_ = json.Unmarshal(stored, &before) // Without a stored list, all entries count as new.
		matchEntries(before, entries)
		if value, _ := json.Marshal(entries); !bytes.Equal(value, stored) {
			h.Values.Set(entriesValue, value)
		}
	}
	h.Pauses.setEntries(indexEntries(entries))
}

// matchEntries finds the earlier version of each entry: first among the unchanged lines, and then among the remaining
// lines with the same command.
func matchEntries(before, after []CrontabEntry) {
	unmatched := make(map[string]*CrontabEntry, len(after))
	for i := range after {
		unmatched[after[i].Exact] = &after[i]
	}
	remaining := make(map[string][]CrontabEntry)
	isKnown := make(map[string]bool) // by command
	byPosition := make(map[string]CrontabEntry, len(before))
	for _, old := range before {
		byPosition[old.Position] = old
		isKnown[old.Command] = true
		if e := unmatched[old.Exact]; e != nil {
			e.follow(old)
			delete(unmatched, old.Exact)
		} else {
			remaining[old.Command] = append(remaining[old.Command], old)
		}
	}
	for i := range after {
		e := &after[i]
		switch candidates := remaining[e.Command]; {
		case unmatched[e.Exact] == nil:
		case len(candidates) > 0:
			e.follow(candidates[0])
			remaining[e.Command] = candidates[1:]
		default:
			e.Moved, e.Replaced = byPosition[e.Position].Moved, byPosition[e.Position].ID
			if !isKnown[e.Command] { // An older version or another node may have recorded the entry under either ID.
				e.addFormerIDs(e.Command, e.Exact)
			}
			isKnown[e.Command] = true
		}
	}

	// A line that has only made room for a new line was not replaced.
	index := indexEntries(after)
	for i := range after {
		if index.byID[after[i].Replaced] != nil {
			after[i].Replaced = ""
		}
	}
}

func (e *CrontabEntry) follow(old CrontabEntry) {
	e.Moved = old.Moved || old.Position != e.Position
	e.Replaced = old.Replaced
	e.addFormerIDs(append(old.FormerIDs, old.ID)...)
}

func (e *CrontabEntry) addFormerIDs(ids ...string) {
	for _, id := range ids {
		if id != e.ID && !slices.Contains(e.FormerIDs, id) {
			e.FormerIDs = tail(append(e.FormerIDs, id), formerIDsKept)
		}
	}
}

// entryIndex finds the configured entries. It is never changed.
type entryIndex struct {
	byName     map[string]*CrontabEntry
	byID       map[string]*CrontabEntry // also by the former IDs that no other entry has now
	byPosition map[string]*CrontabEntry
	byReplaced map[string]*CrontabEntry
}

func indexEntries(entries []CrontabEntry) entryIndex {
	index := entryIndex{
		byName: map[string]*CrontabEntry{}, byID: map[string]*CrontabEntry{},
		byPosition: map[string]*CrontabEntry{}, byReplaced: map[string]*CrontabEntry{},
	}
	for i := range entries {
		e := &entries[i]
		index.byName[e.Name] = e
		index.byID[e.ID] = e
		index.byPosition[e.Position] = e
		index.byReplaced[e.Replaced] = e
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
