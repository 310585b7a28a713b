package history

import (
	"cmp"
	"crypto/rand"
	"encoding/hex"
	"slices"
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
	// Alarm is the state of a check.
	Alarm *Alarm `json:"alarm,omitempty"`
	Note  *Note  `json:"note,omitempty"`
}

func byNumber(a, b Entry) int { return cmp.Compare(a.Number, b.Number) }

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

	// Floor is set by Page: records with numbers up to it may have been left out.
	Floor uint64 `json:"floor,omitempty"`
	// Paged is set by the reader of a page, which has no other source for these records. Merge then notes gaps.
	Paged bool `json:"-"`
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

// publish notes a change for the other nodes; mu is held.
func (h *DB) publish(e Entry) {
	r := &h.recent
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

// OnChange makes the store call changed after every change to the shared records. It must not block or
// call the store.
func (h *DB) OnChange(changed func()) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.recent.changed = changed
}

// Origin returns the name of this store among the nodes of the cluster, and the number of
// its newest change.
func (h *DB) Origin() (name string, number uint64) {
	h.mu.RLock()
	defer h.mu.RUnlock()
	return h.origin, h.number
}

// NodeOf returns the node of another store, "" if that is not known.
func (h *DB) NodeOf(origin string) string {
	h.mu.RLock()
	defer h.mu.RUnlock()
	return h.others.marks[origin].Node
}

// Resume makes the next change get a higher number than the given one, which other nodes know from
// this store: its file was restored from an older copy.
func (h *DB) Resume(number uint64) {
	_ = h.change(func() {
		if number > h.number {
			h.number = number
			h.recent.before, h.recent.entries = number, nil
		}
	})
}

// Marks returns, per origin, the number up to which this store has its changes.
func (h *DB) Marks() map[string]uint64 {
	h.mu.RLock()
	defer h.mu.RUnlock()
	marks := map[string]uint64{h.origin: h.number}
	for origin, k := range h.others.marks {
		marks[origin] = k.Upto
	}
	return marks
}

// Batch returns the changes of an origin after a number, at most about limit bytes of JSON: then Upto is
// less than what Marks returns.
//
// For this store's own changes it waits until the runs would survive a crash of this process, but at most
// a second. Otherwise the next agent could record a run as lost that other nodes know to have succeeded.
func (h *DB) Batch(origin string, after uint64, limit int) Batch {
	own := origin == h.origin
	if own {
		defer h.writer.awaitWAL()
	}
	h.mu.RLock()
	defer h.mu.RUnlock()
	b := Batch{Origin: origin, After: after}
	if own {
		b.Upto, origin = h.number, ""
	} else {
		known := h.others.marks[origin]
		b.Node, b.Upto = known.Node, known.Upto
	}
	var entries []Entry
	if own && after >= h.recent.before {
		i, _ := slices.BinarySearchFunc(h.recent.entries, Entry{Number: after + 1}, byNumber)
		entries = h.withoutEnded(h.recent.entries[i:])
	} else {
		entries = h.search(origin, after, b.Upto)
		b.Whole = true
	}
	for i, e := range entries {
		e = h.outgoing(e, MaxText)
		if limit -= e.size(); limit < 0 && i > 0 {
			b.Upto, b.Whole = entries[i-1].Number, false
			break
		}
		b.Entries = append(b.Entries, e)
	}
	if b.Whole {
		for _, k := range h.activeRuns(origin) {
			b.Running = append(b.Running, k.value.ID)
		}
	}
	return b
}

// manyEntries is the size from which a batch leaves out the starts of runs that have ended. That
// halves it for short jobs, but other nodes then have no event for these starts.
const manyEntries = 32

