package history

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/yacron2/yacron2/internal/timing"
)

// Pauses and silences can be planned for a later time. They are stored and sent apart from the other pauses and
// silences, because a job can have several planned periods, but only one pause.

// PeriodKind says what a PlannedPeriod does. The values are stored.
type PeriodKind string

// The kinds.
const (
	PlannedPause   PeriodKind = "pause"
	PlannedSilence PeriodKind = "silence"
)

// PlannedPeriod is a pause or a silence that a user has scheduled to begin at a later time. It applies on all nodes.
// A period is identified by From and by what it pauses or silences; see SameSubject. If the period is changed or
// withdrawn, the newest decision takes precedence.
type PlannedPeriod struct {
	Kind PeriodKind `json:"kind"`
	// Match and Pattern are Pause.Job and Pause.Pattern. For a silence, Match and Node are as in Silence.
	Match   string `json:"match,omitempty"`
	Pattern bool   `json:"pattern,omitempty"`
	Node    string `json:"node,omitempty"`

	From  time.Time `json:"from"`
	Until time.Time `json:"until"` // equal to From if the period was withdrawn
	Note  string    `json:"note,omitempty"`
	By    string    `json:"by,omitempty"`

	// Planned.Set sets the remaining fields.
	At        time.Time `json:"at"`              // when the period was planned
	EntryID   string    `json:"entry,omitempty"` // as in Silence
	Revision  uint64    `json:"revision"`        // as in Silence
	KeepUntil time.Time `json:"keep,omitzero"`   // as in Silence
}

// IsOver reports whether the period has ended or was withdrawn.
func (p PlannedPeriod) IsOver(now time.Time) bool { return !p.Until.After(timing.Later(now, p.From)) }

// HasBegun reports whether the start of the period has passed. The period may be over.
func (p PlannedPeriod) HasBegun(now time.Time) bool {
	return !now.Before(p.From) && p.Until.After(p.From)
}

// IsInEffect reports whether the period has begun and is not over.
func (p PlannedPeriod) IsInEffect(now time.Time) bool { return p.HasBegun(now) && !p.IsOver(now) }

// SameSubject reports whether two periods pause or silence the same jobs or host.
func (p PlannedPeriod) SameSubject(q PlannedPeriod) bool {
	sameJobs := p.Match == q.Match || p.EntryID != "" && p.EntryID == q.EntryID
	return sameJobs && p.Kind == q.Kind && p.Pattern == q.Pattern && p.Node == q.Node
}

func (p PlannedPeriod) isSame(q PlannedPeriod) bool { return p.SameSubject(q) && p.From.Equal(q.From) }

func (p PlannedPeriod) compare(q PlannedPeriod) int {
	return cmp.Or(cmp.Compare(p.Revision, q.Revision), p.Until.Compare(q.Until), cmp.Compare(p.By, q.By), cmp.Compare(p.Note, q.Note),
		q.From.Compare(p.From), cmp.Compare(q.Kind, p.Kind), cmp.Compare(q.Match, p.Match), cmp.Compare(q.Node, p.Node))
}

func (p PlannedPeriod) replacing(older PlannedPeriod) PlannedPeriod {
	if older.relevantUntil().After(p.relevantUntil()) {
		p.KeepUntil = older.relevantUntil()
	}
	return p
}

// rank gives the order of Planned.All. Past pauses are kept for a while, because their firings must not be caught up.
func (p PlannedPeriod) rank(now time.Time) int {
	switch {
	case !p.IsOver(now):
		return 0
	case p.IsBinding(now):
		return 1
	case p.Kind == PlannedPause && p.HasBegun(now) && now.Sub(p.Until) < pauseKept:
		return 2
	}
	return forgotten
}

// relevantUntil returns until when a node that lacks the decision could act differently.
func (p PlannedPeriod) relevantUntil() time.Time { return timing.Later(p.Until, p.KeepUntil) }

// IsBinding reports whether the period is not over, or was cut short and would otherwise not be over.
func (p PlannedPeriod) IsBinding(now time.Time) bool { return now.Before(p.relevantUntil()) }

// plannedValue names the list of decisions in LocalKV.
const plannedValue = "planned periods"

// Planned stores the decisions of all nodes on planned periods.
type Planned struct {
	pauses *Pauses
	kv     *LocalKV
}

// Planned returns the part of the DB that stores planned periods.
func (h *DB) Planned() Planned { return Planned{h.Pauses, h.LocalKV} }

