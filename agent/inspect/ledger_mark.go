package inspect

import (
	"cmp"
	"encoding/json"
	"slices"
	"sync"
	"time"

	"github.com/yacron2/yacron2/agent/health"
	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/internal/timing"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/jobspec"
	"github.com/yacron2/yacron2/scheduler/ledger"
)

// Every firing of a job with onMissed: run-all must be done, however many later firings succeed. So that the ledger need not
// read the whole history, each such chain has a mark, and the rule applies only to the firings from that time on. The node
// that starts the chain advances the mark, but never past a firing that is a problem or is pending.

const (
	// markCheck is the Alarm.Check of a shared chain's mark. ownMarksValue is the name of markStore.stored in history.LocalKV.
	markCheck     = "undone"
	ownMarksValue = "undone marks"

	// MarkInterval is how often the agent calls UpdateMarks.
	MarkInterval = 15 * time.Second
	// markStep is how far a stored mark may fall behind before it is written again. The step is smaller if the recent history
	// covers less than twice that time.
	markStep = 24 * time.Hour
	// forgottenListed is how long a forgotten firing is listed as a problem, so that a node can notify the receivers of
	// onProblem.
	forgottenListed = time.Hour
)

// mark is the ledger.Chain.Mark of a chain. Its JSON form is stored.
type mark struct {
	From  time.Time `json:"from"`
	Holds bool      `json:"holds,omitempty"` // The firing at From is a problem or is pending, and keeps the mark from advancing.
}

// forgottenFiring is an undone firing whose record has been deleted. Its JSON form is stored.
type forgottenFiring struct {
	Job    string    `json:"job"`
	Firing time.Time `json:"firing"`
	At     time.Time `json:"at"`
}

// markStore holds the marks and the forgotten firings that this node does not share with other nodes. It is safe for
// concurrent use.
type markStore struct {
	kv *history.LocalKV

	mu     sync.Mutex
	stored *storedMarks
}

type storedMarks struct {
	Own       map[string]mark   `json:"own"` // by job ID, for the chains whose firings only this node decides
	Forgotten []forgottenFiring `json:"forgotten,omitempty"`
}

// use calls do with the stored values, and writes them if do returns true.
func (m *markStore) use(do func(*storedMarks) (isChanged bool)) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.stored == nil {
		m.stored = &storedMarks{Own: make(map[string]mark)}
		_ = json.Unmarshal(m.kv.Get(ownMarksValue), m.stored) // The value is usually absent.
	}
	if do(m.stored) {
		data, _ := json.Marshal(m.stored) // It has only text and times.
		m.kv.Set(ownMarksValue, data)
	}
}

// storedMark returns the stored mark of a job of this node, or the zero mark.
func (s *snapshot) storedMark(job *jobspec.Job) (found mark) {
	if !s.perHost(job) {
		record := s.cfg.History.Alarms.Get(job.Name, markCheck, "")
		return mark{From: record.Since, Holds: record.Failures > 0}
	}
	s.marks.use(func(m *storedMarks) bool {
		found = m.Own[string(s.cfg.History.Names().ID(job.Name))]
		return false
	})
	return found
}

// storeMark stores the mark of a job. The zero mark removes it.
func (s *snapshot) storeMark(job *jobspec.Job, next mark) {
	if !s.perHost(job) {
		record := history.Alarm{Job: job.Name, Check: markCheck, Since: next.From}
		if next.Holds {
			record.Failures = 1
		}
		s.cfg.History.Alarms.Set(record)
		return
	}
	s.marks.use(func(m *storedMarks) bool {
		id := string(s.cfg.History.Names().ID(job.Name))
		if m.Own[id] = next; next.From.IsZero() {
			delete(m.Own, id)
		}
		return true
	})
}

// markOf returns the mark of a source. It returns the zero mark if the job does not have onMissed: run-all, or if the source
// belongs to a different host. Until a mark is stored, the mark is the time when the jobs were loaded.
func (s *snapshot) markOf(src chainSource) mark {
	job := src.first().Job
	if job.OnMissed != jobspec.MissedRunAll || src.host != "" && !s.isOwn(src) {
		return mark{}
	}
	if stored := s.storedMark(job); !stored.From.IsZero() {
		return stored
	}
	return mark{From: s.cfg.Loaded().LoadedAt.Truncate(time.Second)}
}

