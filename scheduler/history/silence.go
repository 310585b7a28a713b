package history

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/yacron2/yacron2/internal/jobset"
	"github.com/yacron2/yacron2/internal/timing"
	"github.com/yacron2/yacron2/internal/wallclock"
)

// Silence records a user's decision to silence the problems of some jobs or of a host, or to end such a silence.
// Match and Node identify the silence, and the newest decision takes precedence. Package health decides which
// problems a silence covers.
type Silence struct {
	Match string    `json:"match,omitempty"` // the text of a jobset.Target
	Node  string    `json:"node,omitempty"`
	Since time.Time `json:"since"`          // the time of the decision
	Until time.Time `json:"until,omitzero"` // zero if the decision ends the silence
	Note  string    `json:"note,omitempty"`
	By    string    `json:"by,omitempty"`
	// EntryID is set if Match was the name of a crontab entry. The silence then follows the entry when its name changes.
	EntryID string `json:"entry,omitempty"`

	// Revision orders the decisions; see revisionAt.
	Revision uint64 `json:"revision"`
	// KeepUntil is set if the decision replaced a silence that would have lasted longer. The decision is stored until
	// then, so that a node that was away cannot bring the replaced silence back.
	KeepUntil time.Time `json:"keep,omitzero"`
}

// Active reports whether the silence is in effect. A silence from a clock that was far ahead is not in effect, because
// it could last for years.
func (s Silence) Active(now time.Time) bool {
	return now.Before(s.Until) && !wallclock.InFuture(s.Since, now)
}

// SameSubject reports whether two decisions are about the same silence.
func (s Silence) SameSubject(other Silence) bool {
	return cmp.Or(s.EntryID, s.Match) == cmp.Or(other.EntryID, other.Match) && s.Node == other.Node
}

func (s Silence) isSame(other Silence) bool { return s.SameSubject(other) }

func (s Silence) compare(other Silence) int {
	return cmp.Or(cmp.Compare(s.Revision, other.Revision), s.Until.Compare(other.Until), cmp.Compare(s.By, other.By),
		cmp.Compare(s.Note, other.Note), cmp.Compare(other.Match, s.Match), cmp.Compare(other.Node, s.Node))
}

// rank puts the silences that are in effect before those that have ended.
func (s Silence) rank(now time.Time) int {
	switch {
	case s.Active(now):
		return 0
	case now.Before(s.expiry()):
		return 1
	}
	return forgotten
}

// expiry returns when the decision can be forgotten.
func (s Silence) expiry() time.Time { return timing.Later(s.Until, s.KeepUntil) }

// replacing returns the decision with an expiry that is no earlier than the expiry of an older decision.
func (s Silence) replacing(older Silence) Silence {
	if older.expiry().After(s.expiry()) {
		s.KeepUntil = older.expiry()
	}
	return s
}

// silencesValue names the list of decisions in LocalKV.
const silencesValue = "silences"

// Silences stores the decisions of all nodes on silences.
type Silences struct {
	kv      *LocalKV
	list    *decisionList[Silence]
	entries func() *entryIndex
	planned Planned
}

// Silences returns the part of the DB that stores silences.
func (h *DB) Silences() Silences {
	return Silences{kv: h.LocalKV, list: h.silences, entries: h.currentEntries, planned: h.Planned()}
}

// All returns the decisions that other nodes need: first the silences in effect, and then the ended silences. Each
// group begins with its newest decision.
func (s Silences) All() []Silence {
	s.kv.mu.RLock()
	defer s.kv.mu.RUnlock()
	return s.list.all()
}

// InEffect is like Active, and also returns the planned silences that are in effect. A pattern that covers a renamed
// job only through its former name is repeated with the job's name.
func (s Silences) InEffect() []Silence {
	silences, now := s.Active(), s.kv.now()
	var givenAt []time.Time
	for i := range silences {
		givenAt = append(givenAt, silences[i].Since)
	}
	for _, p := range s.planned.Open() {
		if p.Kind == PlannedSilence && p.IsInEffect(now) {
			silences = append(silences, Silence{Match: p.Match, Node: p.Node, Since: p.From, Until: p.Until, Note: p.Note, By: p.By})
			givenAt = append(givenAt, p.At)
		}
	}
	if len(silences) == 0 {
		return nil
	}
	names := s.kv.Names()
	for _, naming := range names.All() {
		for i, at := range givenAt {
			silence, target := silences[i], jobset.TargetOf(silences[i].Match)
			if !jobset.Match(target.Pattern, naming.Name) && patternCovers(names, target.Pattern, naming.Name, at) {
				silence.Match = jobset.Target{Pattern: naming.Name, Labels: target.Labels}.String()
				silences = append(silences, silence)
			}
		}
	}
	return silences
}

// Active returns the decisions whose silences are in effect, the newest first. Match has the job's present name.
func (s Silences) Active() []Silence {
	now := s.kv.now()
	var active []Silence
	for _, silence := range s.All() {
		entry := s.entries().byID[silence.EntryID]
		if entry != nil {
			silence.Match = entry.Name
		}
		silence.Match = s.kv.presentList(silence.Match, silence.Since)
		isConfigured := silence.EntryID == "" || entry != nil
		if isConfigured && silence.Active(now) {
			active = append(active, silence)
		}
	}
	return active
}

// entryIDOf returns the EntryID for a new decision, or "". The decision must replace a silence that is in effect, even if
// the ID of the entry has changed since.
func (s Silences) entryIDOf(decision Silence) string {
	entry := s.entries().byName[decision.Match]
	if entry == nil {
		return ""
	}
	for _, active := range s.Active() {
		if active.Node == decision.Node && slices.Contains(entry.FormerIDs, active.EntryID) {
			return active.EntryID
		}
	}
	return entry.ID
}

// storedMatch returns the Match for a new decision. The decision must replace a silence that is in effect under the job's
// former name.
func (s Silences) storedMatch(decision Silence) string {
	for _, known := range s.All() {
		isOfJob := s.kv.presentList(known.Match, known.Since) == decision.Match
		if isOfJob && known.Node == decision.Node && known.Active(s.kv.now()) {
			return known.Match
		}
	}
	return decision.Match
}

// MoveTo applies all silences that name a node to the given node. A single agent calls it, because its host name may
// have changed.
func (s Silences) MoveTo(node string) {
	_ = s.kv.change(func() { // It fails only after Close.
		moved := s.list.all()
		for i := range moved {
			if moved[i].Node != "" {
				moved[i].Node = node
			}
		}
		s.list.replace(withDecisions(nil, moved))
	})
}

// Set applies a decision of this node, and returns the decision as the other nodes must receive it. Set waits for the
// disk. After a write error the decision is in effect, but may not survive a restart.
func (s Silences) Set(decision Silence) (Silence, error) {
	decision.EntryID = s.entryIDOf(decision)
	decision.Match = s.storedMatch(decision)
	if decision.Until.IsZero() { // The decision must fit into the room of the silence that it ends.
		decision.Note, decision.By = "", ""
	}
	err := s.kv.change(func() {
		var known Silence
		if i := slices.IndexFunc(s.list.items, decision.isSame); i >= 0 {
			known = s.list.items[i]
		}
		decision.Revision = revisionAt(decision.Since, known.Revision)
		decision = decision.replacing(known)
		s.list.add(decision)
	})
	return decision, cmp.Or(err, s.kv.flush(context.Background()))
}

// Merge applies the decisions of another node, and reports whether anything has changed.
func (s Silences) Merge(decisions []Silence) (changed bool) {
	_ = s.kv.change(func() { changed = s.list.add(decisions...) }) // A closed DB ignores them.
	return changed
}
