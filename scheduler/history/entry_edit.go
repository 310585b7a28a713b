package history

import "slices"

// CrontabEdit describes the effects of an edit that the user may not expect.
type CrontabEdit struct {
	// LostPauses lists the pauses of the machine's entries that have no successor.
	LostPauses []Pause
	// Guesses lists the entries that have inherited something from a predecessor with a different command.
	Guesses []Inheritance
}

// Inheritance says what a crontab entry has taken over from its predecessor.
type Inheritance struct {
	Job                 string
	Pause, Failure, Run bool
}

// LastEdit describes the most recent call of SetEntries that has changed an entry. The result must not be changed.
func (h *DB) LastEdit() CrontabEdit {
	h.mu.RLock()
	defer h.mu.RUnlock()
	return h.Pauses.lastEdit
}

// describeEdit sets the result of LastEdit.
func (h *DB) describeEdit(lostPauses []Pause, entries []CrontabEntry) {
	guessed := slices.DeleteFunc(entries, func(e CrontabEntry) bool { return !e.isGuess })
	h.mu.Lock()
	defer h.mu.Unlock()
	h.Pauses.lastEdit = CrontabEdit{LostPauses: lostPauses}
	if len(guessed) == 0 {
		return
	}

	lastRun, isRunning := h.runsByEntry()
	for _, e := range guessed {
		pause, _ := h.Pauses.current(e.Name)
		last := lastRun[e.Name]
		inherited := Inheritance{
			Job: e.Name, Pause: pause.Active(h.now()) && !pause.Pattern, Run: isRunning[e.Name],
			Failure: last != nil && (last.Outcome == Failure || last.Outcome == Lost),
		}
		if inherited != (Inheritance{Job: e.Name}) {
			h.Pauses.lastEdit.Guesses = append(h.Pauses.lastEdit.Guesses, inherited)
		}
	}
}

// runsByEntry returns the last ended run of each crontab entry, and whether the entry is running, by present name; mu
// is held.
func (h *DB) runsByEntry() (last map[string]*Run, isRunning map[string]bool) {
	last, isRunning = make(map[string]*Run), make(map[string]bool)
	for k := range h.recentAndRunning {
		r := &k.value
		if k.origin != "" && r.EntryID == "" { // The same name on another host is a different entry.
			continue
		}
		switch name := h.Pauses.presentName(r.Job, r.EntryID, r.began()); {
		case r.Outcome == "":
			isRunning[name] = true
		case last[name] == nil || compareRuns(r, last[name]) > 0:
			last[name] = r
		}
	}
	return last, isRunning
}

// recentAndRunning yields the ended runs and the runs in progress of all nodes; mu is held.
func (h *DB) recentAndRunning(yield func(*record[Run]) bool) {
	for _, r := range h.records.both() {
		for k := range r.runs.all {
			if !yield(k) {
				return
			}
		}
		for _, k := range r.started.byID {
			if !yield(k) {
				return
			}
		}
	}
}
