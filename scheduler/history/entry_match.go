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
	// These name the stored entries in LocalKV.
	entriesValue         = "entries"
	machineEntriesValue  = "machine entries"
	vanishedEntriesValue = "vanished machine entries"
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
	Shape    string `json:"shape,omitempty"`    // covers the file, the account, the schedule and the command without the numbers in its paths
	Kind     string `json:"kind,omitempty"`     // covers the file, the account, the schedule and the program
	Position string `json:"position,omitempty"` // also covers the line number; "" in a crontab of the machine

	// SetEntries sets these.
	FormerIDs []string `json:"former,omitempty"` // the IDs of its predecessors, oldest first
	FirstID   string   `json:"first,omitempty"`  // the ID of its first predecessor
	Moved     bool     `json:"moved,omitempty"`  // the entry does not continue the line that had this Position before
	// Names lists the names that an entry among the configuration files has had, ending with its present name.
	Names []string `json:"names,omitempty"`

	// These are set only for an entry of the machine's crontabs.
	SharedNames map[string]Span `json:"shared_names,omitempty"` // see Lineage
	VanishedAt  time.Time       `json:"vanished,omitzero"`      // when the entry was removed without a successor

	previousID string // the ID before the last call of SetEntries
	isGuess    bool   // the predecessor has a different command
	tookName   bool   // the last call of SetEntries gave the entry a name that a different entry has had
}

// SetEntries sets the crontab entries from the configuration files and from the machine's crontabs. Each
// list is in the order of the files, and is kept. Pauses move to the new names of their entries.
func (h *DB) SetEntries(configured, ofMachine []CrontabEntry) {
	matchEntries(h.storedEntries(entriesValue), configured)
	h.trimLineages(configured, func(_ string, r *Run) string { return r.EntryID })
	h.addNames(configured)

	now := h.now().UTC()
	before := slices.Concat(h.storedEntries(machineEntriesValue), h.storedEntries(vanishedEntriesValue))
	vanished := stillMissing(matchEntries(before, ofMachine), now)
	divideSharedNames(ofMachine, vanished, now)
	h.trimLineages(ofMachine, func(replicaID string, r *Run) string {
		if replicaID != "" {
			return ""
		}
		return r.Job
	})

	changedConfigured := h.storeEntries(entriesValue, configured)
	changedMachine := h.storeEntries(machineEntriesValue, ofMachine)
	h.storeEntries(vanishedEntriesValue, vanished)

	lostPauses := h.Pauses.setEntries(indexEntries(configured), indexNames(ofMachine), vanished, now)
	if changedConfigured || changedMachine {
		h.describeEdit(lostPauses, slices.Concat(configured, ofMachine))
	}
}

func (h *DB) storedEntries(value string) (entries []CrontabEntry) {
	_ = json.Unmarshal(h.LocalKV.Get(value), &entries) // Without a stored list, all entries count as new.
	return entries
}

// storeEntries replaces a stored list, and reports whether the list has changed.
func (h *DB) storeEntries(value string, entries []CrontabEntry) (changed bool) {
	var data []byte
	if len(entries) > 0 {
		data, _ = json.Marshal(entries) // never fails
	}
	if bytes.Equal(data, h.LocalKV.Get(value)) {
		return false
	}
	h.LocalKV.Set(value, data)
	return true
}

// matchRule says which entries are the same entry before and after an edit.
type matchRule struct {
	keyOf func(*CrontabEntry) string // "" matches nothing
	// inOrder pairs the entries with equal keys in the order of the files. Otherwise the rule needs exactly one
	// candidate on each side.
	inOrder bool
	// sameEditOnly excludes the entries that vanished in an earlier edit.
	sameEditOnly bool
}

// matchRules are tried in order, each on the entries that the rules before it have left.
var matchRules = []matchRule{
	{keyOf: func(e *CrontabEntry) string { return e.Exact }, inOrder: true},
	{keyOf: func(e *CrontabEntry) string { return e.Command }, inOrder: true},
	{keyOf: func(e *CrontabEntry) string { return e.Shape }},
	{keyOf: func(e *CrontabEntry) string { return e.Kind }, sameEditOnly: true},
}

// positionRule replaces the rule for Kind if the stored list is from version 0.8, which stored no Kind.
var positionRule = matchRule{keyOf: func(e *CrontabEntry) string { return e.Position }, sameEditOnly: true}