// withoutEnded applies manyEntries to the newest changes of this store; mu is held.
func (h *DB) withoutEnded(entries []Entry) []Entry {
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

// Page returns as many of this store's newest changes as fit into about limit bytes of JSON. Active runs
// have priority for three quarters of that. An entry above entryLimit bytes loses the end of long texts and
// its first output lines. One that is still larger than the page is left out. Page waits like Batch.
func (h *DB) Page(limit, entryLimit int) Batch {
	defer h.writer.awaitWAL()
	h.mu.RLock()
	defer h.mu.RUnlock()
	b := Batch{Origin: h.origin, Upto: h.number, Whole: true}
	entries := h.recent.entries
	if len(entries) < recentKept/2 {
		entries = h.search("", 0, h.number)
		h.eachOldest(func(origin string, number uint64, _ Record) {
			if origin == "" {
				b.Floor = max(b.Floor, number-1)
			}
		})
	}
	active, whole, reserved, text := h.activeRuns(""), limit, limit/4, min(MaxText, entryLimit/4)
	for _, k := range active {
		b.Running = append(b.Running, k.value.ID)
	}
	slices.SortFunc(active, func(a, b *record[Run]) int { return cmp.Compare(b.number, a.number) })
	for _, k := range active {
		e := h.outgoing(Entry{Number: k.number, Run: &k.value}, text)
		if e.size() > whole-reserved {
			b.After = max(b.After, k.number)
			continue
		}
		if limit-e.size() < reserved {
			b.After = max(b.After, k.number)
			break
		}
		limit -= e.size()
		b.Entries = append(b.Entries, e)
	}
	for _, e := range slices.Backward(entries) {
		if e.Run != nil && e.Run.Outcome == "" && !e.Dropped {
			continue // already included if it is still running
		}
		e = h.outgoing(e, text)
		size := e.size()
		for ; len(e.Output) > 0 && size > entryLimit; e.Output = e.Output[1:] {
			size -= lineSize(e.Output[0])
		}
		if e.Note != nil && size > entryLimit {
			continue // it would displace the records of runs
		}
		if size <= limit {
			limit -= size
			b.Entries = append(b.Entries, e)
			continue
		}
		if b.After, b.Floor = max(b.After, e.Number), max(b.Floor, e.Number); size <= whole {
			break
		}
	}
	slices.SortFunc(b.Entries, byNumber)
	return b
}

// activeRuns returns the runs in progress for a value of record.origin, sorted by ID; mu is held.
func (h *DB) activeRuns(origin string) (runs []*record[Run]) {
	for _, k := range h.recordsOf(origin).started.byID {
		if k.origin == origin {
			runs = append(runs, k)
		}
	}
	slices.SortFunc(runs, func(a, b *record[Run]) int { return cmp.Compare(a.value.ID, b.value.ID) })
	return runs
}

// search returns the retained changes in (after, upto] for a value of record.origin. Above its watermark,
// this store may have gaps; mu is held.
func (h *DB) search(origin string, after, upto uint64) (entries []Entry) {
	add := func(from string, e Entry) {
		if from == origin && e.Number > after && e.Number <= upto {
			entries = append(entries, e)
		}
	}
	r := h.recordsOf(origin)
	for _, k := range r.started.byID {
		add(k.origin, Entry{Number: k.number, Run: &k.value})
	}
	for k := range r.runs.all {
		add(k.origin, Entry{Number: k.number, Run: &k.value})
	}
	for k := range r.missed.all {
		add(k.origin, Entry{Number: k.number, Missed: &k.value})
	}
	for _, k := range h.alarms {
		add(k.origin, Entry{Number: k.number, Alarm: &k.value})
	}
	for k := range h.notes.all {
		add(k.origin, Entry{Number: k.number, Note: &k.value})
	}
	slices.SortFunc(entries, byNumber)
	return entries
}

// outgoing adds the output of a run that did not succeed, leaves out what concerns its
// node alone, and shortens texts to a number of bytes; mu is held.
func (h *DB) outgoing(e Entry, text int) Entry {
	e = e.shortened(text) // with copies of the records
	if e.Missed != nil {
		e.Missed.Unreported = false
	}
	if e.Run == nil {
		return e
	}
	e.Run.Process, e.Run.Token, e.Run.Unreported = nil, 0, false
	if e.Run.Outcome != Success && e.Run.Outcome != "" {
		e.Output = h.outputs.get(e.Run.ID)
	}
	return e
}

// size estimates the length of the entry as JSON.
func (e *Entry) size() int {
	n := 64
	if r := e.Run; r != nil {
		n += 320 + textSize(r.Job, r.FailReason, r.By) + textSize(r.Notes...) + 3*len(r.Notes)
		for _, limit := range r.Uses {
			n += 32 + textSize(limit.Name)
		}
	}
	if x := e.Missed; x != nil {
		n += 160 + len(x.Job) + 2*len(x.Reason)
	}
	if a := e.Alarm; a != nil {
		n += 360 + textSize(a.Job, a.Node, a.Problem)
	}
	if note := e.Note; note != nil {
		n += 100 + textSize(note.ID, note.Kind, note.Job, note.Node) + len(note.Data)
	}
	for _, line := range e.Output {
		n += lineSize(line)
	}
	return n
}

func lineSize(line Line) int { return 40 + textSize(line.Text) }