// All returns the decisions that other nodes need: first the periods that are not over, then the periods that were cut
// short, and then the past ones. The result must not be changed.
func (s Planned) All() []PlannedPeriod {
	s.pauses.mu.RLock()
	defer s.pauses.mu.RUnlock()
	return s.pauses.planned.all()
}

// Open returns the periods that are in effect or lie ahead, by their start. Match has the job's present name.
func (s Planned) Open() (open []PlannedPeriod) {
	s.pauses.mu.RLock()
	defer s.pauses.mu.RUnlock()
	now := s.pauses.now()
	for _, p := range s.pauses.planned.items {
		if !p.IsOver(now) {
			p.Match = s.pauses.presentMatch(&p)
			open = append(open, p)
		}
	}
	slices.SortStableFunc(open, func(a, b PlannedPeriod) int { return a.From.Compare(b.From) })
	return open
}

// Set plans a period, or replaces the period with the same subject and start. An Until that is not after From
// withdraws the period. Set returns the decision as the other nodes must receive it, and waits for the disk. After a write
// error the decision is in effect, but may not survive a restart.
func (s Planned) Set(p PlannedPeriod) (PlannedPeriod, error) {
	err := s.pauses.change(func() {
		now := s.pauses.now().UTC()
		p.At, p.Until, p.Revision = now, timing.Later(p.From, p.Until), revisionAt(now, 0)
		p.EntryID, p.KeepUntil = "", time.Time{}
		if p.IsOver(now) { // The decision must fit into the room of the period that it ends.
			p.Note, p.By = "", ""
		}
		if entry := s.pauses.currentEntries().byName[p.Match]; entry != nil && !p.Pattern {
			p.EntryID = entry.ID
		}
		for _, known := range s.pauses.planned.items {
			shown := known
			shown.Match = s.pauses.presentMatch(&known)
			if shown.isSame(p) { // The job may have been renamed since.
				p.Match, p.EntryID, p.At = known.Match, known.EntryID, known.At
				p.Revision = revisionAt(now, known.Revision)
				p = p.replacing(known)
				break
			}
		}
		s.add(p)
	})
	return p, cmp.Or(err, s.kv.flush(context.Background()))
}

// Merge applies the decisions of another node, and reports whether anything has changed.
func (s Planned) Merge(decisions []PlannedPeriod) (changed bool) {
	_ = s.pauses.change(func() { changed = s.add(decisions...) }) // A closed DB ignores them.
	return changed
}

// add stores decisions; mu is held.
func (s Planned) add(decisions ...PlannedPeriod) (changed bool) {
	if changed = s.pauses.planned.add(decisions...); changed {
		s.pauses.touch(AllNodes, AllJobs)
	}
	return changed
}

// presentMatch returns the Match of a period after the renames since the period was planned; mu is held.
func (s *Pauses) presentMatch(p *PlannedPeriod) string {
	// A silence also covers other hosts, whose crontabs have their own names.
	followsEntry := p.EntryID != "" || p.Kind == PlannedPause && !p.Pattern
	if !followsEntry {
		return s.presentList(p.Match, p.At)
	}
	return cmp.Or(s.presentName(p.Match, p.EntryID, p.At), p.EntryID, p.Match)
}

// begunPauses returns the planned pauses that have begun, and that cover a job. They may be over; mu is held.
func (s *Pauses) begunPauses(job string, labels map[string]string) (begun []ClusterPause) {
	now := s.now()
	for i := range s.planned.items {
		p := &s.planned.items[i]
		if p.Kind != PlannedPause || !p.HasBegun(now) {
			continue
		}
		match := s.presentMatch(p)
		if match == job && !p.Pattern || p.Pattern && s.covers(p.Match, job, labels, p.At) {
			pause := Pause{Job: match, Pattern: p.Pattern, Since: p.From, Until: p.Until, Note: p.Note, By: p.By, Everywhere: true}
			begun = append(begun, ClusterPause{Pause: pause})
		}
	}
	return begun
}

// plannedPauseHasBegun reports whether a planned pause has begun after an instant; mu is held.
func (s *Pauses) plannedPauseHasBegun(after, now time.Time) bool {
	return slices.ContainsFunc(s.planned.items, func(p PlannedPeriod) bool {
		return p.Kind == PlannedPause && p.From.After(after) && p.HasBegun(now)
	})
}
