package history

import (
	"cmp"
	"slices"
	"time"

	"github.com/yacron2/yacron2/internal/lists"
)

// The records and pauses of an entry of the machine's crontabs have only its name, and an edit can give that name to a
// different entry. The agent therefore stores when the name changed hands.

// maxVanished limits the removed entries that are remembered.
const maxVanished = 1000

// Lineage holds the earlier names of a job. A job can have earlier names if it has the renamedFrom setting, or if it
// is an entry of a crontab, where an edit can change its name.
type Lineage struct {
	FormerNames []string `json:"former_names,omitempty"`
	// FirstName identifies the entry's problems, so that an alert stays open when the entry is renamed. It may be "".
	FirstName string `json:"first_name,omitempty"`
	// SharedNames lists the names of the entry that a different entry has had too, with the period in which the name
	// belonged to this entry. The period excludes First, and a zero time is no limit.
	SharedNames map[string]Span `json:"shared_names,omitempty"`

	// These are set only for an entry of a crontab among the configuration files. They list the IDs and the names under which
	// its records may be stored.
	EntryIDs   []string `json:"entry_ids,omitempty"`
	EntryNames []string `json:"entry_names,omitempty"`
}

// AllNames returns the names under which the records of a job may be stored, given its present name.
func (l Lineage) AllNames(job string) []string {
	return lists.Distinct(slices.Concat([]string{job}, l.FormerNames, l.EntryNames))
}

// Has reports whether a record under one of the names of a job belongs to that job.
func (l Lineage) Has(job string, r Record) bool {
	switch {
	case len(l.EntryIDs) == 0:
		return l.Had(r.Job(), r.Time())
	case r.EntryID() == "":
		return r.Job() == job
	}
	return slices.Contains(l.EntryIDs, r.EntryID())
}

// Had reports whether one of the entry's names belonged to the entry at an instant.
func (l Lineage) Had(name string, at time.Time) bool {
	period := l.SharedNames[name]
	return (period.First.IsZero() || at.After(period.First)) && (period.Last.IsZero() || !at.After(period.Last))
}

// began returns the start of a run, or its end if it never started.
func (r *Run) began() time.Time {
	if r.StartedAt.IsZero() {
		return r.FinishedAt
	}
	return r.StartedAt
}

func (e *CrontabEntry) had(name string, at time.Time) bool {
	return Lineage{SharedNames: e.SharedNames}.Had(name, at)
}

// stillMissing returns the entries without a successor that may yet return, for example once a mistake in their file
// is corrected. They are kept for as long as their pauses can last.
func stillMissing(withoutSuccessor []*CrontabEntry, now time.Time) (vanished []CrontabEntry) {
	for _, e := range withoutSuccessor {
		if e.VanishedAt.IsZero() {
			e.VanishedAt = now
			e.previousID = e.ID
		}
		if now.Sub(e.VanishedAt) < pauseKept && len(vanished) < maxVanished {
			vanished = append(vanished, *e)
		}
	}
	return vanished
}

// divideSharedNames sets SharedNames for each name that an entry has just taken over from a different entry.
func divideSharedNames(entries, vanished []CrontabEntry, now time.Time) {
	holders := holdersByName(entries, vanished)
	for i := range entries {
		e := &entries[i]
		isNewName := e.previousID != e.ID || !e.had(e.ID, now)
		for _, other := range holders[e.ID] {
			period := other.SharedNames[e.ID]
			switch {
			case other == e:
				continue
			case !period.Last.IsZero():
			case isNewName:
				other.shareName(e.ID, Span{First: period.First, Last: now})
			default: // Version 0.9 did not store when a name changed hands.
				other.FormerIDs = slices.DeleteFunc(other.FormerIDs, func(name string) bool { return name == e.ID })
			}
			e.tookName = isNewName
		}
		if e.tookName {
			e.shareName(e.ID, Span{First: now})
			e.FirstID = cmp.Or(e.FirstID, e.Exact) // The open problems of the other entry are tracked under the name.
		} else if period := e.SharedNames[e.ID]; !period.Last.IsZero() { // The other entry has been forgotten.
			e.shareName(e.ID, Span{First: period.First})
		}
	}
}

func (e *CrontabEntry) shareName(name string, period Span) {
	if e.SharedNames == nil {
		e.SharedNames = make(map[string]Span)
	}
	e.SharedNames[name] = period
}

