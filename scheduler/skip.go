package scheduler

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"time"

	"github.com/yacron2/yacron2/core"
	"github.com/yacron2/yacron2/scheduler/history"
)

// SkipKind is the history.Note.Kind of firings that were not to start. Such a note is at the newest of them.
const SkipKind = "skip"

// Skip is the data of such a note.
type Skip struct {
	First  time.Time `json:"first,omitzero"`  // the oldest firing, if there are several
	Repeat time.Time `json:"repeat,omitzero"` // as in history.Run
	Code   string    `json:"code"`
}

// keepSkip stores a skip, so that an audit can tell it from a firing that has disappeared.
func (s *scribe) keepSkip(e *entry, o core.Outcome, code string) {
	if o.Firing == 0 || o.Attempt != 1 {
		return
	}
	skip := Skip{Code: code, Repeat: timeOf(o.Asked)}
	if o.First != o.Firing {
		skip.First = timeOf(o.First)
	}
	data, _ := json.Marshal(skip) // it has only a time and text
	// The next owner may publish the outcome again, and then gets the same ID.
	sum := sha256.Sum256(fmt.Appendf(data[:len(data):len(data)], "%q%q", e.name, s.d.plan.scope(e.lastJob)))
	s.logHistoryError(e.lastJob, s.d.history.AddNote(history.Note{
		ID: fmt.Sprintf("%012x%x", o.Firing, sum[:8]), Kind: SkipKind, Job: e.name, Node: s.d.node(), At: timeOf(o.Firing), Data: data,
	}))
}

// keepReplaced stores a skip for a run that a newer one has replaced, since that leaves no record.
func (s *scribe) keepReplaced(e *entry, o core.Outcome) {
	r := s.d.history.Attempt(o.Job, timeOf(o.Firing), s.d.plan.scope(e.lastJob))
	if r == nil || r.Outcome == "" {
		s.keepSkip(e, o, CodeReplaced)
	}
}
