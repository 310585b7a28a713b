package history

import (
	"cmp"
	"maps"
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
	// Dropped: Run has ended and leaves no record. Without a Number, its record may only have been missed.
	Dropped bool `json:"dropped,omitempty"`
	// Alarm is the state of a check.
	Alarm *Alarm `json:"alarm,omitempty"`
	Note  *Note  `json:"note,omitempty"`
}

// Job returns the job that the entry is about; "" if there is none.
func (e Entry) Job() string {
	switch {
	case e.Run != nil:
		return e.Run.Job
	case e.Missed != nil:
		return e.Missed.Job
	case e.Alarm != nil:
		return e.Alarm.Job
	case e.Note != nil:
		return e.Note.Job
	}
	return ""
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
	// Received is set in a batch that is passed on: when the first other node received the newest change.
	Received time.Time `json:"received,omitzero"`
	// Paged is set by the reader of a page, which may never get the changes before it. See Replica.Lacks.
	Paged bool `json:"-"`
	// Asked is set with Paged if the batch answers a request, and so had room for any record.
	Asked bool `json:"-"`
	// Relay is set with Paged if the page is of another store: the origin of that one.
	Relay string `json:"-"`
}

// Replica exchanges the runs, missed firings, notes and alarms of a DB with those of other nodes.
type Replica struct {
	*changes
	records *recordSet
	notes   notes
	alarms  *Alarms
	sweep   func()               // drops what is too old
	marks   map[string]watermark // by origin
}

// watermark says how much is known of the records of one origin.
type watermark struct {
	Node  string    `json:"node"`
	Upto  uint64    `json:"upto"`
	At    time.Time `json:"at,omitzero"`    // later changes were made after this
	Holes []hole    `json:"gaps,omitempty"` // below Upto, oldest first

	Received time.Time `json:"received,omitzero"` // see Batch

	Paged   bool              `json:"paged,omitempty"`   // Upto is from a page
	Relayed map[string]uint64 `json:"relayed,omitempty"` // see Request
	Settled bool              `json:"settled,omitempty"`
}

// OnChange makes the store call changed after every change to the shared records. It must not block or
// call the store. With nil, the store keeps no list of its newest changes.
func (r *Replica) OnChange(changed func()) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.changed = changed
	if changed == nil {
		r.recent, r.before = nil, r.number
	}
}

// NodeOf returns the node of another store, "" if that is not known.
func (r *Replica) NodeOf(origin string) string {
	r.mu.RLock()
	defer r.mu.RUnlock()
	return r.marks[origin].Node
}

// Resume makes the next change get a higher number than the given one, which other nodes know from
// this store: its file was restored from an older copy.
func (r *Replica) Resume(number uint64) {
	_ = r.change(func() {
		if number > r.number {
			r.number = number
			r.before, r.recent = number, nil
		}
	})
}

// Marks returns, per origin, the number up to which this store has its changes.
func (r *Replica) Marks() map[string]uint64 {
	r.mu.RLock()
	defer r.mu.RUnlock()
	marks := map[string]uint64{r.origin: r.number}
	for origin, k := range r.marks {
		marks[origin] = k.Upto
	}
	return marks
}

// MarksKept is how many origins DropOldMarks leaves.
const MarksKept = 512

// DropOldMarks forgets the origins that have been silent longest, but not their records, and returns them. A node
// without a data directory is a new origin after each start, and the nodes send each other all their marks.
func (r *Replica) DropOldMarks() (origins []string) {
	_ = r.change(func() {
		if len(r.marks) <= MarksKept {
			return
		}
		origins = slices.SortedFunc(maps.Keys(r.marks), func(a, b string) int {
			return cmp.Or(r.marks[b].Received.Compare(r.marks[a].Received), cmp.Compare(a, b))
		})[MarksKept:]
		for _, origin := range origins {
			delete(r.marks, origin)
			r.writer.delete(clusterKey(kindWatermark, origin))
		}
	})
	return origins
}