// UpdateMarks stores and advances the marks of the chains that this node starts. It must not overlap with a reload, during which
// a renamed job seems to have no records.
func (in *Inspector) UpdateMarks() {
	s := in.snapshot()
	for _, job := range in.local.Config().Jobs {
		countsAll := job.OnMissed == jobspec.MissedRunAll
		if job.IsStep() || job.Excluded || !countsAll && s.storedMark(job).From.IsZero() {
			continue
		}
		if !s.perHost(job) && (job.Decide(s.elect, s.view).Action != election.Run || !s.view.Quorate() || !in.cfg.Dispatcher.HasCaughtUp()) {
			continue
		}
		if !countsAll {
			s.storeMark(job, mark{})
		} else if status, exists := in.cfg.Dispatcher.Job(job.Name); exists {
			s.updateMark(s.sourceOn(&status, ""), job)
		}
	}
}

func (s *snapshot) updateMark(src chainSource, job *jobspec.Job) {
	old := s.markOf(src)
	if old.From.IsZero() || src.first().Job.Name != job.Name {
		return
	}
	next := s.nextMark(src, old)
	if old.Holds && next.From.After(old.From) && s.isForgotten(src, old.From) {
		s.marks.use(func(m *storedMarks) bool {
			m.Forgotten = slices.DeleteFunc(m.Forgotten, func(f forgottenFiring) bool { return s.now.Sub(f.At).Abs() > forgottenListed })
			m.Forgotten = append(m.Forgotten, forgottenFiring{job.Name, old.From, s.now})
			return true
		})
	}

	step := markStep
	if horizon := s.horizonOf(src); !horizon.IsZero() {
		step = min(step, s.now.Sub(horizon)/2)
	}
	if old.Holds || next.Holds {
		step = 0
	}
	if s.storedMark(job).From.IsZero() || next.Holds != old.Holds || next.From.Sub(old.From) > step {
		s.storeMark(job, next)
	}
}

// nextMark returns the latest mark that does not pass a firing which is a problem or is pending. It returns old if this node
// may lack records.
func (s *snapshot) nextMark(src chainSource, old mark) mark {
	mayLackRecords := s.coverage().CatchingUp ||
		!s.isOwn(src) && slices.ContainsFunc(s.findVoters(), func(h health.Host) bool { return h.Down })
	if mayLackRecords {
		return old
	}
	settled := s.now.Add(-ledger.RecordsSettle)
	for _, job := range src.members { // The state is read before the records.
		progress := s.progressOf(src, job.Job.Name)
		if progress == nil {
			return old
		}
		for _, span := range progress.Pending {
			settled = timing.Earlier(settled, span.First)
		}
	}
	if l := s.ledgerOf(src); l != nil && l.isPartial && s.cfg.Durable { // The archive cannot be read at present.
		return old
	}
	var problem time.Time
	for _, job := range src.members {
		for _, e := range s.ledgerOf(src).entriesOf(job.Job.Name) {
			if e.HasFiring && (e.IsProblem || e.GoesOn()) {
				problem = timing.Earlier(cmp.Or(problem, e.First), e.First)
			}
		}
	}
	if !problem.IsZero() && !problem.After(settled) {
		return mark{From: timing.Later(old.From, problem), Holds: !problem.Before(old.From)}
	}
	return mark{From: timing.Later(old.From, settled.Truncate(time.Second))}
}

// isForgotten reports whether a firing has stopped being a problem only because its records can no longer be found.
func (s *snapshot) isForgotten(src chainSource, firing time.Time) bool {
	round := s.roundAt(src, firing)
	return !round.Has(func(e *ledger.Entry) bool { return e.Cause != ledger.Absent })
}

// forgottenFirings returns the messages about the undone firings whose records have recently been deleted.
func (in *Inspector) forgottenFirings() (problems []health.Problem) {
	in.marks.use(func(m *storedMarks) bool {
		for _, f := range m.Forgotten {
			if in.clock.Now().Sub(f.At).Abs() < forgottenListed {
				problems = append(problems, health.ForgottenFiring(in.local.Name(), f.Job, f.Firing))
			}
		}
		return false
	})
	return problems
}
