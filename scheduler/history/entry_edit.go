package history

import "slices"

// CrontabEdit describes the side effects of editing a crontab that may surprise the user, such as the loss of a
// pause.
type CrontabEdit struct {
	// LostPauses lists the pauses of the machine's entries that have no successor.
	LostPauses []Pause
	// LostFailures lists the names that a new entry has taken from a failing entry without a successor.
	LostFailures []string
	// Guesses lists the entries that have inherited something from a predecessor with a different command.
	Guesses []Inheritance
}

// Inheritance says whether a crontab entry has taken over a pause, a failure or a run in progress from its
// predecessor, which is the entry that it replaced when the crontab was edited.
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
	doubtful := slices.DeleteFunc(entries, func(e CrontabEntry) bool { return !e.isGuess && !e.tookName })
	h.mu.Lock()
	defer h.mu.Unlock()
	edit := &h.Pauses.lastEdit
	*edit = CrontabEdit{LostPauses: lostPauses}
	if len(doubtful) == 0 {
		return
	}

	present, removed := h.runsByEntry()
	for _, e := range doubtful {
		if e.tookName && removed[e.Name].isFailing() {
			edit.LostFailures = append(edit.LostFailures, e.Name)
		}
		pause, _ := h.Pauses.current(e.Name)
		runs := present[e.Name]
		inherited := Inheritance{Job: e.Name, Pause: pause.Active(h.now()) && !pause.Pattern, Run: runs.isRunning, Failure: runs.isFailing()}
		if e.isGuess && inherited != (Inheritance{Job: e.Name}) {
			edit.Guesses = append(edit.Guesses, inherited)
		}
	}
}

// entryRuns summarises the runs of a crontab entry.
type entryRuns struct {
	lastEnded *Run
	isRunning bool
}

func (e entryRuns) isFailing() bool {
	return e.lastEnded != nil && (e.lastEnded.Outcome == Failure || e.lastEnded.Outcome == Lost)
}

func (e entryRuns) with(r *Run) entryRuns {
	switch {
	case r.Outcome == "":
		e.isRunning = true
	case e.lastEnded == nil || compareRuns(r, e.lastEnded) > 0:
		e.lastEnded = r
	}
	return e
}

// runsByEntry returns the runs of the present crontab entries by their present names, and all other runs by their
// recorded names; mu is held.
func (h *DB) runsByEntry() (present, others map[string]entryRuns) {
	present, others = make(map[string]entryRuns), make(map[string]entryRuns)
	for k := range h.recentAndRunning {
		r := &k.value
		if k.replicaID != "" && r.EntryID == "" { // The same name on another host is a different entry.
			continue
		}
		if name := h.Pauses.presentName(r.Job, r.EntryID, r.began()); name != "" {
			present[name] = present[name].with(r)
		} else {
			others[r.Job] = others[r.Job].with(r)
		}
	}
	return present, others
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
