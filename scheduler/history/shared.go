package history

import (
	"cmp"
	"crypto/rand"
	"encoding/binary"
	"encoding/hex"
	"fmt"
	"iter"
	"maps"
	"slices"
	"strings"
	"time"
)

// Entry is one change to the records of a store, as the nodes of a cluster exchange it.
type Entry struct {
	Number uint64 `json:"n"` // grows from entry to entry of one store
	// Run is a run that goes on, without an Outcome, or one that has ended.
	Run    *Run    `json:"run,omitempty"`
	Missed *Missed `json:"missed,omitempty"`
	// Output is the end of the output of a run that did not succeed, so that it can be
	// read when its node is gone.
	Output []Line `json:"output,omitempty"`
	// Dropped: Run has ended and leaves no record.
	Dropped bool `json:"dropped,omitempty"`
	// Skipped is a firing that was not to run, for example because its job is paused. It is
	// told and not kept.
	Skipped *Missed `json:"skipped,omitempty"`
	// Open is a firing that was due and that no node has settled. It is told and not kept.
	Open *Missed `json:"open,omitempty"`
	// Alarm is what is known of one thing that is watched.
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
	// Whole: Running lists the IDs of all runs of the store that go on.
	Whole   bool     `json:"whole,omitempty"`
	Running []string `json:"running,omitempty"`
}

// ClusterPause is the newest decision on whether a job is paused on all nodes.
type ClusterPause struct {
	Pause
	Revision uint64 `json:"revision"` // the highest one that was known when it was made, plus one
	Over     bool   `json:"over,omitempty"`
}

// compare orders the decisions on one job in the same way on all nodes.
func (p ClusterPause) compare(q ClusterPause) int {
	return cmp.Or(cmp.Compare(p.Revision, q.Revision), p.Since.Compare(q.Since), p.Until.Compare(q.Until),
		cmp.Compare(p.By+"\x00"+p.Note, q.By+"\x00"+q.Note))
}

// others are the records of the other nodes, and what all nodes have decided together.
type others struct {
	runs    *shelf[*kept[Run]]
	missed  *shelf[*kept[Missed]]
	started startedRuns
	marks   map[string]mark         // by origin
	pauses  map[string]ClusterPause // by Pause.key

	patterns []Pause // those of pauses that are about many jobs and not over
}

// decide keeps the newest decision on a pause.
func (o *others) decide(p ClusterPause) {
	o.pauses[p.key()] = p
	if !p.Pattern {
		return
	}
	o.patterns = slices.DeleteFunc(o.patterns, func(q Pause) bool { return q.Job == p.Job })
	if !p.Over {
		o.patterns = append(o.patterns, p.Pause)
	}
}

// mark says how much is known of the records of one origin.
type mark struct {
	Node string `json:"node"`
	Upto uint64 `json:"upto"`
}