// holdersByName lists the entries under their present and former names.
func holdersByName(lists ...[]CrontabEntry) map[string][]*CrontabEntry {
	holders := make(map[string][]*CrontabEntry)
	for _, entries := range lists {
		for i := range entries {
			for _, name := range entries[i].ids() {
				holders[name] = append(holders[name], &entries[i])
			}
		}
	}
	return holders
}

// nameIndex finds the entries of the machine's crontabs. It is never changed.
type nameIndex struct {
	byName  map[string]*CrontabEntry
	holders map[string][]*CrontabEntry // also by former names
}

func indexNames(entries []CrontabEntry) nameIndex {
	index := nameIndex{byName: make(map[string]*CrontabEntry, len(entries)), holders: holdersByName(entries)}
	for i := range entries {
		index.byName[entries[i].ID] = &entries[i]
	}
	for _, e := range index.byName {
		other := index.byName[e.FirstID]
		if sharesKeys := other != nil && other != e && cmp.Or(other.FirstID, other.ID) == e.FirstID; sharesKeys {
			e.FirstID = ""
		}
	}
	return index
}

// holderAt returns the present entry that had a name at an instant, or nil.
func (x nameIndex) holderAt(name string, at time.Time) *CrontabEntry {
	for _, e := range x.holders[name] {
		if e.had(name, at) {
			return e
		}
	}
	return nil
}

// isForOtherEntry reports whether a pause on all nodes was set while a different entry of this machine had the name.
func (x nameIndex) isForOtherEntry(p *ClusterPause) bool {
	e := x.byName[p.Job]
	return e != nil && !p.Over && !e.had(p.Job, p.Since)
}

// LineageOf returns the zero value for a job that has always had its name.
func (h *DB) LineageOf(job string) Lineage {
	h.mu.RLock()
	defer h.mu.RUnlock()
	if e := h.currentEntries().byName[job]; e != nil {
		return Lineage{EntryIDs: e.ids(), EntryNames: e.Names}
	}
	e := h.Pauses.machine.byName[job]
	if e == nil {
		return lineageOfRenamed(h.Names(), job)
	}
	return Lineage{FormerNames: e.FormerIDs, FirstName: e.FirstID, SharedNames: e.SharedNames}
}

// PresentName returns the name that a crontab entry or a renamed job has now, given one of its runs on this node. It
// returns "" for other jobs, and if no configured entry continues that entry.
func (h *DB) PresentName(r *Run) string {
	h.mu.RLock()
	defer h.mu.RUnlock()
	return h.Pauses.presentName(r.Job, r.EntryID, r.began())
}

// presentName returns the present name of the entry that a record from the given time belongs to; mu is held.
func (s *Pauses) presentName(job, entryID string, at time.Time) string {
	e := s.machine.holderAt(job, at)
	if entryID != "" {
		e = s.currentEntries().byID[entryID]
	}
	if e != nil {
		return e.Name
	}
	if present := s.presentList(job, at); present != job {
		return present
	}
	return ""
}

// movePausesOfMachine replaces the machine's entries. Each renamed entry gets the pause of its predecessor, as a pause of
// this node. A pause of all nodes also stays under the old name, which other hosts may use. The pause of a removed entry
// stays too, until a different entry takes the name. The result lists these pauses; mu is held.
func (s *Pauses) movePausesOfMachine(next nameIndex, vanished []CrontabEntry, now time.Time) (lost []Pause) {
	pauseBefore := func(e *CrontabEntry) (Pause, bool) {
		p, _ := s.current(e.previousID)
		return p, p.Active(now) && !p.Pattern && e.had(e.previousID, now)
	}
	for i := range vanished {
		if p, isPaused := pauseBefore(&vanished[i]); isPaused {
			lost = append(lost, p)
		}
	}
	moved := make(map[string]Pause)
	var obsolete []string
	for name, e := range next.byName {
		if p, isPaused := pauseBefore(e); isPaused && e.previousID != name {
			moved[name] = p
			obsolete = append(obsolete, p.Job)
		}
		if e.tookName {
			obsolete = append(obsolete, name)
		}
	}

	s.machine = next
	for _, name := range obsolete {
		s.end(name, now)
	}
	for name, p := range moved {
		p.Job, p.Everywhere = name, false
		s.own[name] = p
		s.writer.put(key{bucketPauses, name}, p)
		s.touch(AllNodes, name)
	}
	slices.SortFunc(lost, func(a, b Pause) int { return a.Since.Compare(b.Since) })
	return lost
}
