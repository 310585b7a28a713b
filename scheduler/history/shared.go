package history

import (
	"cmp"
	"crypto/rand"
	"encoding/hex"
	"iter"
	"slices"
	"time"
)

// Entry is one change to the records of a store, as the nodes of a cluster exchange it.
type Entry struct {
	Number uint64 `json:"n"` // grows from entry to entry of one store
	// Run is a run in progress, without an Outcome, or one that has ended.
	Run    *Run    `json:"run,omitempty"`
	Missed *Missed `json:"missed,omitempty"`
	// Output is the end of the output of a run that did not succeed, so that it can be
	// read when its node is gone.
	Output []Line `json:"output,omitempty"`
	// Dropped: Run has ended and leaves no record.
	Dropped bool `json:"dropped,omitempty"`
	// Skipped is a firing that was not to run, for example because its job is paused. It is sent but not
	// stored.
	Skipped *Missed `json:"skipped,omitempty"`
	// Open is a firing that was due and that no node has settled. It is sent but not stored.
	Open *Missed `json:"open,omitempty"`
	// Proposal is a decision on an approval, for the owner of the job to record. It is sent but not stored.
	Proposal *Run `json:"proposal,omitempty"`
	// Alarm is the state of a check.
	Alarm *Alarm `json:"alarm,omitempty"`
}

// Firing returns the job and the scheduled instant that the entry is about; the instant is
// zero for runs that no schedule started.
func (e *Entry) Firing() (job string, at time.Time) {
	switch {
	case e.Run != nil:
		return e.Run.Job, e.Run.Firing
	case e.Missed != nil:
		return e.Missed.Job, e.Missed.Firing
	case e.Skipped != nil:
		return e.Skipped.Job, e.Skipped.Firing
	case e.Open != nil:
		return e.Open.Job, e.Open.Firing
	}
	return "", time.Time{}
}

// Batch has the changes of one store whose numbers are greater than After, up to Upto.
// Changes that a newer one replaced, or that were too old to be kept, are left out.
type Batch struct {
	Origin  string  `json:"origin"` // names the store
	Node    string  `json:"node"`   // to which it belongs
	After   uint64  `json:"after"`
	Upto    uint64  `json:"upto"`
	Entries []Entry `json:"entries,omitempty"`
	// Whole: Running lists the IDs of all runs of the store that are in progress.
	Whole   bool     `json:"whole,omitempty"`
	Running []string `json:"running,omitempty"`
}

// others are the records of the other nodes, and what all nodes have decided together.
type others struct {
	runs    *jobIndex[*record[Run]]
	missed  *jobIndex[*record[Missed]]
	started startedRuns
	marks   map[string]mark         // by origin
	pauses  map[string]ClusterPause // by Pause.key

	patterns []Pause // those of pauses that are about many jobs and not over
}

// mark says how much is known of the records of one origin.
type mark struct {
	Node string `json:"node"`
	Upto uint64 `json:"upto"`
}

func newOthers(limits Limits) others {
	o := others{
		runs:    newJobIndex[*record[Run]](limits.RunsPerJob, limits.Runs),
		missed:  newJobIndex[*record[Missed]](limits.MissedPerJob, limits.Missed),
		started: newStartedRuns(),
		marks:   make(map[string]mark),
		pauses:  make(map[string]ClusterPause),
	}
	o.runs.compare = func(a, b *record[Run]) int { return compareRuns(&a.value, &b.value) }
	o.missed.compare = func(a, b *record[Missed]) int { return compareMissed(&a.value, &b.value) }
	return o
}

// compareRuns orders runs by their end.
func compareRuns(a, b *Run) int {
	return cmp.Or(a.FinishedAt.Compare(b.FinishedAt), cmp.Compare(a.ID, b.ID))
}

func newOrigin() string {
	var b [8]byte
	rand.Read(b[:]) // never fails
	return hex.EncodeToString(b[:])
}

// recent holds the newest changes of this store, so that peers that are up to date can be sent them
// without a search.
type recent struct {
	entries []Entry
	before  uint64 // the number of the newest change that is not in entries
	changed func() // called after each change, with the lock held; may be nil
}

// recentKept bounds the changes in recent.
const recentKept = 4096

