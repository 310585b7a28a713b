package inspect

import (
	"encoding/json"
	"slices"
	"sync"
	"time"

	"github.com/yacron2/yacron2/agent/health"
	"github.com/yacron2/yacron2/internal/timing"
	"github.com/yacron2/yacron2/scheduler"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/jobspec"
	"github.com/yacron2/yacron2/scheduler/ledger"
)

// This file stores the ledger.Mark of each chain with onMissed: run-all. Each job of the chain keeps the mark, so that no edit
// of the chain loses it. The leader writes the marks of the shared jobs, and each host writes those of the jobs whose firings
// it decides itself.

const (
	// markCheck is the Alarm.Check of a shared job's mark. ownMarksValue is the name of ownMarks in history.LocalKV.
	markCheck     = "undone"
	ownMarksValue = "undone marks"

	// MarkInterval is how often the agent calls UpdateMarks.
	MarkInterval = 15 * time.Second
	// markStep is how far a stored mark may fall behind before it is written again. The step is smaller if the recent history
	// covers less than twice that time.
	markStep = 24 * time.Hour
)

// storedMark is the stored form of a mark. Version 0.12 reads only Oldest, and drops Listing. All firings since Oldest are
// then judged by their records, so the loss of Listing does not hide a problem.
type storedMark struct {
	Oldest  time.Time `json:"from"`
	Listing string    `json:"mark,omitempty"` // the ledger.Mark as JSON, if it lists a firing
}

func encodeMark(m ledger.Mark) storedMark {
	stored := storedMark{Oldest: m.Oldest()}
	if len(m.Problems) > 0 {
		data, _ := json.Marshal(m) // It has only times and numbers.
		stored.Listing = string(data)
	}
	return stored
}

func (s storedMark) decode() (m ledger.Mark) {
	if s.Listing == "" || json.Unmarshal([]byte(s.Listing), &m) != nil {
		return ledger.Mark{From: s.Oldest}
	}
	return m
}

// markStore holds the marks that this node does not share. It is safe for concurrent use.
type markStore struct {
	kv *history.LocalKV

	mu     sync.Mutex
	stored *ownMarks
}

type ownMarks struct {
	ByID map[string]storedMark `json:"own"`
}

// load returns the marks by the IDs of their jobs. mu is held.
func (m *markStore) load() map[string]storedMark {
	if m.stored == nil {
		m.stored = &ownMarks{ByID: make(map[string]storedMark)}
		_ = json.Unmarshal(m.kv.Get(ownMarksValue), m.stored) // The value is usually absent.
	}
	return m.stored.ByID
}

func (m *markStore) get(id string) storedMark {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.load()[id]
}

// set writes some marks at once. The zero mark removes one.
func (m *markStore) set(marks map[string]storedMark) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for id, mark := range marks {
		if m.load()[id] = mark; mark.Oldest.IsZero() {
			delete(m.load(), id)
		}
	}
	data, _ := json.Marshal(m.stored) // It has only text and times.
	m.kv.Set(ownMarksValue, data)
}

// storedMarks returns the mark of a job in the place where it belongs, and the mark from before a change of its clusterPolicy.
func (s *snapshot) storedMarks(job *jobspec.Job) (present, former ledger.Mark) {
	own := s.marks.get(string(s.cfg.History.Names().ID(job.Name))).decode()
	if job.Local {
		return own, former
	}
	record := s.cfg.History.Alarms.Get(job.Name, markCheck, "")
	shared := storedMark{record.Since, record.Mark}.decode()
	if s.perHost(job) {
		return own, shared
	}
	return shared, own
}

// markOf returns the mark of a source. It is zero if the chain does not have onMissed: run-all, or if the source belongs to a
// different host. Until a mark is stored, the firings count from when the jobs were loaded.
func (s *snapshot) markOf(src chainSource) (mark ledger.Mark) {
	if src.first().Job.OnMissed != jobspec.MissedRunAll || src.host != "" && !s.isOwn(src) {
		return mark
	}
	for _, member := range src.members {
		present, former := s.storedMarks(member.Job)
		if former.From.After(present.From) {
			present = former
			present.IsInherited = true
		}
		mark = mark.Union(present)
	}
	if mark.IsZero() {
		mark.From = s.cfg.Loaded().LoadedAt.Truncate(time.Second)
	}
	return mark
}

