package history

import (
	"container/list"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/yacron2/yacron2/scheduler/slots"
)

// Memory is a Store without persistence.
type Memory struct {
	limits Limits
	now    func() time.Time

	// journal receives every change, under mu. It may be nil.
	journal journal

	mu      sync.RWMutex // guards what follows
	origin  string       // names this store to the other nodes
	next    uint64       // number of the newest record
	runs    *jobIndex[*record[Run]]
	missed  *jobIndex[*record[Missed]]
	started startedRuns
	outputs outputs
	pauses  map[string]Pause
	others  others
	recent  recent
	owed    map[string]Owed // by job
	alarms  map[string]*record[Alarm]
	sheets  []slots.Sheet
	watch   Watch
	until   func() time.Time // see OnCommit; may be nil
	swept   time.Time        // when records were last checked for their age
	closed  bool
}

// record is a value with its sequence number, which is per origin.
type record[T any] struct {
	origin string // "" for this store's own
	number uint64
	value  T
}

// journal persists the changes to a Memory.
type journal interface {
	started(run *Run)
	dropped(id string) // a started run ended without a record
	ran(run *record[Run], output []Line)
	forgotRun(run *record[Run])
	missed(missed *record[Missed])
	forgotMissed(missed *record[Missed])
	paused(job string, pause *Pause) // nil: no more
	// shared receives every change to the records of other nodes, and to what is owed; a nil value
	// deletes.
	shared(key string, value any)
	// unreported stores a pending notification by key; a nil value marks it as done.
	unreported(key string, value any)
	// progressed signals that the change number or Watch.Until must be written.
	progressed()
}

// noJournal discards all changes.
type noJournal struct{}

func (noJournal) started(*Run)                 {}
func (noJournal) dropped(string)               {}
func (noJournal) ran(*record[Run], []Line)     {}
func (noJournal) forgotRun(*record[Run])       {}
func (noJournal) missed(*record[Missed])       {}
func (noJournal) forgotMissed(*record[Missed]) {}
func (noJournal) paused(string, *Pause)        {}
func (noJournal) shared(string, any)           {}
func (noJournal) unreported(string, any)       {}
func (noJournal) progressed()                  {}

// sweepEvery is how often records are checked for their age.
const sweepEvery = time.Hour

// NewMemory returns an empty Memory with the default limits.
func NewMemory() *Memory { return NewMemoryWith(DefaultLimits(), time.Now) }

// NewMemoryWith returns an empty Memory; now is the clock used to age records.
func NewMemoryWith(limits Limits, now func() time.Time) *Memory {
	return &Memory{
		limits:  limits,
		now:     now,
		journal: noJournal{},
		origin:  newOrigin(),
		others:  newOthers(limits),
		runs:    newJobIndex[*record[Run]](limits.RunsPerJob, limits.Runs),
		missed:  newJobIndex[*record[Missed]](limits.MissedPerJob, limits.Missed),
		started: newStartedRuns(),
		outputs: outputs{limit: limits.Output, byID: make(map[string]*list.Element)},
		pauses:  make(map[string]Pause),
		owed:    make(map[string]Owed),
		alarms:  make(map[string]*record[Alarm]),
	}
}

// change makes a change under the lock unless the store is closed.
func (m *Memory) change(do func()) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.closed {
		return ErrClosed
	}
	do()
	return nil
}

// AddStarted implements Store.
func (m *Memory) AddStarted(run Run) error {
	run.Output = nil
	return m.change(func() {
		k := &record[Run]{number: m.number(), value: run}
		m.started.add(k)
		m.journal.started(&k.value)
		m.dropMissed(&k.value)
		m.share(Entry{Number: k.number, Run: &k.value})
	})
}

// Started implements Store.
func (m *Memory) Started() []Run {
	m.mu.RLock()
	defer m.mu.RUnlock()
	runs := make([]Run, 0, len(m.started.byID))
	for _, k := range m.started.byID {
		runs = append(runs, k.value)
	}
	return runs
}

// number returns the number of the next record; mu is held.
func (m *Memory) number() uint64 {
	if m.next++; m.next%(numbersLost/2) == 0 {
		m.journal.progressed()
	}
	return m.next
}

// DropStarted implements Store.
func (m *Memory) DropStarted(id string) error {
	return m.change(func() {
		if k := m.started.end(id); k != nil {
			m.share(Entry{Number: m.number(), Run: &Run{ID: id, Job: k.value.Job}, Dropped: true})
		}
		m.journal.dropped(id)
	})
}

// AddRun implements Store.
func (m *Memory) AddRun(run Run) error {
	output := lastOutput(run.Output)
	run.Output = nil
	return m.change(func() {
		m.started.end(run.ID)
		k := &record[Run]{number: m.number(), value: run}
		m.journal.ran(k, output)
		if run.Unreported {
			m.journal.unreported(run.ID, &k.value)
		}
		m.indexRun(k)
		if len(output) > 0 {
			m.outputs.add(run.ID, output)
		}
		m.dropMissed(&k.value)
		m.share(Entry{Number: k.number, Run: &k.value})
		m.sweep()
	})
}