func newOthers(limits Limits) others {
	o := others{
		runs:    newShelf[*kept[Run]](limits.RunsPerJob, limits.Runs),
		missed:  newShelf[*kept[Missed]](limits.MissedPerJob, limits.Missed),
		started: newStartedRuns(),
		marks:   make(map[string]mark),
		pauses:  make(map[string]ClusterPause),
	}
	o.runs.compare = func(a, b *kept[Run]) int { return compareRuns(&a.value, &b.value) }
	o.missed.compare = func(a, b *kept[Missed]) int { return compareMissed(&a.value, &b.value) }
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

// recent holds the newest changes of this store, so that peers that are up to date can be
// told of them without a search.
type recent struct {
	entries []Entry
	before  uint64 // the number of the newest change that is not in entries
	changed func() // called after each change, with the lock held; nil: nobody listens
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
		n := copy(r.entries, r.entries[recentKept/2:])
		clear(r.entries[n:])
		r.entries = r.entries[:n]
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

// OnChange makes the store call changed after every change to what other nodes are told.
// It must not block and not call the store.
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

// Marks tells for each origin up to which number this store has its changes.
func (m *Memory) Marks() map[string]uint64 {
	m.mu.RLock()
	defer m.mu.RUnlock()
	marks := map[string]uint64{m.origin: m.next}
	for origin, k := range m.others.marks {
		marks[origin] = k.Upto
	}
	return marks
}

// Batch returns the changes of an origin after a number, at most about limit bytes of JSON:
// then Upto is less than what Marks tells.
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
		for k := range m.going(origin) {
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

// Newest returns the runs of this store that go on, and as many of its newest changes as fit
// into about limit bytes of JSON.
func (m *Memory) Newest(limit int) Batch {
	m.mu.RLock()
	defer m.mu.RUnlock()
	b := Batch{Origin: m.origin, Upto: m.next, Whole: true}
	entries := m.recent.entries
	if len(entries) < recentKept/2 {
		entries = m.search(m.origin, 0, m.next)
	}
	for k := range m.going(m.origin) {
		b.Running = append(b.Running, k.value.ID)
		e := m.outgoing(Entry{Number: k.number, Run: &k.value})
		if limit -= e.size(); limit > 0 {
			b.Entries = append(b.Entries, e)
		}
	}
	slices.Sort(b.Running)
	for _, e := range slices.Backward(entries) {
		if e.Run != nil && e.Run.Outcome == "" && !e.Dropped {
			continue // it is there if it goes on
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

// going iterates over the runs of an origin that go on; mu is held.
func (m *Memory) going(origin string) iter.Seq[*kept[Run]] {
	started := &m.others.started
	if origin == m.origin {
		started, origin = &m.started, ""
	}
	return func(yield func(*kept[Run]) bool) {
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
	for k := range m.going(origin) {
		if k.number > after && k.number <= upto {
			entries = append(entries, Entry{Number: k.number, Run: &k.value})
		}
	}
	runs, missed := m.others.runs, m.others.missed
	if origin == m.origin {
		runs, missed, origin = m.runs, m.missed, ""
	}
	for _, r := range runs.racks {
		for _, k := range r.items {
			if k.number > after && k.number <= upto && k.origin == origin {
				entries = append(entries, Entry{Number: k.number, Run: &k.value})
			}
		}
	}
	for _, r := range missed.racks {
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
	if r := e.Run; r != nil {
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

// Merge takes in what another store has recorded, and returns the entries that were new.
// missing: changes before the batch have not arrived, and must be asked for. Merging a batch
// again, or batches in another order, gives the same records.
func (m *Memory) Merge(b Batch) (news []Entry, missing bool) {
	_ = m.change(func() { // a closed store takes nothing
		if b.Origin == m.origin || b.Origin == "" {
			return
		}
		known := m.others.marks[b.Origin]
		for _, e := range b.Entries {
			if e.Number > known.Upto && m.take(b.Origin, e) {
				news = append(news, e)
			}
		}
		if b.Whole && b.Upto >= known.Upto {
			for _, k := range slices.Collect(m.going(b.Origin)) {
				if _, on := slices.BinarySearch(b.Running, k.value.ID); !on && k.number <= b.Upto {
					m.endShared(k.value.ID)
				}
			}
		}
		if missing = known.Upto < b.After; !missing && b.Upto > known.Upto {
			m.setMark(b.Origin, mark{b.Node, b.Upto})
		}
		m.sweep()
	})
	return news, missing
}

func (m *Memory) setMark(origin string, k mark) {
	m.others.marks[origin] = k
	m.journal.shared("h"+origin, &k)
}

// take takes in one entry of another store, and reports whether it was news; mu is held.
func (m *Memory) take(origin string, e Entry) bool {
	switch {
	case e.Skipped != nil, e.Open != nil:
		return true
	case e.Missed != nil:
		return m.takeMissed(&kept[Missed]{origin: origin, number: e.Number, value: *e.Missed})
	case e.Alarm != nil:
		return m.takeAlarm(&kept[Alarm]{origin: origin, number: e.Number, value: *e.Alarm})
	case e.Run == nil:
		return false
	case e.Dropped:
		return m.endShared(e.Run.ID)
	}
	run := *e.Run
	k := &kept[Run]{origin: origin, number: e.Number, value: run}
	same := func(other *kept[Run]) bool { return other.value.ID == run.ID }
	if slices.ContainsFunc(m.runs.last(run.Job, m.limits.RunsPerJob), same) || m.started.byID[run.ID] != nil {
		return false // the other store began as a copy of this one
	}
	known := func(other *kept[Run]) bool { return same(other) && !replaces(k, other) }
	if slices.ContainsFunc(m.others.started.byJob[run.Job], known) || slices.ContainsFunc(m.others.runs.last(run.Job, m.limits.RunsPerJob), known) {
		return false
	}
	m.endShared(run.ID)
	m.others.runs.remove(run.Job, same, m.forgetShared) // it had been taken for lost
	m.journal.shared(sharedKey("r", origin, e.Number), &k.value)
	if run.Outcome == "" {
		m.others.started.add(k)
	} else {
		if output := lastOutput(e.Output); len(output) > 0 {
			m.outputs.add(run.ID, output)
			m.journal.shared("o"+run.ID, output)
		}
		m.others.runs.add(run.Job, k, m.forgetShared) // last, because it can be too old to be kept
	}
	m.dropMissed(&k.value)
	return true
}

// replaces reports whether a record of a run is newer than another one. That a run is lost says
// only that its end is not known.
func replaces(k, other *kept[Run]) bool {
	ended, lost := k.value.Outcome != "", k.value.Outcome == Lost
	switch {
	case ended && other.value.Outcome == "":
		return true
	case ended && lost != (other.value.Outcome == Lost):
		return !lost
	}
	return k.number > other.number
}

// takeMissed takes in a missed firing of another store. Of several records of one firing, all
// nodes keep the same; mu is held.
func (m *Memory) takeMissed(k *kept[Missed]) bool {
	x := &k.value
	earlier := func(other *kept[Missed]) bool { return other.value.same(x) && compareMissed(&other.value, x) <= 0 }
	if m.ran(x) || slices.ContainsFunc(m.others.missed.last(x.Job, m.limits.MissedPerJob), earlier) {
		return false
	}
	m.others.missed.remove(x.Job, func(other *kept[Missed]) bool { return other.value.same(x) }, m.forgetSharedMissed)
	m.journal.shared(sharedKey("m", k.origin, k.number), x)
	m.others.missed.add(x.Job, k, m.forgetSharedMissed)
	return true
}

// endShared forgets that a run of another node goes on; mu is held.
func (m *Memory) endShared(id string) bool {
	k := m.others.started.end(id)
	if k == nil {
		return false
	}
	m.journal.shared(sharedKey("r", k.origin, k.number), nil)
	return true
}

func (m *Memory) forgetShared(k *kept[Run]) {
	m.outputs.drop(k.value.ID)
	m.journal.shared(sharedKey("r", k.origin, k.number), nil)
	m.journal.shared("o"+k.value.ID, nil)
}

func (m *Memory) forgetSharedMissed(k *kept[Missed]) {
	m.journal.shared(sharedKey("m", k.origin, k.number), nil)
}

// Lose records runs of other nodes as lost that go on according to their last record, if the store
// that has recorded them is over. It returns the lost runs.
func (m *Memory) Lose(over func(node, origin string) bool) (lost []Run) {
	_ = m.change(func() {
		for _, k := range slices.Collect(maps.Values(m.others.started.byID)) {
			if !over(k.value.Node, k.origin) {
				continue
			}
			run := k.value
			run.Outcome, run.FinishedAt = Lost, run.StartedAt
			run.FailReason = "the agent ended while the job was running"
			m.take(k.origin, Entry{Number: k.number, Run: &run})
			lost = append(lost, run)
		}
	})
	return lost
}

// dropMissed removes the records that say a firing was missed, since it ran; mu is held.
func (m *Memory) dropMissed(run *Run) {
	wrong := func(k *kept[Missed]) bool { return k.value.disproved(run) }
	m.missed.remove(run.Job, wrong, m.journal.forgotMissed)
	m.others.missed.remove(run.Job, wrong, m.forgetSharedMissed)
}

// disproved reports whether a run of the same job shows that the firing was not missed.
func (x *Missed) disproved(run *Run) bool {
	return x.Count == 0 && x.Firing.Equal(run.Firing) && !run.Firing.IsZero() && (x.once() || x.Node == run.Node)
}

// Covers reports whether the record is about a firing, perhaps among others.
func (x *Missed) Covers(firing time.Time) bool {
	return x.Firing.Equal(firing) || x.Count > 0 && !firing.Before(x.First) && firing.Before(x.Firing)
}

// once is Once, also for a record of version 0.1, which did not have it.
func (x *Missed) once() bool { return x.Once || x.Code == "unclaimed" }

// same reports whether two records of a job are about one missed firing.
func (x *Missed) same(y *Missed) bool {
	return x.Firing.Equal(y.Firing) && (x.once() && y.once() || x.Node == y.Node)
}

// compareMissed orders the missed firings of a job.
func compareMissed(a, b *Missed) int {
	return cmp.Or(a.Firing.Compare(b.Firing), a.At.Compare(b.At), cmp.Compare(a.Node, b.Node))
}

// Settled reports whether a node has recorded what became of a firing: a run, or that it was
// missed.
func (m *Memory) Settled(job string, firing time.Time) bool {
	m.mu.RLock()
	defer m.mu.RUnlock()
	missed := func(k *kept[Missed]) bool { return k.value.Covers(firing) }
	return m.ran(&Missed{Job: job, Firing: firing, Once: true}) ||
		slices.ContainsFunc(m.others.missed.last(job, m.limits.MissedPerJob), missed) ||
		slices.ContainsFunc(m.missed.last(job, m.limits.MissedPerJob), missed)
}

// ran reports whether a run is known that shows that a firing was not missed; mu is held.
func (m *Memory) ran(x *Missed) bool {
	same := func(k *kept[Run]) bool { return x.disproved(&k.value) }
	return slices.ContainsFunc(m.started.byJob[x.Job], same) ||
		slices.ContainsFunc(m.others.started.byJob[x.Job], same) ||
		slices.ContainsFunc(m.runs.last(x.Job, m.limits.RunsPerJob), same) ||
		slices.ContainsFunc(m.others.runs.last(x.Job, m.limits.RunsPerJob), same)
}

// Attempt returns the newest attempt of a firing, ended or running, on any node or only on the one named;
// nil if none is known.
func (m *Memory) Attempt(job string, firing time.Time, node string) *Run {
	m.mu.RLock()
	defer m.mu.RUnlock()
	var newest *Run
	for _, runs := range [][]*kept[Run]{
		m.runs.last(job, m.limits.RunsPerJob), m.others.runs.last(job, m.limits.RunsPerJob), m.started.byJob[job], m.others.started.byJob[job],
	} {
		for _, k := range runs {
			if r := &k.value; r.Firing.Equal(firing) && (node == "" || r.Node == node) && (newest == nil || compareAttempts(newest, r) < 0) {
				newest = r
			}
		}
	}
	if newest == nil {
		return nil
	}
	return new(*newest)
}

// compareAttempts orders the runs of one firing. Numbers come before times, because clocks differ. An attempt
// that started comes after the record that it was given up.
func compareAttempts(a, b *Run) int {
	return cmp.Or(a.Repeat.Compare(b.Repeat), cmp.Compare(a.Attempt, b.Attempt), a.StartedAt.Compare(b.StartedAt), compareRuns(a, b))
}

// Running returns the runs of a job that have not ended, on any node.
func (m *Memory) Running(job string) []Run {
	m.mu.RLock()
	defer m.mu.RUnlock()
	return slices.Concat(values(m.started.byJob[job]), values(m.others.started.byJob[job]))
}

// Ran reports whether a run of a firing is known: on any node, or only on the one named.
func (m *Memory) Ran(job string, firing time.Time, node string) bool {
	m.mu.RLock()
	defer m.mu.RUnlock()
	return m.ran(&Missed{Job: job, Firing: firing, Node: node, Once: node == ""})
}

// ClusterRuns returns the last n ended runs of a job on any node, oldest first.
func (m *Memory) ClusterRuns(job string, n int) []Run {
	m.mu.RLock()
	defer m.mu.RUnlock()
	all := slices.Concat(values(m.runs.last(job, n)), values(m.others.runs.last(job, n)))
	slices.SortFunc(all, func(a, b Run) int { return compareRuns(&a, &b) })
	return all[max(0, len(all)-n):]
}

// ClusterMissed returns the last n missed firings of a job, oldest first, each once.
func (m *Memory) ClusterMissed(job string, n int) []Missed {
	m.mu.RLock()
	defer m.mu.RUnlock()
	all := slices.Concat(values(m.missed.last(job, n)), values(m.others.missed.last(job, n)))
	slices.SortFunc(all, func(a, b Missed) int { return compareMissed(&a, &b) })
	all = slices.CompactFunc(all, func(a, b Missed) bool { return a.same(&b) })
	return all[max(0, len(all)-n):]
}

// ClusterStarted returns the runs that go on at any node, by their start.
func (m *Memory) ClusterStarted() []Run {
	runs := m.Started()
	m.mu.RLock()
	defer m.mu.RUnlock()
	for _, k := range m.others.started.byID {
		runs = append(runs, k.value)
	}
	slices.SortFunc(runs, func(a, b Run) int { return cmp.Or(a.StartedAt.Compare(b.StartedAt), cmp.Compare(a.ID, b.ID)) })
	return runs
}

// PauseEverywhere pauses a job on all nodes, or ends its pauses on all nodes, and returns
// the decision, to be told to them.
func (m *Memory) PauseEverywhere(pause Pause, over bool) (ClusterPause, error) {
	pause.Everywhere = true
	var p ClusterPause
	err := m.change(func() {
		p = ClusterPause{Pause: pause, Revision: m.others.pauses[pause.key()].Revision + 1, Over: over}
		m.takePause(p)
	})
	return p, err
}

// MergePauses takes in decisions of other nodes and returns those that are in effect now and
// were not before.
func (m *Memory) MergePauses(pauses []ClusterPause) (news []ClusterPause) {
	_ = m.change(func() {
		for _, p := range pauses {
			if known, ok := m.others.pauses[p.key()]; !ok || p.compare(known) > 0 {
				m.takePause(p)
				news = append(news, p)
			}
		}
	})
	return news
}

func (m *Memory) takePause(p ClusterPause) {
	m.others.decide(p)
	m.journal.shared("p"+p.key(), &p)
	if _, here := m.pauses[p.Job]; here && p.Over && !p.Pattern {
		delete(m.pauses, p.Job)
		m.journal.paused(p.Job, nil)
	}
}

// ClusterPauses returns the newest decision on each job that was ever paused on all nodes.
func (m *Memory) ClusterPauses() []ClusterPause {
	m.mu.RLock()
	defer m.mu.RUnlock()
	all := make([]ClusterPause, 0, len(m.others.pauses))
	for _, p := range m.others.pauses {
		all = append(all, p)
	}
	slices.SortFunc(all, func(a, b ClusterPause) int { return strings.Compare(a.key(), b.key()) })
	return all
}

// sharedKey returns the key of a record of another node in the file.
func sharedKey(kind, origin string, number uint64) string {
	return kind + origin + string(binary.BigEndian.AppendUint64(nil, number))
}

// sharedKeyOf reads what sharedKey wrote.
func sharedKeyOf(key []byte) (origin string, number uint64, err error) {
	if len(key) < 9 {
		return "", 0, fmt.Errorf("%w: record %q", ErrDamaged, key)
	}
	cut := len(key) - 8
	return string(key[1:cut]), binary.BigEndian.Uint64(key[cut:]), nil
}
