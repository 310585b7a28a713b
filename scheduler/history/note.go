package history

import (
	"cmp"
	"crypto/rand"
	"encoding/json"
	"fmt"
	"slices"
	"time"
)

// MaxNoteData is the largest Note.Data, in bytes.
const MaxNoteData = 16 << 10

// notes are the recent notes of all nodes, by Note.list. Notes about jobs can be as frequent as runs, so they have
// their own limits.
type notes struct {
	*changes
	indexes [3]*jobIndex[Note]
}

// The positions in notes.indexes.
const (
	withoutJob = iota
	withJob
	// jobValues holds the current values about jobs. They are never evicted, because a host that is still a member would
	// lose its jobs. MaxHostJobs bounds them instead.
	jobValues
)

// SkipKind is the Note.Kind of firings that were skipped on purpose. Package outcome defines the data.
const SkipKind = "skip"

// NotesPerJob is how many recent notes of one kind are kept for a job.
const NotesPerJob = 50

func newNotes(c *changes) notes {
	evicted := func(k *record[Note]) { c.evict(noteKey(k), Record{Note: &k.value}) }
	n := notes{changes: c}
	n.indexes[withoutJob] = newJobIndex(1000, 5000, evicted)
	n.indexes[withJob] = newJobIndex(NotesPerJob, 20_000, evicted)
	n.indexes[jobValues] = newJobIndex(2*MaxHostJobs, 2*MaxHostJobs, evicted)
	for _, index := range n.indexes {
		index.compare = byValue(compareNotes)
	}
	return n
}

func (n notes) indexOf(note *Note) *jobIndex[Note] {
	switch {
	case note.Job == "":
		return n.indexes[withoutJob]
	case note.isCurrentValue():
		return n.indexes[jobValues]
	}
	return n.indexes[withJob]
}

func (n notes) all(yield func(*record[Note]) bool) {
	for _, index := range n.indexes {
		for k := range index.all {
			if !yield(k) {
				return
			}
		}
	}
}

// Note is a record that the history stores and shares without knowing its meaning, such as an operator's action.
type Note struct {
	ID   string    `json:"id"`   // notes with equal IDs are one note
	Kind string    `json:"kind"` // says what Data is
	Job  string    `json:"job,omitempty"`
	Node string    `json:"node,omitempty"`
	At   time.Time `json:"at"`
	// HostJob is as in Run.
	HostJob bool `json:"host_job,omitempty"`
	// Standing is set if the note applies until the next note with the same Kind, Job and Node. The archive keeps a
	// standing note until its successor is due for pruning too.
	Standing bool            `json:"standing,omitempty"`
	Data     json.RawMessage `json:"data,omitempty"`
}

// list returns the name of the note's list. The notes in a list share a limit.
func (n *Note) list() string { return n.Kind + "\x00" + n.Job }

// validData reports whether Data is JSON of at most MaxNoteData bytes once it is encoded, which adds escapes.
func (n *Note) validData() bool {
	data, err := json.Marshal(n.Data)
	return err == nil && len(data) <= MaxNoteData
}

func compareNotes(a, b *Note) int { return cmp.Or(a.At.Compare(b.At), cmp.Compare(a.ID, b.ID)) }

// AddNote records a note, and gives it an ID if it has none. It returns an error if the note has no Kind, or if
// Data is not JSON of at most MaxNoteData bytes.
func (h *DB) AddNote(n Note) (err error) {
	if n.ID == "" {
		n.ID = fmt.Sprintf("%012x%s", n.At.UnixMilli(), rand.Text()[:16]) // IDs sort by time, like run IDs.
	}
	if n.Data != nil {
		n.Data, err = json.Marshal(n.Data) // The size limit applies to the encoding that other nodes receive.
	}
	if err != nil || !(Record{Note: &n}).Valid() {
		return fmt.Errorf("a note needs a kind, and JSON of at most %d bytes", MaxNoteData)
	}
	return h.change(func() {
		k := &record[Note]{number: h.nextNumber(), value: n}
		if h.notes.add(k) {
			h.publish(Entry{Number: k.number, Note: &k.value})
		}
	})
}

// Notes returns the recent notes of a kind about a job, of all nodes, oldest first.
func (h *DB) Notes(kind, job string) []Note {
	h.mu.RLock()
	defer h.mu.RUnlock()
	return values(h.notes.of(kind, job))
}

// of returns the list of the notes of a kind about a job; mu is held.
func (n notes) of(kind, job string) []*record[Note] {
	sample := &Note{Kind: kind, Job: job}
	return n.indexOf(sample).of(sample.list())
}

// add stores a note of any node, and reports whether it was new; mu is held.
func (n notes) add(k *record[Note]) bool {
	index, list := n.indexOf(&k.value), noteList(k)
	same := func(known *record[Note]) bool { return known.value.ID == k.value.ID }
	if i := slices.IndexFunc(index.of(list), same); i >= 0 {
		isBetter := Record{Note: &k.value}.Replaces(Record{Note: &index.of(list)[i].value})
		if k.origin == "" || !isBetter { // This node never replaces a known note with its own copy.
			return false
		}
		index.remove(list, same)
	}
	if !n.makeRoomFor(k) || n.refuses(k) {
		return false
	}
	k.arrival = n.nextArrival()
	n.keep(noteKey(k), Record{Note: &k.value})
	index.add(list, k)
	return true
}

func (n notes) load(name string, data []byte) error {
	k := new(record[Note])
	err := k.decode(name, data)
	switch {
	case err != nil:
	case n.makeRoomFor(k):
		n.indexOf(&k.value).add(noteList(k), k)
	default:
		n.writer.delete(noteKey(k))
	}
	return err
}