// Reported implements Store.
func (m *Memory) Reported(keys ...string) {
	_ = m.change(func() {
		for _, key := range keys {
			m.journal.unreported(key, nil)
		}
	})
}

// indexRun keeps a run and drops what it displaces; mu is held.
func (m *Memory) indexRun(k *record[Run]) { m.runs.add(k.value.Job, k, m.forgetRun) }

func (m *Memory) forgetRun(k *record[Run]) {
	m.outputs.drop(k.value.ID)
	m.journal.forgotRun(k)
}

// AddMissed implements Store.
func (m *Memory) AddMissed(missed Missed) error {
	return m.change(func() {
		if m.ran(&missed) {
			return // a record of another node has arrived meanwhile
		}
		k := &record[Missed]{number: m.number(), value: missed}
		m.journal.missed(k)
		if missed.Unreported {
			m.journal.unreported(missed.ReportKey(), &k.value)
		}
		m.indexMissed(k)
		m.share(Entry{Number: k.number, Missed: &k.value})
		m.sweep()
	})
}

// indexMissed keeps a missed firing and drops what it displaces; mu is held.
func (m *Memory) indexMissed(k *record[Missed]) { m.missed.add(k.value.Job, k, m.journal.forgotMissed) }

// sweep drops what is too old, once in a while; mu is held.
func (m *Memory) sweep() {
	if m.limits.Age <= 0 {
		return
	}
	now := m.now()
	if !m.swept.IsZero() && now.Sub(m.swept) < sweepEvery {
		return
	}
	m.swept = now
	oldest := now.Add(-m.limits.Age)
	m.runs.expire(func(k *record[Run]) bool { return k.value.FinishedAt.Before(oldest) }, m.forgetRun)
	m.missed.expire(func(k *record[Missed]) bool { return k.value.At.Before(oldest) }, m.journal.forgotMissed)
	m.others.runs.expire(func(k *record[Run]) bool { return k.value.FinishedAt.Before(oldest) }, m.forgetShared)
	m.others.missed.expire(func(k *record[Missed]) bool { return k.value.At.Before(oldest) }, m.forgetSharedMissed)
	m.expireAlarms(oldest)
}

// LastRun implements Store.
func (m *Memory) LastRun(job string) (Run, bool) {
	m.mu.RLock()
	defer m.mu.RUnlock()
	last := m.runs.last(job, 1)
	if len(last) == 0 {
		return Run{}, false
	}
	return last[0].value, true
}

// Runs implements Store.
func (m *Memory) Runs(job string) []Run { return m.RecentRuns(job, m.limits.RunsPerJob) }

// RecentRuns implements Store.
func (m *Memory) RecentRuns(job string, n int) []Run {
	m.mu.RLock()
	defer m.mu.RUnlock()
	return values(m.runs.last(job, n))
}

// Output implements Store.
func (m *Memory) Output(_, id string) ([]Line, error) {
	m.mu.RLock()
	defer m.mu.RUnlock()
	return slices.Clone(m.outputs.get(id)), nil
}

// Missed implements Store.
func (m *Memory) Missed(job string, n int) []Missed {
	m.mu.RLock()
	defer m.mu.RUnlock()
	return values(m.missed.last(job, n))
}

func values[T any](records []*record[T]) []T {
	all := make([]T, len(records))
	for i, k := range records {
		all[i] = k.value
	}
	return all
}

// SetPause implements Store.
func (m *Memory) SetPause(pause Pause) error {
	return m.change(func() {
		m.pauses[pause.Job] = pause
		m.journal.paused(pause.Job, &pause)
	})
}

// ClearPause implements Store.
func (m *Memory) ClearPause(job string) (found bool, err error) {
	err = m.change(func() {
		if _, found = m.pauses[job]; found {
			delete(m.pauses, job)
			m.journal.paused(job, nil)
		}
	})
	return found, err
}

// Pause implements Store.
func (m *Memory) Pause(job string) (Pause, bool) {
	m.mu.RLock()
	defer m.mu.RUnlock()
	p, ok := m.pauses[job]
	if len(m.others.pauses) == 0 || ok && p.Active(m.now()) {
		return p, ok
	}
	everywhere, decided := m.others.pauses[job]
	if decided && !everywhere.Over {
		p, ok = everywhere.Pause, true
	}
	for _, q := range m.others.patterns {
		// A job that was resumed since is left out.
		resumed := decided && everywhere.Over && everywhere.Since.After(q.Since)
		if !resumed && q.Active(m.now()) && Match(q.Job, job) && (!ok || !p.Active(m.now()) || q.outlasts(p)) {
			p, ok = q, true
		}
	}
	return p, ok
}

// Pauses implements Store.
func (m *Memory) Pauses() []Pause {
	m.mu.RLock()
	defer m.mu.RUnlock()
	all := make([]Pause, 0, len(m.pauses))
	for _, p := range m.pauses {
		all = append(all, p)
	}
	for job, p := range m.others.pauses {
		if _, here := m.pauses[job]; !here && !p.Over {
			all = append(all, p.Pause)
		}
	}
	slices.SortFunc(all, func(a, b Pause) int { return strings.Compare(a.Job, b.Job) })
	return all
}

// Close implements Store.
func (m *Memory) Close() error {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.closed = true
	return nil
}