// share notes a change for the other nodes; mu is held.
func (m *Memory) share(e Entry) {
	r := &m.recent
	if r.changed == nil {
		r.before = e.Number
		return
	}
	if len(r.entries) == recentKept {
		r.before = r.entries[recentKept/2-1].Number
		r.entries = slices.Delete(r.entries, 0, recentKept/2)
	}
	r.entries = append(r.entries, e)
	r.changed()
}

// Skip tells the other nodes that a firing is not to run at all.
func (m *Memory) Skip(job string, firing time.Time) {
	_ = m.change(func() {
		m.share(Entry{Number: m.number(), Skipped: &Missed{Job: job, Firing: firing}})
	})
}

// Remind tells the other nodes that a firing was due and that no node has settled it.
func (m *Memory) Remind(job string, firing time.Time) {
	_ = m.change(func() {
		m.share(Entry{Number: m.number(), Open: &Missed{Job: job, Firing: firing}})
	})
}

// Propose sends a decision on an approval to the other nodes.
func (m *Memory) Propose(decision Run) {
	_ = m.change(func() { m.share(Entry{Number: m.number(), Proposal: &decision}) })
}

// OnChange makes the store call changed after every change to the shared records. It must not block or
// call the store.
func (m *Memory) OnChange(changed func()) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.recent.changed = changed
}

// Origin returns the name of this store among the nodes of the cluster, and the number of
// its newest change.
func (m *Memory) Origin() (name string, number uint64) {
	m.mu.RLock()
	defer m.mu.RUnlock()
	return m.origin, m.next
}

// Resume makes the next change get a higher number than the given one, which other nodes know from
// this store: its file was restored from an older copy.
func (m *Memory) Resume(number uint64) {
	_ = m.change(func() {
		if number > m.next {
			m.next = number
			m.recent.before, m.recent.entries = number, nil
		}
	})
}

// Marks returns, per origin, the number up to which this store has its changes.
func (m *Memory) Marks() map[string]uint64 {
	m.mu.RLock()
	defer m.mu.RUnlock()
	marks := map[string]uint64{m.origin: m.next}
	for origin, k := range m.others.marks {
		marks[origin] = k.Upto
	}
	return marks
}

// Batch returns the changes of an origin after a number, at most about limit bytes of JSON: then Upto is
// less than what Marks returns.
func (m *Memory) Batch(origin string, after uint64, limit int) Batch {
	m.mu.RLock()
	defer m.mu.RUnlock()
	b := Batch{Origin: origin, After: after}
	if origin == m.origin {
		b.Upto = m.next
	} else {
		known := m.others.marks[origin]
		b.Node, b.Upto = known.Node, known.Upto
	}
	var entries []Entry
	if origin == m.origin && after >= m.recent.before {
		i, _ := slices.BinarySearchFunc(m.recent.entries, after+1, func(e Entry, n uint64) int { return cmp.Compare(e.Number, n) })
		entries = m.withoutEnded(m.recent.entries[i:])
	} else {
		entries = m.search(origin, after, b.Upto)
		b.Whole = true
	}
	for i, e := range entries {
		e = m.outgoing(e)
		if limit -= e.size(); limit < 0 && i > 0 {
			b.Upto, b.Whole = entries[i-1].Number, false
			break
		}
		b.Entries = append(b.Entries, e)
	}
	if b.Whole {
		for k := range m.activeRuns(origin) {
			b.Running = append(b.Running, k.value.ID)
		}
		slices.Sort(b.Running)
	}
	return b
}

// manyEntries is the size from which a batch leaves out the starts of runs that have ended. That
// halves it for short jobs, but other nodes then have no event for these starts.
const manyEntries = 32

// withoutEnded applies manyEntries to the newest changes of this store; mu is held.
func (m *Memory) withoutEnded(entries []Entry) []Entry {
	if len(entries) < manyEntries {
		return entries
	}
	ended := make(map[string]bool, len(entries)/2)
	for _, e := range entries {
		if e.Run != nil && e.Run.Outcome != "" {
			ended[e.Run.ID] = true
		}
	}
	return slices.DeleteFunc(slices.Clone(entries), func(e Entry) bool { return e.Run != nil && e.Run.Outcome == "" && ended[e.Run.ID] })
}

