package history

import (
	"bytes"
	"cmp"
	"encoding/json"
	"maps"
	"slices"
	"time"

	"github.com/yacron2/yacron2/internal/timing"
)

// This file recognises the entries of a crontab after an edit. The entries are stored, because the file can also change
// while the agent is stopped.

const (
	// These name the stored entries in Values. Older versions keep a value without reading it.
	entriesValue        = "entries"
	machineEntriesValue = "machine entries"
	// formerIDsKept is how many CrontabEntry.FormerIDs are kept even if no record needs them.
	formerIDsKept = 4
)

// CrontabEntry identifies a line of a crontab by checksums. Its JSON form is stored.
type CrontabEntry struct {
	Name string `json:"-"` // of its job
	// In a crontab among the configuration files, ID equals Command if no other entry has that command, and Exact
	// otherwise. In a crontab of the machine, ID equals Name.
	ID       string `json:"id"`
	Command  string `json:"command"`            // covers the file, the account and the command
	Exact    string `json:"exact"`              // also covers the schedule, and the order among equal lines
	Kind     string `json:"kind,omitempty"`     // covers the file, the account, the schedule and the program
	Position string `json:"position,omitempty"` // also covers the line number; "" in a crontab of the machine

	// SetEntries sets these.
	FormerIDs []string `json:"former,omitempty"` // the IDs of its predecessors, oldest first
	FirstID   string   `json:"first,omitempty"`  // the ID of its first predecessor
	Moved     bool     `json:"moved,omitempty"`  // the entry, or a line before it at this Position, came from elsewhere

	// Replaced is read only from version 0.8, which stored the ID of an edited line here.
	Replaced string `json:"replaced,omitempty"`

	previousID string // the ID before the last call of SetEntries
}

// SetEntries sets the crontab entries from the configuration files and from the machine's crontabs. Each
// list is in the order of the files, and is kept. Pauses move to the new names of their entries.
func (h *DB) SetEntries(configured, ofMachine []CrontabEntry) {
	h.follow(entriesValue, configured, func(_ string, r *Run) string { return r.EntryID })
	h.follow(machineEntriesValue, ofMachine, func(origin string, r *Run) string {
		if origin != "" {
			return ""
		}
		return r.Job
	})
	h.Pauses.setEntries(indexEntries(configured), indexEntries(ofMachine))
}

// follow matches entries with the stored list, and replaces that list. idOf returns the entry ID of a run.
func (h *DB) follow(value string, entries []CrontabEntry, idOf func(origin string, r *Run) string) {
	stored := h.Values.Get(value)
	if len(stored) == 0 && len(entries) == 0 {
		return
	}
	var before []CrontabEntry
	_ = json.Unmarshal(stored, &before) // Without a stored list, all entries count as new.
	matchEntries(before, entries)
	if slices.ContainsFunc(entries, func(e CrontabEntry) bool { return len(e.FormerIDs) > formerIDsKept }) {
		activity := h.activityByID(idOf)
		for i := range entries {
			entries[i].trimFormerIDs(activity)
		}
	}
	if data, _ := json.Marshal(entries); !bytes.Equal(data, stored) {
		h.Values.Set(value, data)
	}
}

// matchEntries finds the predecessor of each entry. Each key pairs the remaining entries, in the order of the files.
func matchEntries(before, after []CrontabEntry) {
	isKnown := make(map[string]bool) // by command
	byPosition := make(map[string]CrontabEntry, len(before))
	for _, old := range before {
		byPosition[old.Position] = old
		isKnown[old.Command] = true
	}
	keys := []func(*CrontabEntry) string{
		func(e *CrontabEntry) string { return e.Exact },
		func(e *CrontabEntry) string { return e.Command },
		func(e *CrontabEntry) string { return e.ID },
		func(e *CrontabEntry) string { return e.Kind },
		func(e *CrontabEntry) string { return e.Position }, // Version 0.8 stored no Kind.
	}
	isTaken := make([]bool, len(before))
	for _, keyOf := range keys {
		candidates := make(map[string][]int)
		for i := range before {
			if key := keyOf(&before[i]); key != "" && !isTaken[i] {
				candidates[key] = append(candidates[key], i)
			}
		}
		for i := range after {
			key := keyOf(&after[i])
			if list := candidates[key]; len(list) > 0 && after[i].previousID == "" {
				after[i].follow(before[list[0]])
				isTaken[list[0]], candidates[key] = true, list[1:]
			}
		}
	}

	for i := range after {
		e := &after[i]
		if e.Position == "" {
			continue
		}
		if e.previousID == "" {
			e.Moved = byPosition[e.Position].Moved
		}
		if !isKnown[e.Command] { // An older version or another node may have recorded the entry under either ID.
			e.addFormerIDs(e.Command, e.Exact)
		}
		isKnown[e.Command] = true
	}
}

