package history

import (
	"container/list"
	"context"
	"errors"
	"slices"
	"sync"
	"time"
)

// ErrClosed is returned after Close.
var ErrClosed = errors.New("history is closed")

// Limits bound what a store keeps.
type Limits struct {
	RunsPerJob   int
	Runs         int // of all jobs
	MissedPerJob int
	Missed       int // of all jobs
	Output       int // bytes of output lines of all runs, in memory

	// Age is how long runs and missed firings are kept; 0: forever.
	Age time.Duration
}

// DefaultLimits suit ten thousand jobs within some tens of megabytes.
func DefaultLimits() Limits {
	return Limits{
		RunsPerJob:   50,
		Runs:         50_000,
		MissedPerJob: 50,
		Missed:       20_000,
		Output:       16 << 20,
		Age:          365 * 24 * time.Hour,
	}
}

// DB stores runs, missed firings and pauses. Its methods are safe for concurrent use, and wait for the
// disk only if their comment says so. After Close, changes return ErrClosed or have no effect.
type DB struct {
	limits Limits
	now    func() time.Time
	origin string  // identifies this store to the other nodes
	writer *writer // nil without a file

	mu         sync.RWMutex // guards what follows
	number     uint64       // number of the newest record
	own        records
	starting   map[string]*Run // by ID; see AddStarting
	outputs    outputs
	pauses     map[string]Pause
	others     others
	recent     recent
	alarms     map[string]*record[Alarm]
	notes      notes
	sink       Sink              // nil: none
	unreported map[string]any    // in place of bucketUnreported, without a file
	values     map[string][]byte // see SetValue
	backend    Backend
	legacy     *Legacy   // nil: none
	swept      time.Time // when records were last checked for their age
	closed     bool
}

// others are the records of the other nodes, and what all nodes have decided together.
type others struct {
	records
	marks  map[string]watermark    // by origin
	pauses map[string]ClusterPause // by Pause.key

	patterns []ClusterPause // those of pauses that are about many jobs
}

// watermark says how much is known of the records of one origin.
type watermark struct {
	Node string    `json:"node"`
	Upto uint64    `json:"upto"`
	At   time.Time `json:"at,omitzero"` // when Upto was reached
}

// sweepEvery is how often records are checked for their age.
const sweepEvery = time.Hour

// NewMemory returns an empty DB without a file, with the default limits.
func NewMemory() *DB { return NewMemoryWith(DefaultLimits(), time.Now) }

// NewMemoryWith returns an empty DB without a file; now is the clock used to age records.
func NewMemoryWith(limits Limits, now func() time.Time) *DB {
	h := &DB{
		limits:   limits,
		now:      now,
		origin:   newOrigin(),
		outputs:  outputs{limit: limits.Output, byID: make(map[string]*list.Element)},
		pauses:   make(map[string]Pause),
		starting: make(map[string]*Run),
		values:   make(map[string][]byte),
		alarms:   make(map[string]*record[Alarm]),
	}
	h.unreported = make(map[string]any)
	h.own = h.newRecords()
	h.others = others{records: h.newRecords(), marks: make(map[string]watermark), pauses: make(map[string]ClusterPause)}
	h.others.runs.compare, h.others.missed.compare = compareRuns, compareMissed
	h.notes = newNotes(func(k *record[Note]) { h.evict(noteKey(k), Record{Note: &k.value}) })
	return h
}

func (h *DB) newRecords() records {
	return records{
		runs:    newJobIndex(h.limits.RunsPerJob, h.limits.Runs, h.evictRun),
		missed:  newJobIndex(h.limits.MissedPerJob, h.limits.Missed, func(k *record[Missed]) { h.evict(missedKey(k), Record{Missed: &k.value}) }),
		started: startedRuns{byID: make(map[string]*record[Run]), byJob: make(map[string][]*record[Run])},
	}
}

// recordsOf returns the indexes for a value of record.origin.
func (h *DB) recordsOf(origin string) *records {
	if origin == "" {
		return &h.own
	}
	return &h.others.records
}

// change makes a change under the lock unless the store is closed.
func (h *DB) change(do func()) error {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.closed {
		return ErrClosed
	}
	do()
	return nil
}

// changeDurably is change followed by Flush. If only Flush fails, the change is in effect in memory.
func (h *DB) changeDurably(do func()) error {
	if err := h.change(do); err != nil {
		return err
	}
	return h.Flush(context.Background())
}

// Starting is a run whose process is about to start, with a value for SetValue unless Name is "".
type Starting struct {
	Run
	Name  string `json:"value_name,omitempty"`
	Value []byte `json:"value,omitempty"`
}

// AddStarting notes runs for the next agent, which sees them as if they had been passed to AddStarted. AddStarted,
// AddRun or DropStarted replaces the note. It waits until the notes would survive a crash of this process, and
// with sync also one of the machine, like Flush. After a failed write it does not wait for that, because the
// writer retries by itself.
func (h *DB) AddStarting(ctx context.Context, runs []Starting, sync bool) error {
	err := h.change(func() {
		for i := range runs {
			s := &runs[i]
			if s.Name != "" {
				h.setValue(s.Name, s.Value)
			}
			if h.writer == nil {
				continue
			}
			h.starting[s.ID] = &s.Run
			if h.writer.put(key{bucketStarted, s.ID}, &s.Run); !sync {
				h.writer.wal.add(s)
			}
		}
		sync = sync && h.writer != nil && !h.writer.pending.failed
	})
	if err != nil || !sync {
		h.writer.awaitWAL()
		return err
	}
	return h.Flush(ctx)
}