// pair links the entries that the rule matches, and returns the entries on both sides that remain.
func (rule matchRule) pair(before, after []*CrontabEntry) (oldLeft, newLeft []*CrontabEntry) {
	candidates, rivals := make(map[string][]*CrontabEntry), make(map[string]int)
	for _, old := range before {
		if key := rule.keyOf(old); key != "" && (old.VanishedAt.IsZero() || !rule.sameEditOnly) {
			candidates[key] = append(candidates[key], old)
		}
	}
	for _, e := range after {
		rivals[rule.keyOf(e)]++
	}

	isTaken := make(map[*CrontabEntry]bool)
	for _, e := range after {
		key := rule.keyOf(e)
		list := candidates[key]
		isAmbiguous := len(list) > 1 || rivals[key] > 1
		if len(list) == 0 || isAmbiguous && !rule.inOrder {
			newLeft = append(newLeft, e)
			continue
		}
		e.follow(list[0])
		e.isGuess = e.Command != list[0].Command
		isTaken[list[0]] = true
		candidates[key] = list[1:]
	}
	return slices.DeleteFunc(before, func(old *CrontabEntry) bool { return isTaken[old] }), newLeft
}

// matchEntries finds the predecessor of each entry, and returns the old entries that have no successor.
func matchEntries(before, after []CrontabEntry) (withoutSuccessor []*CrontabEntry) {
	oldLeft, newLeft := pointersTo(before), pointersTo(after)
	for _, rule := range matchRules {
		oldLeft, newLeft = rule.pair(oldLeft, newLeft)
	}
	if len(before) > 0 && before[0].Kind == "" {
		oldLeft, newLeft = positionRule.pair(oldLeft, newLeft)
	}

	isKnown := make(map[string]bool) // by command
	wasOccupied := make(map[string]bool, len(before))
	for _, old := range before {
		isKnown[old.Command] = true
		wasOccupied[old.Position] = old.Position != ""
	}
	for _, e := range newLeft {
		e.Moved = wasOccupied[e.Position]
	}
	for i := range after {
		e := &after[i]
		if e.Position != "" && !isKnown[e.Command] { // An older version or another node may have recorded the entry under either ID.
			e.addFormerIDs(e.Command, e.Exact)
		}
		isKnown[e.Command] = true
	}
	return oldLeft
}

func pointersTo(entries []CrontabEntry) []*CrontabEntry {
	pointers := make([]*CrontabEntry, len(entries))
	for i := range entries {
		pointers[i] = &entries[i]
	}
	return pointers
}

func (e *CrontabEntry) follow(old *CrontabEntry) {
	e.previousID = old.ID
	e.FirstID = cmp.Or(old.FirstID, old.ID)
	e.Moved = old.Moved || old.Position != e.Position
	e.SharedNames, e.Names = old.SharedNames, old.Names
	e.addFormerIDs(slices.Concat(old.FormerIDs, []string{old.ID})...)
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

func (h *DB) activityByID(idOf func(replicaID string, r *Run) string) map[string]entryActivity {
	h.mu.RLock()
	defer h.mu.RUnlock()
	byID := make(map[string]entryActivity)
	for k := range h.recentAndRunning {
		id := idOf(k.replicaID, &k.value)
		byID[id] = entryActivity{timing.Later(byID[id].lastEnd, k.value.FinishedAt), byID[id].isRunning || k.value.Outcome == ""}
	}
	return byID
}

// trimLineages drops the former IDs that no record needs. idOf returns the entry ID of a run.
func (h *DB) trimLineages(entries []CrontabEntry, idOf func(replicaID string, r *Run) string) {
	if !slices.ContainsFunc(entries, func(e CrontabEntry) bool { return len(e.FormerIDs) > formerIDsKept }) {
		return
	}
	activity := h.activityByID(idOf)
	for i := range entries {
		entries[i].trimFormerIDs(activity)
	}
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
	maps.DeleteFunc(e.SharedNames, func(name string, _ Span) bool { return !slices.Contains(e.ids(), name) })
}

// ids returns the entry's present ID, followed by its former IDs.
func (e *CrontabEntry) ids() []string { return append([]string{e.ID}, e.FormerIDs...) }