// Newest returns the active runs of this store, and as many of its newest changes as fit into about
// limit bytes of JSON.
func (m *Memory) Newest(limit int) Batch {
	m.mu.RLock()
	defer m.mu.RUnlock()
	b := Batch{Origin: m.origin, Upto: m.next, Whole: true}
	entries := m.recent.entries
	if len(entries) < recentKept/2 {
		entries = m.search(m.origin, 0, m.next)
		for _, e := range m.recent.entries {
			if e.Proposal != nil {
				entries = append(entries, e)
			}
		}
		slices.SortFunc(entries, func(a, b Entry) int { return cmp.Compare(a.Number, b.Number) })
	}
	for k := range m.activeRuns(m.origin) {
		b.Running = append(b.Running, k.value.ID)
		e := m.outgoing(Entry{Number: k.number, Run: &k.value})
		if limit -= e.size(); limit > 0 {
			b.Entries = append(b.Entries, e)
		}
	}
	slices.Sort(b.Running)
	for _, e := range slices.Backward(entries) {
		if e.Run != nil && e.Run.Outcome == "" && !e.Dropped {
			continue // already included if it is still running
		}
		e = m.outgoing(e)
		if limit -= e.size(); limit < 0 {
			b.After = e.Number
			break
		}
		b.Entries = append(b.Entries, e)
	}
	slices.SortFunc(b.Entries, func(a, b Entry) int { return cmp.Compare(a.Number, b.Number) })
	return b
}

// activeRuns iterates over the active runs of an origin; mu is held.
func (m *Memory) activeRuns(origin string) iter.Seq[*record[Run]] {
	started := &m.others.started
	if origin == m.origin {
		started, origin = &m.started, ""
	}
	return func(yield func(*record[Run]) bool) {
		for _, k := range started.byID {
			if k.origin == origin && !yield(k) {
				return
			}
		}
	}
}

// search finds the retained changes of an origin after a number, up to another one: beyond what
// this store has without a gap, it may know some and lack others; mu is held.
func (m *Memory) search(origin string, after, upto uint64) (entries []Entry) {
	for k := range m.activeRuns(origin) {
		if k.number > after && k.number <= upto {
			entries = append(entries, Entry{Number: k.number, Run: &k.value})
		}
	}
	runs, missed := m.others.runs, m.others.missed
	if origin == m.origin {
		runs, missed, origin = m.runs, m.missed, ""
	}
	for _, r := range runs.byJob {
		for _, k := range r.items {
			if k.number > after && k.number <= upto && k.origin == origin {
				entries = append(entries, Entry{Number: k.number, Run: &k.value})
			}
		}
	}
	for _, r := range missed.byJob {
		for _, k := range r.items {
			if k.number > after && k.number <= upto && k.origin == origin {
				entries = append(entries, Entry{Number: k.number, Missed: &k.value})
			}
		}
	}
	for _, k := range m.alarms {
		if k.number > after && k.number <= upto && k.origin == origin {
			entries = append(entries, Entry{Number: k.number, Alarm: &k.value})
		}
	}
	slices.SortFunc(entries, func(a, b Entry) int { return cmp.Compare(a.Number, b.Number) })
	return entries
}

// outgoing adds the output of a run that did not succeed, and leaves out what concerns its
// node alone; mu is held.
func (m *Memory) outgoing(e Entry) Entry {
	if e.Missed != nil && e.Missed.Unreported {
		missed := *e.Missed
		missed.Unreported = false
		e.Missed = &missed
	}
	if e.Run == nil {
		return e
	}
	if e.Run.Process != nil || e.Run.Token != 0 || e.Run.Unreported {
		run := *e.Run
		run.Process, run.Token, run.Unreported = nil, 0, false
		e.Run = &run
	}
	if e.Run.Outcome != Success && e.Run.Outcome != "" {
		e.Output = m.outputs.get(e.Run.ID)
	}
	return e
}

// size estimates the length of the entry as JSON.
func (e *Entry) size() int {
	n := 64
	if r := cmp.Or(e.Run, e.Proposal); r != nil {
		n += 320 + len(r.Job) + 2*len(r.FailReason)
		for _, note := range r.Notes {
			n += 2 * len(note)
		}
	}
	if e.Missed != nil {
		n += 160 + len(e.Missed.Job) + 2*len(e.Missed.Reason)
	}
	if a := e.Alarm; a != nil {
		n += 360 + len(a.Job) + len(a.Node) + len(a.Problem)
	}
	for _, line := range e.Output {
		n += 32 + 2*len(line.Text) // quotes and other characters that JSON escapes
	}
	return n
}