// Batch returns the changes of an origin after a number, at most about limit bytes of JSON: then Upto is
// less than what Marks returns.
//
// For this store's own changes it calls AwaitStored.
func (r *Replica) Batch(origin string, after uint64, limit int) Batch {
	own := origin == r.origin
	if own {
		defer r.AwaitStored()
	}
	r.mu.RLock()
	defer r.mu.RUnlock()
	b, origin := r.newBatch(origin, after)
	var entries []Entry
	if own && after >= r.before {
		i, _ := slices.BinarySearchFunc(r.recent, Entry{Number: after + 1}, byNumber)
		entries = withoutEnded(r.recent[i:])
	} else {
		entries = r.search(origin, after, b.Upto)
		b.Whole = true
	}
	for i, e := range entries {
		e = r.outgoing(e, MaxText)
		limit -= e.size()
		if limit < 0 && i > 0 {
			b.Upto = entries[i-1].Number
			b.Whole = false
			break
		}
		b.Entries = append(b.Entries, e)
	}
	if b.Whole {
		b.Running = r.running(origin)
	}
	return b
}

// newBatch returns an empty batch up to the newest change of an origin, and its value of record.origin; mu is held.
func (r *Replica) newBatch(origin string, after uint64) (Batch, string) {
	if origin == r.origin {
		return Batch{Origin: origin, After: after, Upto: r.number}, ""
	}
	known := r.marks[origin]
	return Batch{Origin: origin, Node: known.Node, After: after, Upto: known.Upto, Received: known.Received}, origin
}

// running returns Batch.Running for a value of record.origin; mu is held.
func (r *Replica) running(origin string) (ids []string) {
	for _, k := range r.records.activeRuns(origin) {
		ids = append(ids, k.value.ID)
	}
	if origin != "" { // This store's own batches are frequent, and need not search the runs of all hosts.
		for k := range r.records.others.runs.all { // Lose is no change of the origin, so the receiver has to repeat it
			if k.origin == origin && k.value.endUnknown() {
				ids = append(ids, k.value.ID)
			}
		}
	}
	slices.Sort(ids)
	return ids
}

// manyEntries is the size from which a batch leaves out the starts of runs that have ended. That
// halves it for short jobs, but other nodes then have no event for these starts.
const manyEntries = 32

// withoutEnded applies manyEntries to the newest changes of this store.
func withoutEnded(entries []Entry) []Entry {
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

// search returns the retained changes in (after, upto] for a value of record.origin. Above its watermark,
// this store may have gaps; mu is held.
func (r *Replica) search(origin string, after, upto uint64) (entries []Entry) {
	add := func(from string, e Entry) {
		if from == origin && e.Number > after && e.Number <= upto {
			entries = append(entries, e)
		}
	}
	of := r.records.recordsOf(origin)
	for _, k := range of.started.byID {
		add(k.origin, Entry{Number: k.number, Run: &k.value})
	}
	for k := range of.runs.all {
		add(k.origin, Entry{Number: k.number, Run: &k.value})
	}
	for _, e := range r.records.corrections() {
		add("", e)
	}
	for k := range of.missed.all {
		add(k.origin, Entry{Number: k.number, Missed: &k.value})
	}
	for _, a := range r.alarms.byKey {
		add(a.Origin, Entry{Number: a.Number, Alarm: &a.Alarm})
	}
	for k := range r.notes.all {
		add(k.origin, Entry{Number: k.number, Note: &k.value})
	}
	slices.SortFunc(entries, byNumber)
	return entries
}

// outgoing adds the output of a run that did not succeed, leaves out what concerns its
// node alone, and shortens texts to a number of bytes; mu is held.
func (r *Replica) outgoing(e Entry, text int) Entry {
	e = e.shortened(text) // with copies of the records
	if e.Missed != nil {
		e.Missed.Unreported = false
	}
	if e.Run == nil {
		return e
	}
	e.Run.Process, e.Run.Token, e.Run.Unreported = nil, 0, false
	if e.Run.Outcome != Success && e.Run.Outcome != "" {
		e.Output = r.records.outputs.get(e.Run.ID)
	}
	return e
}
