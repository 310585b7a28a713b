package history

import (
	"cmp"
	"crypto/rand"
	"encoding/json"
	"fmt"
	"slices"
	"time"
)

// MaxAnnotationData is the largest Annotation.Data, in bytes.
const MaxAnnotationData = 16 << 10

// annotations are the recent annotations of all nodes, by Annotation.list. Annotations about jobs can be as frequent as
// runs, so they have their own limits.
type annotations struct {
	*changes
	indexes [3]*jobIndex[Annotation]
}

// The positions in annotations.indexes.
const (
	withoutJob = iota
	withJob
	// jobValues holds the current values about jobs. They are never evicted, because a host that is still a member would
	// lose its jobs. MaxHostJobs bounds them instead.
	jobValues
)

// SkipKind is the Annotation.Kind of firings that were skipped on purpose. Package outcome defines the data.
const SkipKind = "skip"

// ReleaseKind is the Annotation.Kind of a core.Release.
const ReleaseKind = "release"

// AnnotationsPerJob is how many recent annotations of one kind are kept for a job.
const AnnotationsPerJob = 50

func newAnnotations(c *changes) annotations {
	evicted := func(k *record[Annotation]) { c.evict(annotationKey(k), Record{Annotation: &k.value}) }
	n := annotations{changes: c}
	n.indexes[withoutJob] = newJobIndex(1000, 5000, evicted)
	n.indexes[withJob] = newJobIndex(AnnotationsPerJob, 20_000, evicted)
	n.indexes[jobValues] = newJobIndex(2*MaxHostJobs, 2*MaxHostJobs, evicted)
	n.indexes[withJob].present = c.presentAnnotationList
	n.indexes[withJob].timeOf = func(a *Annotation) time.Time { return a.At }
	for _, index := range n.indexes {
		index.compare = byValue(compareAnnotations)
	}
	return n
}

func (n annotations) indexOf(annotation *Annotation) *jobIndex[Annotation] {
	switch {
	case annotation.Job == "":
		return n.indexes[withoutJob]
	case annotation.isCurrentValue():
		return n.indexes[jobValues]
	}
	return n.indexes[withJob]
}

func (n annotations) all(yield func(*record[Annotation]) bool) {
	for _, index := range n.indexes {
		for k := range index.all {
			if !yield(k) {
				return
			}
		}
	}
}

// Annotation is a record with JSON data that the history stores and replicates without interpreting it, such as an
// operator's action. Files and messages call it a note.
type Annotation struct {
	ID   string    `json:"id"`   // annotations with equal IDs are one annotation
	Kind string    `json:"kind"` // says what Data is
	Job  string    `json:"job,omitempty"`
	Node string    `json:"node,omitempty"`
	At   time.Time `json:"at"`
	// HostJob and EntryID are as in Run.
	HostJob bool   `json:"host_job,omitempty"`
	EntryID string `json:"entry,omitempty"`
	// Standing is set if the annotation applies until the next annotation with the same Kind, Job and Node. The archive
	// keeps a standing annotation until its successor is due for pruning too.
	Standing bool            `json:"standing,omitempty"`
	Data     json.RawMessage `json:"data,omitempty"`
}

// list returns the name of the annotation's list. The annotations in a list share a limit.
func (n *Annotation) list() string { return n.Kind + "\x00" + n.Job }

// validData reports whether Data is JSON of at most MaxAnnotationData bytes once it is encoded, which adds escapes.
func (n *Annotation) validData() bool {
	data, err := json.Marshal(n.Data)
	return err == nil && len(data) <= MaxAnnotationData
}

func compareAnnotations(a, b *Annotation) int {
	return cmp.Or(a.At.Compare(b.At), cmp.Compare(a.ID, b.ID))
}

// AddAnnotation records an annotation, and gives it an ID if it has none. It returns an error if the annotation has no
// Kind, or if Data is not JSON of at most MaxAnnotationData bytes.
func (h *DB) AddAnnotation(n Annotation) (err error) {
	if n.ID == "" {
		n.ID = fmt.Sprintf("%012x%s", n.At.UnixMilli(), rand.Text()[:16]) // IDs sort by time, like run IDs.
	}
	if n.Data != nil {
		n.Data, err = json.Marshal(n.Data) // The size limit applies to the encoding that other nodes receive.
	}
	if err != nil || !(Record{Annotation: &n}).Valid() {
		return fmt.Errorf("a note needs a kind, and JSON of at most %d bytes", MaxAnnotationData)
	}
	return h.change(func() {
		k := &record[Annotation]{number: h.nextNumber(), value: n}
		if h.annotations.add(k) {
			h.publish(Entry{Number: k.number, Annotation: &k.value})
		}
	})
}

// Annotations returns the recent annotations of a kind about a job, of all nodes, oldest first.
func (h *DB) Annotations(kind, job string) []Annotation {
	h.mu.RLock()
	defer h.mu.RUnlock()
	return values(h.annotations.of(kind, job))
}

// of returns the list of the annotations of a kind about a job; mu is held.
func (n annotations) of(kind, job string) []*record[Annotation] {
	sample := &Annotation{Kind: kind, Job: job}
	return n.indexOf(sample).of(sample.list())
}

// add stores an annotation of any node, and reports whether it was new; mu is held.
func (n annotations) add(k *record[Annotation]) bool {
	index, list := n.indexOf(&k.value), annotationList(k)
	same := func(known *record[Annotation]) bool { return known.value.ID == k.value.ID }
	if i := slices.IndexFunc(index.of(list), same); i >= 0 {
		isBetter := Record{Annotation: &k.value}.Replaces(Record{Annotation: &index.of(list)[i].value})
		if k.replicaID == "" || !isBetter { // This node never replaces a known annotation with its own copy.
			return false
		}
		index.remove(list, same)
	}
	if !n.makeRoomFor(k) || n.refuses(k) {
		return false
	}
	k.arrival = n.nextArrival()
	n.keep(annotationKey(k), Record{Annotation: &k.value})
	index.add(list, k)
	return true
}

func (n annotations) load(name string, data []byte) error {
	k := new(record[Annotation])
	err := k.decode(name, data)
	switch {
	case err != nil:
	case n.makeRoomFor(k):
		n.indexOf(&k.value).add(annotationList(k), k)
	default:
		n.writer.delete(annotationKey(k))
	}
	return err
}