// UpdateMarks stores the marks that this node is responsible for. It must not overlap with a reload, during which a renamed job
// seems to have no records.
func (in *Inspector) UpdateMarks() {
	s := in.snapshot()
	writesShared := s.elect && s.view != nil && s.view.IsLeader() && s.view.Quorate() && in.cfg.Dispatcher.HasCaughtUp()
	own, shared := make(map[string]storedMark), []history.Alarm(nil)
	jobs := slices.DeleteFunc(slices.Clone(in.local.Config().Jobs), func(job *jobspec.Job) bool {
		return s.perHost(job) && job.Excluded || !s.perHost(job) && !writesShared
	})
	for _, chain := range jobspec.Chains(jobs) {
		next, isDue := s.markToStore(chain.Members)
		if !isDue {
			continue
		}
		stored := encodeMark(next)
		for _, job := range chain.Members {
			if s.perHost(job) {
				own[string(in.cfg.History.Names().ID(job.Name))] = stored
			} else {
				shared = append(shared, history.Alarm{Job: job.Name, Check: markCheck, Since: stored.Oldest, Mark: stored.Listing})
			}
		}
	}
	if len(own) > 0 {
		in.marks.set(own)
	}
	in.cfg.History.Alarms.Set(shared...)
}

// markToStore returns the next mark of a chain, and reports whether it is worth a write.
func (s *snapshot) markToStore(members []*jobspec.Job) (next ledger.Mark, isDue bool) {
	hasMark := func(job *jobspec.Job) bool {
		present, _ := s.storedMarks(job)
		return !present.IsZero()
	}
	if members[0].OnMissed != jobspec.MissedRunAll {
		return next, slices.ContainsFunc(members, hasMark)
	}
	status, exists := s.cfg.Dispatcher.Job(members[0].Name)
	if !exists {
		return next, false
	}
	src := s.sourceOn(&status, "")
	if s.isOrdered(src) { // Its ledger may be outdated; see restFactor.
		return next, false
	}
	old := s.markOf(src)
	next = s.nextMark(src, old)

	step := markStep
	if horizon := s.horizonOf(src); !horizon.IsZero() {
		step = min(step, s.now.Sub(horizon)/2)
	}
	// Only the first problem of an outage causes a write at once. Later problems can be read from the records, so they wait
	// until the stored mark is more than step behind.
	hasChanged := next.Count() < old.Count() || next.Count() > 0 && old.Count() == 0
	isMissing := old.IsInherited || slices.ContainsFunc(members, func(job *jobspec.Job) bool { return !hasMark(job) })
	return next, !next.IsZero() && (isMissing || hasChanged || next.From.Sub(old.From) > step)
}

// nextMark returns the mark that replaces old.
func (s *snapshot) nextMark(src chainSource, old ledger.Mark) ledger.Mark {
	settled := s.settledUpTo(src) // The state is read before the records.
	l := s.ledgerOf(src)
	switch {
	case l == nil:
		return ledger.Mark{From: timing.Later(old.From, settled)}
	case l.isPartial && s.cfg.Durable: // The archive cannot be read at present.
		return old
	}
	return l.NextMark(settled)
}

// settledUpTo returns the time before which the firings of a chain are decided, and this node has their records. It is zero if
// the node may lack records.
func (s *snapshot) settledUpTo(src chainSource) time.Time {
	if s.coverage().CatchingUp || !s.isOwn(src) && slices.ContainsFunc(s.voters(), func(h health.Host) bool { return h.Down && !h.Away }) {
		return time.Time{}
	}
	settled := s.now.Add(-scheduler.RecordsSettle)
	for _, job := range src.members {
		progress := s.progressOf(src, job.Job.Name)
		if progress == nil {
			return time.Time{}
		}
		for _, span := range progress.Pending {
			settled = timing.Earlier(settled, span.First)
		}
	}
	return settled.Truncate(time.Second)
}
