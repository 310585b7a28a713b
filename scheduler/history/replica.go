package history

import (
	"cmp"
	"maps"
	"slices"
	"time"
)

// Entry is one change to the records of a replica, as the nodes of a cluster exchange it.
type Entry struct {
	Number uint64 `json:"n"` // grows from entry to entry of one replica
	// Run is a run in progress, without an Outcome, or one that has ended.
	Run    *Run    `json:"run,omitempty"`
	Missed *Missed `json:"missed,omitempty"`
	// Output is the end of the output of a run that did not succeed, so that it can be
	// read when its node is gone.
	Output []Line `json:"output,omitempty"`
	// Dropped is set if Run has ended without a record. If Number is 0, a record may exist that the receiver has
	// missed.
	Dropped bool `json:"dropped,omitempty"`
	// Alarm is the state of a check.
	Alarm      *Alarm      `json:"alarm,omitempty"`
	Annotation *Annotation `json:"note,omitempty"`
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
	case e.Annotation != nil:
		return e.Annotation.Job
	}
	return ""
}

func byNumber(a, b Entry) int { return cmp.Compare(a.Number, b.Number) }

// Batch contains the changes of one replica whose numbers are in (After, Upto]. It omits changes that were superseded
// or were too old to be kept.
type Batch struct {
	ReplicaID string  `json:"origin"` // the replica that made the changes
	Node      string  `json:"node"`   // the node to which the replica belongs
	After     uint64  `json:"after"`
	Upto      uint64  `json:"upto"`
	Entries   []Entry `json:"entries,omitempty"`
	// Whole is set if Running lists the IDs of all of the replica's runs in progress.
	Whole   bool     `json:"whole,omitempty"`
	Running []string `json:"running,omitempty"`

	// Floor is set by Page: records with numbers up to it may have been left out.
	Floor uint64 `json:"floor,omitempty"`
	// Received is set in a forwarded batch. It is when the newest change first reached a node other than its source.
	Received time.Time `json:"received,omitzero"`
	// Paged is set by the reader of a page. The reader may never get the changes before the page; see Replica.Missing.
	Paged bool `json:"-"`
	// Asked is set with Paged if the batch answers a request, and so had room for any record.
	Asked bool `json:"-"`
	// Relay is set with Paged if a different replica has forwarded the batch. It is the ID of the forwarding replica.
	Relay string `json:"-"`
}

// Replica exchanges the runs, missed firings, annotations and alarms of a DB with other nodes.
type Replica struct {
	*changes
	records     *recordSet
	annotations annotations
	alarms      *Alarms
	sweep       func()               // drops what is too old
	marks       map[string]watermark // by replica ID

	marksLeft int // by the last DropOldMarks
}

// watermark records how far this replica has received the changes of another replica.
type watermark struct {
	Node  string    `json:"node"`
	Upto  uint64    `json:"upto"`
	At    time.Time `json:"at,omitzero"`    // the changes after Upto were made after this time
	Holes []hole    `json:"gaps,omitempty"` // below Upto, oldest first

	Received time.Time `json:"received,omitzero"` // see Batch

	Paged   bool              `json:"paged,omitempty"`   // Upto is from a page
	Relayed map[string]uint64 `json:"relayed,omitempty"` // see Request
	Settled bool              `json:"settled,omitempty"`
}

// OnChange registers a function that is called after every change to the shared records. The function must not block or
// call the DB. If it is nil, the DB does not keep a list of its newest changes.
func (r *Replica) OnChange(changed func()) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.changed = changed
	if changed == nil {
		r.recent, r.before = nil, r.number
	}
}

// NodeOf returns the node to which another replica belongs, or "" if the node is unknown.
func (r *Replica) NodeOf(replicaID string) string {
	r.mu.RLock()
	defer r.mu.RUnlock()
	return r.marks[replicaID].Node
}

// Resume makes the numbering of changes continue after number. This is needed if the file was restored from an older
// copy, because other nodes have then already received higher numbers from this replica.
func (r *Replica) Resume(number uint64) {
	_ = r.change(func() {
		if number > r.number {
			r.number = number
			r.before, r.recent = number, nil
		}
	})
}

// Marks returns, by replica ID, the number up to which this DB has the changes of each replica.
func (r *Replica) Marks() map[string]uint64 {
	r.mu.RLock()
	defer r.mu.RUnlock()
	marks := map[string]uint64{r.replicaID: r.number}
	for replicaID, k := range r.marks {
		marks[replicaID] = k.Upto
	}
	return marks
}

// Mark returns the entry of Marks for one replica.
func (r *Replica) Mark(replicaID string) uint64 {
	r.mu.RLock()
	defer r.mu.RUnlock()
	if replicaID == r.replicaID {
		return r.number
	}
	return r.marks[replicaID].Upto
}

// MarksKept is how many replicas DropOldMarks leaves, besides the members' replicas.
const MarksKept = 512

