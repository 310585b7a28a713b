package history

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/hex"
	"encoding/json"
	"slices"
	"strings"
	"time"
)

// Limits bound what a DB keeps.
type Limits struct {
	RunsPerJob   int
	Runs         int // of all jobs
	MissedPerJob int
	Missed       int // of all jobs
	Output       int // bytes of output lines of all runs, in memory

	// Age is how long runs and missed firings are kept; 0: forever. A job always keeps its newest records, and its
	// newest success.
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

// DB stores runs, missed firings and annotations. Its exported fields give access to the other kinds of data, such as
// alarms and pauses. All methods are safe for concurrent use, and wait for the disk only if their comment says so.
// After Close, methods that change the DB return ErrClosed or have no effect.
type DB struct {
	Alarms  *Alarms
	Pauses  *Pauses
	LocalKV *LocalKV
	Replica *Replica

	*changes
	limits      Limits
	records     *recordSet
	annotations annotations
	silences    *decisionList[Silence]
	starting    map[string]*Run // by ID; see AddStarting
	unreported  map[string]any  // bucketUnreported; the records of an earlier agent are json.RawMessage
	replayed    []Record        // the records of the previous agent's log, until Feed
	aged        retentionClock
	swept       time.Time // when records were last checked for their age
}

// NewMemory returns an empty DB without a file, with the default limits.
func NewMemory() *DB { return NewMemoryWith(DefaultLimits(), time.Now) }

// NewMemoryWith returns an empty DB without a file; now is the clock used to age records.
func NewMemoryWith(limits Limits, now func() time.Time) *DB {
	var replicaID [8]byte
	rand.Read(replicaID[:]) // never fails
	c := &changes{now: now, replicaID: hex.EncodeToString(replicaID[:])}
	annotations := newAnnotations(c)
	h := &DB{
		Alarms:  &Alarms{changes: c, limit: limits.Runs, byKey: make(map[string]*storedAlarm)},
		Pauses:  &Pauses{changes: c, own: make(map[string]Pause), ended: make(map[string][]Span), cluster: make(map[string]ClusterPause)},
		LocalKV: &LocalKV{changes: c, byName: make(map[string][]byte)},
		changes: c, limits: limits, records: newRecordSet(c, annotations, limits), annotations: annotations,
		starting: make(map[string]*Run), unreported: make(map[string]any),
	}
	h.silences = &decisionList[Silence]{kv: h.LocalKV, name: silencesValue}
	h.Pauses.planned = &decisionList[PlannedPeriod]{kv: h.LocalKV, name: plannedValue}
	h.Replica = &Replica{changes: c, records: h.records, annotations: h.annotations, alarms: h.Alarms, sweep: h.sweep, marks: make(map[string]watermark)}
	return h
}

// ReplicaID returns the random ID that identifies this replica in the cluster, and the number of its newest change.
// Files and messages call the ID an origin.
func (h *DB) ReplicaID() (id string, number uint64) {
	h.mu.RLock()
	defer h.mu.RUnlock()
	return h.replicaID, h.number
}

// Starting is a run whose process is about to start. If Name is not empty, AddStarting also stores Value under that
// name in the LocalKV. The scheduler uses this to write its journal entry together with the run.
type Starting struct {
	Run
	Name  string `json:"value_name,omitempty"`
	Value []byte `json:"value,omitempty"`
}

// AddStarting records runs that are about to start. After a crash, the next agent treats them as if they had been
// passed to AddStarted. AddStarted, AddRun or DropStarted replaces such a record. AddStarting waits until the records
// would survive a crash of this process or, if sync is set, of the machine. If the records cannot be stored, it
// advances the marker instead. It does not wait for a sync while a write is overdue.
func (h *DB) AddStarting(ctx context.Context, runs []Starting, sync bool) error {
	err := h.change(func() {
		if sync && h.writer != nil && h.writer.overdue {
			h.writer.pending.grants = true
			sync = false
		}
		for i := range runs {
			s := &runs[i]
			if s.Name != "" {
				h.LocalKV.set(s.Name, s.Value)
			}
			if h.writer == nil {
				continue
			}
			h.starting[s.ID] = &s.Run
			h.writer.put(key{bucketStarted, s.ID}, &s.Run)
		}
	})
	if err != nil || h.writer == nil {
		return err
	}
	if !sync {
		h.writer.awaitWAL()
		return nil
	}
	return h.flushGrants(ctx)
}

// AwaitWAL waits until the changes so far would survive a crash of this process. If the disk hangs, it returns after a
// second at most.
func (h *DB) AwaitWAL() {
	if h.writer != nil {
		h.writer.awaitWAL()
	}
}

// AddStarted records a run in progress, until AddRun or DropStarted ends the run. If the agent dies, the next agent
// finds the run in Started if its process still exists, and otherwise records the run as Lost.
func (h *DB) AddStarted(run Run) error {
	run.Output = nil
	return h.change(func() {
		run.FollowsSuccess, run.RenamedFrom = h.records.hasSuccess(&run), h.Names().Naming(run.Job).From
		k := &record[Run]{number: h.nextNumber(), value: run}
		k.arrival = h.nextArrival()
		h.records.own.started.add(k)
		h.touch(run.Node, run.Job)
		h.writer.put(key{bucketStarted, run.ID}, &k.value)
		if run.Process != nil {
			h.writer.appendSoon()
		}
		delete(h.starting, run.ID)
		h.records.dropMissed(&k.value)
		h.publish(Entry{Number: k.number, Run: &k.value})
	})
}

// DropStarted ends a run that leaves no record.
func (h *DB) DropStarted(id string) error {
	return h.change(func() {
		if k := h.records.own.started.end(id); k != nil {
			h.publish(Entry{Number: h.nextNumber(), Run: &Run{ID: id, Job: k.value.Job}, Dropped: true})
			h.addTombstone(&k.value)
		}
		delete(h.starting, id)
		h.writer.delete(key{bucketStarted, id})
		h.writer.appendSoon()
	})
}

// AddRun records a finished run, unless a better record of the same run has already arrived.
func (h *DB) AddRun(run Run) error {
	output := LastOutput(run.Output)
	run.Output = nil
	return h.change(func() {
		k := h.endRun(run, output)
		if k == nil {
			return
		}
		h.writer.appendSoon()
		h.publish(Entry{Number: k.number, Run: &k.value})
		h.sweep()
	})
}

// endRun replaces the records of a run with the final record. It returns nil if a better record is known; mu is held.
func (h *DB) endRun(run Run, output []Line) *record[Run] {
	if !run.Inferred {
		h.records.own.started.end(run.ID)
		delete(h.starting, run.ID)
		h.writer.delete(key{bucketStarted, run.ID})
	}
	if run.Certainty() != ResultSeen && h.records.outdated(&record[Run]{value: run}) {
		return nil
	}
	run.FollowsSuccess, run.RenamedFrom = false, h.Names().Naming(run.Job).From
	h.records.dropOthers(&run)
	h.records.dropMissed(&run)
	k := &record[Run]{number: h.nextNumber(), value: run}
	if run.Unreported {
		h.setUnreported(run.ID, &k.value)
	}
	h.records.keepRun(k, output)
	return k
}

// Reported clears pending notifications; keys are run IDs and ReportKeys.
func (h *DB) Reported(keys ...string) {
	_ = h.change(func() {
		for _, name := range keys {
			delete(h.unreported, name)
			h.writer.delete(key{bucketUnreported, name})
		}
	})
}

// setUnreported notes that the report of a record is pending; mu is held.
func (h *DB) setUnreported(name string, value any) {
	h.unreported[name] = value
	h.writer.put(key{bucketUnreported, name}, value)
}

// Unreported returns the runs and missed firings whose notifications were still pending when an earlier agent stopped,
// including the runs that were lost with that agent.
func (h *DB) Unreported() (runs []Run, missed []Missed, err error) {
	h.mu.RLock()
	defer h.mu.RUnlock()
	for name, value := range h.unreported {
		data, fromEarlierAgent := value.(json.RawMessage)
		if !fromEarlierAgent {
			continue
		}
		if strings.HasPrefix(name, "missed ") {
			err = cmp.Or(err, appendJSON(&missed, data))
		} else {
			err = cmp.Or(err, appendJSON(&runs, data))
		}
	}
	slices.SortFunc(runs, func(a, b Run) int { return cmp.Or(a.StartedAt.Compare(b.StartedAt), strings.Compare(a.ID, b.ID)) })
	slices.SortFunc(missed, func(a, b Missed) int { return cmp.Or(a.Firing.Compare(b.Firing), strings.Compare(a.Job, b.Job)) })
	return runs, missed, err
}

// AddMissed records a firing that did not run. It returns false if the firing is already recorded as run or as missed.
func (h *DB) AddMissed(missed Missed) (added bool) {
	_ = h.change(func() {
		coversAll := func(known *Missed) bool { return known.same(&missed) && known.Covers(missed.Oldest()) }
		// An outcome that is still in a state is published again after a restart, perhaps under a new host name.
		isRepeat := func(own *record[Missed]) bool {
			return h.isOwnOf(own.replicaID, missed.Node) && own.value.Firing.Equal(missed.Firing) && own.value.Covers(missed.Oldest())
		}
		isKnown := h.records.hasMissed(missed.Job, coversAll) || slices.ContainsFunc(h.records.own.missed.of(missed.Job), isRepeat)
		if isKnown || h.records.disproved(&missed) {
			return
		}
		added, missed.RenamedFrom = true, h.Names().Naming(missed.Job).From
		k := &record[Missed]{number: h.nextNumber(), value: missed}
		if missed.Unreported {
			h.setUnreported(missed.ReportKey(), &k.value)
		}
		h.records.keepMissed(k)
		h.publish(Entry{Number: k.number, Missed: &k.value})
		h.sweep()
	})
	return added
}
