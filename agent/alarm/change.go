package alarm

import (
	"fmt"
	"time"

	"github.com/yacron2/yacron2/scheduler/history"
)

// problemChange is an observation together with a record that does not reflect the observation yet.
type problemChange struct {
	observation
	record history.Alarm
}

// record stores a change, with its message or as part of a folded alert. mu is held.
func (w *problemWatcher) record(folded folds, c problemChange, now time.Time) {
	if w.foldsChange(c) {
		w.recordMember(folded, c, now)
		return
	}
	c.record.Fold = history.AlarmFold{} // An earlier problem may have been folded.
	w.recordChange(c, now)
}

// recordChange adds the message about a change to its record, as part of a list. mu is held.
func (w *problemWatcher) recordChange(c problemChange, now time.Time) {
	if r, ok := w.addMessage(c, now); ok {
		w.route(w.destination(r)).sent = now
	}
}

// addMessage adds the message about a change to its record. It returns the changed record, and false if this
// process must not change the record. mu is held.
func (w *problemWatcher) addMessage(c problemChange, now time.Time) (r history.Alarm, ok bool) {
	r, ok = w.changedRecord(c, now)
	if !ok {
		return r, false
	}
	next := message{
		Problem: r.Problem, Resolved: r.Resolved,
		Reminder: c.problem != nil && c.record.Open(), Ending: c.ending, Reason: c.leftUndone, List: now.Unix(),
	}
	w.storeUnsent(r, append(unsentMessages(c.record), next))
	return r, true
}

// changedRecord returns the record after a change. ok is false if this process must not change the record. mu is held.
func (w *problemWatcher) changedRecord(c problemChange, now time.Time) (r history.Alarm, ok bool) {
	r = c.record
	var current *detectedProblem
	if p := c.problem; p != nil {
		current = &detectedProblem{id: fmt.Sprint("revision ", r.Revision+1, " ", p.RunID)}
		r.Subject = history.AlarmSubject{Kind: p.Kind, Code: p.Code, Job: p.Job, Node: p.Node, Cause: shortened(p.Cause)}
		if r.Open() {
			r.Resolved = true // This makes a reminder reopen the record with a new ID.
		} else {
			r.Since = w.cfg.Clock.Now().UTC()
		}
	}
	if w.conflictsWithAuthor(r, now) {
		return r, false
	}
	r = w.reverse(r, current, now)
	r.By = w.cfg.Process
	r.SuspendedAt = time.Time{}
	return r, true
}