// DropOldMarks deletes the watermarks of the replicas that have been silent longest, and returns their IDs. Their
// records are kept. The limit is needed because nodes exchange all their watermarks, and a node without a data
// directory gets a new replica ID at each start. The newest replica of each member is exempt, or that member would keep
// sending its history again. members is called only if a further replica has appeared, and must not call the DB.
func (r *Replica) DropOldMarks(members func() []string) (replicaIDs []string) {
	_ = r.change(func() {
		if len(r.marks) <= max(MarksKept, r.marksLeft) {
			return
		}
		replicaIDs = slices.SortedFunc(maps.Keys(r.marks), func(a, b string) int {
			return cmp.Or(r.marks[b].Received.Compare(r.marks[a].Received), cmp.Compare(a, b))
		})
		unseen := make(map[string]bool)
		for _, name := range members() {
			unseen[name] = true
		}
		replicaIDs = slices.DeleteFunc(replicaIDs, func(replicaID string) bool {
			node := r.marks[replicaID].Node
			isNewestOfMember := unseen[node]
			delete(unseen, node)
			return isNewestOfMember
		})
		replicaIDs = replicaIDs[min(len(replicaIDs), MarksKept):]
		for _, replicaID := range replicaIDs {
			delete(r.marks, replicaID)
			r.writer.delete(clusterKey(kindWatermark, replicaID))
		}
		r.marksLeft = len(r.marks)
	})
	return replicaIDs
}

// Batch returns the changes of a replica after a number, in at most about limit bytes of JSON. If the batch is
// truncated, Upto is less than the number that Marks returns.
//
// For this replica's own changes it calls AwaitStored.
func (r *Replica) Batch(replicaID string, after uint64, limit int) Batch {
	own := replicaID == r.replicaID
	if own {
		defer r.AwaitStored()
	}
	r.mu.RLock()
	defer r.mu.RUnlock()
	b, replicaID := r.newBatch(replicaID, after)
	var entries []Entry
	if own && after >= r.before {
		i, _ := slices.BinarySearchFunc(r.recent, Entry{Number: after + 1}, byNumber)
		entries = withoutEnded(r.recent[i:])
	} else {
		entries = r.search(replicaID, after, b.Upto)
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
		b.Running = r.running(replicaID)
	}
	return b
}

// newBatch returns an empty batch up to the newest change of a replica. It also returns the ID in the form of
// record.replicaID, which is "" for this replica; mu is held.
func (r *Replica) newBatch(replicaID string, after uint64) (Batch, string) {
	if replicaID == r.replicaID {
		return Batch{ReplicaID: replicaID, After: after, Upto: r.number}, ""
	}
	known := r.marks[replicaID]
	return Batch{ReplicaID: replicaID, Node: known.Node, After: after, Upto: known.Upto, Received: known.Received}, replicaID
}

// running returns Batch.Running for a replica. replicaID is "" for this replica; mu is held.
func (r *Replica) running(replicaID string) (ids []string) {
	for _, k := range r.records.activeRuns(replicaID) {
		ids = append(ids, k.value.ID)
	}
	if replicaID != "" { // This replica's own batches are frequent, and need not search the runs of all hosts.
		// Include the runs that LoseRuns has marked. That change is not replicated, so the receiver has to mark them
		// itself.
		for k := range r.records.others.runs.from(replicaID) {
			if k.value.endUnknown() {
				ids = append(ids, k.value.ID)
			}
		}
	}
	slices.Sort(ids)
	return ids
}

// manyEntries is the number of entries at which a batch omits the starts of runs that have ended. This halves the batch
// for short jobs, but other nodes then emit no event for these starts.
const manyEntries = 32

// withoutEnded removes the starts of ended runs from a list that has at least manyEntries entries.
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

// search returns a replica's retained changes in (after, upto]. replicaID is "" for this replica. Changes above the
// replica's watermark may be incomplete; mu is held.
func (r *Replica) search(replicaID string, after, upto uint64) (entries []Entry) {
	add := func(from string, e Entry) {
		if from == replicaID && e.Number > after && e.Number <= upto {
			entries = append(entries, e)
		}
	}
	of := r.records.recordsOf(replicaID)
	for _, k := range of.started.byID {
		add(k.replicaID, Entry{Number: k.number, Run: &k.value})
	}
	for k := range of.runs.from(replicaID) {
		add(k.replicaID, Entry{Number: k.number, Run: &k.value})
	}
	if replicaID == "" { // Finding the corrections takes time in proportion to the runs of all replicas.
		for _, e := range r.records.corrections() {
			add("", e)
		}
	}
	for k := range of.missed.from(replicaID) {
		add(k.replicaID, Entry{Number: k.number, Missed: &k.value})
	}
	for _, a := range r.alarms.byKey {
		add(a.ReplicaID, Entry{Number: a.Number, Alarm: &a.Alarm})
	}
	for _, index := range r.annotations.indexes {
		for k := range index.from(replicaID) {
			add(k.replicaID, Entry{Number: k.number, Annotation: &k.value})
		}
	}
	slices.SortFunc(entries, byNumber)
	return entries
}

// outgoing prepares an entry for other nodes. It adds the output of an unsuccessful run, clears the fields that matter
// only locally, and shortens each text to the given number of bytes; mu is held.
func (r *Replica) outgoing(e Entry, text int) Entry {
	e = e.shortened(text) // This also copies the records, so they can be modified below.
	if e.Missed != nil {
		e.Missed.Unreported = false
	}
	if e.Run == nil {
		return e
	}
	e.Run.Process, e.Run.Token, e.Run.Unreported = nil, 0, false
	e.Run.OutputFile = ""
	if e.Run.Outcome != Success && e.Run.Outcome != NotYet && e.Run.Outcome != "" {
		e.Output = r.records.outputs.get(e.Run.ID)
	}
	return e
}