func (e *CrontabEntry) follow(old CrontabEntry) {
	e.previousID = old.ID
	e.FirstID = cmp.Or(old.FirstID, old.ID)
	e.Moved = old.Moved || old.Position != e.Position
	e.addFormerIDs(slices.Concat([]string{old.Replaced}, old.FormerIDs, []string{old.ID})...)
}

func (e *CrontabEntry) addFormerIDs(ids ...string) {
	for _, id := range ids {
		if id != "" && id != e.ID && !slices.Contains(e.FormerIDs, id) {
			e.FormerIDs = append(e.FormerIDs, id)
		}
	}
}

// entryActivity describes the runs that were recorded under one entry ID.
type entryActivity struct {
	lastEnd   time.Time
	isRunning bool
}

func (h *DB) activityByID(idOf func(origin string, r *Run) string) map[string]entryActivity {
	h.mu.RLock()
	defer h.mu.RUnlock()
	byID := make(map[string]entryActivity)
	for _, r := range h.records.both() {
		for _, k := range slices.AppendSeq(slices.Collect(r.runs.all), maps.Values(r.started.byID)) {
			id := idOf(k.origin, &k.value)
			byID[id] = entryActivity{timing.Later(byID[id].lastEnd, k.value.FinishedAt), byID[id].isRunning || k.value.Outcome == ""}
		}
	}
	return byID
}

// trimFormerIDs keeps the newest IDs. It also keeps the IDs of the last run and of runs in progress, because a monthly job
// can see many deployments between two runs.
func (e *CrontabEntry) trimFormerIDs(activity map[string]entryActivity) {
	lastEnd := activity[e.ID].lastEnd
	for _, id := range e.FormerIDs {
		lastEnd = timing.Later(lastEnd, activity[id].lastEnd)
	}
	newest := slices.Clone(tail(e.FormerIDs, formerIDsKept))
	e.FormerIDs = slices.DeleteFunc(e.FormerIDs, func(id string) bool {
		hasLastRun := !lastEnd.IsZero() && activity[id].lastEnd.Equal(lastEnd)
		return !hasLastRun && !activity[id].isRunning && !slices.Contains(newest, id)
	})
}

// entryIndex finds the configured entries. It is never changed.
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
	for i := range entries {
		if e := &entries[i]; index.byID[e.FirstID] != nil && index.byID[e.FirstID] != e {
			e.FirstID = ""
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

// Lineage holds the earlier names of an entry of the machine's crontabs.
type Lineage struct {
	FormerNames []string `json:"former_names,omitempty"`
	// FirstName identifies the entry's problems, so that an alert stays open when the entry is renamed. It may be "".
	FirstName string `json:"first_name,omitempty"`
}

// LineageOf returns the zero value for a job that was never renamed.
func (h *DB) LineageOf(job string) Lineage {
	h.mu.RLock()
	defer h.mu.RUnlock()
	e := h.Pauses.machine.byName[job]
	if e == nil || len(e.FormerIDs) == 0 {
		return Lineage{}
	}
	return Lineage{FormerNames: e.FormerIDs, FirstName: e.FirstID}
}

// PresentName returns the name that a crontab entry has now, given its name and entry ID in a record of this node. It
// returns "" if no configured entry continues that entry.
func (h *DB) PresentName(job, entryID string) string {
	h.mu.RLock()
	defer h.mu.RUnlock()
	return h.Pauses.presentName(job, entryID)
}

// presentName implements DB.PresentName; mu is held.
func (s *Pauses) presentName(job, entryID string) string {
	e := s.machine.byID[job]
	if entryID != "" {
		e = s.entries.byID[entryID]
	}
	if e == nil {
		return ""
	}
	return e.Name
}