// AddStarted records a run in progress. If the agent dies, the next one finds it in Started while its
// process exists, otherwise it is recorded as Lost. AddRun or DropStarted ends it.
func (h *DB) AddStarted(run Run) error {
	run.Output = nil
	return h.change(func() {
		k := &record[Run]{number: h.nextNumber(), value: run}
		h.own.started.add(k)
		delete(h.starting, run.ID)
		h.writer.put(key{bucketStarted, run.ID}, &k.value)
		if run.Process != nil {
			h.writer.writeAhead(&k.value)
		}
		h.dropMissed(&k.value)
		h.publish(Entry{Number: k.number, Run: &k.value})
	})
}

// nextNumber returns the number of the next record; mu is held.
func (h *DB) nextNumber() uint64 {
	if h.number++; h.number%(numberGap/2) == 0 {
		h.writer.requestCommit()
	}
	return h.number
}

// DropStarted ends a run that leaves no record.
func (h *DB) DropStarted(id string) error {
	return h.change(func() {
		if k := h.own.started.end(id); k != nil {
			h.publish(Entry{Number: h.nextNumber(), Run: &Run{ID: id, Job: k.value.Job}, Dropped: true})
		}
		delete(h.starting, id)
		h.writer.delete(key{bucketStarted, id})
		h.writer.writeAhead(&Run{ID: id})
	})
}

// AddRun records a finished run. An inferred one is dropped if a better record of it has arrived.
func (h *DB) AddRun(run Run) error {
	output := LastOutput(run.Output)
	run.Output = nil
	return h.change(func() {
		if run.Inferred && h.outdated(&record[Run]{value: run}) {
			return
		}
		h.dropOthers(&run)
		k := h.endRun(run, output)
		h.writer.writeAhead(&k.value)
		h.dropMissed(&k.value)
		h.publish(Entry{Number: k.number, Run: &k.value})
		h.sweep()
	})
}

// endRun replaces a started run of this node by its final record; mu is held.
func (h *DB) endRun(run Run, output []Line) *record[Run] {
	h.own.started.end(run.ID)
	delete(h.starting, run.ID)
	h.writer.delete(key{bucketStarted, run.ID})
	k := &record[Run]{number: h.nextNumber(), value: run}
	if run.Unreported {
		h.setUnreported(run.ID, &k.value)
	}
	h.keepRun(k, output)
	return k
}

// keepRun stores an ended run of any node; mu is held.
func (h *DB) keepRun(k *record[Run], output []Line) {
	h.writer.put(runKey(k), &k.value)
	h.feed(Record{Run: &k.value})
	if len(output) > 0 {
		k.hasOutput = true
		h.outputs.add(k.value.ID, output)
		h.writer.put(key{bucketOutput, k.value.ID}, output)
	}
	h.recordsOf(k.origin).runs.add(k.value.Job, k) // last, because it can be too old to be kept
}

func (h *DB) evictRun(k *record[Run]) {
	h.outputs.drop(k.value.ID)
	h.evict(runKey(k), Record{Run: &k.value})
	h.writer.delete(key{bucketOutput, k.value.ID})
}

// Reported clears pending notifications; keys are run IDs and ReportKeys.
func (h *DB) Reported(keys ...string) {
	_ = h.change(func() {
		for _, name := range keys {
			h.setUnreported(name, nil)
		}
	})
}

// AddMissed records a firing that did not run. It reports false if it has a run or such a record already.
func (h *DB) AddMissed(missed Missed) (added bool) {
	_ = h.change(func() {
		same := func(k *record[Missed]) bool { return k.value.Same(&missed) }
		if h.ran(&missed) || slices.ContainsFunc(h.own.missed.of(missed.Job), same) || slices.ContainsFunc(h.others.missed.of(missed.Job), same) {
			return
		}
		added = true
		k := &record[Missed]{number: h.nextNumber(), value: missed}
		if missed.Unreported {
			h.setUnreported(missed.ReportKey(), &k.value)
		}
		h.keepMissed(k)
		h.publish(Entry{Number: k.number, Missed: &k.value})
		h.sweep()
	})
	return added
}

// keepMissed stores a missed firing of any node; mu is held.
func (h *DB) keepMissed(k *record[Missed]) {
	h.writer.put(missedKey(k), &k.value)
	h.feed(Record{Missed: &k.value})
	h.recordsOf(k.origin).missed.add(k.value.Job, k)
}

// sweep drops what is too old, once in a while; mu is held.
func (h *DB) sweep() {
	if h.limits.Age <= 0 {
		return
	}
	now := h.now()
	if !h.swept.IsZero() && now.Sub(h.swept) < sweepEvery {
		return
	}
	h.swept = now
	oldest := now.Add(-h.limits.Age)
	for _, r := range []records{h.own, h.others.records} {
		r.runs.expire(func(run *Run) bool { return run.FinishedAt.Before(oldest) })
		r.missed.expire(func(x *Missed) bool { return x.At.Before(oldest) })
	}
	for _, index := range []*jobIndex[Note]{h.notes.general, h.notes.ofJobs} {
		index.expire(func(n *Note) bool { return n.At.Before(oldest) })
	}
	h.expireAlarms(oldest)
}
