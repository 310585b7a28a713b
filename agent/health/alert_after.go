package health

import (
	"cmp"
	"slices"
	"time"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/internal/timing"
)

// delayAlerts implements "failed, lost and missed firings are sent only once the job has gone alertAfter without a success,
// counted from the first firing that did not succeed". The wait follows from the records, so it survives restarts and failovers.
func (v *Verdict) delayAlerts() {
	s := v.subject
	if s.Definition.AlertAfter == 0 {
		return
	}
	for i := range v.conditions {
		f := &v.conditions[i]
		if !f.isDelayable() || slices.Contains(s.overdueOn(f.Node), FailuresLimit) {
			continue
		}
		if f.hidden { // The job has recovered.
			f.tolerated = true
			continue
		}
		if at := v.firstUnsuccessful(f).Add(s.Definition.AlertAfter); at.After(s.Now) {
			f.AlertAt = api.At(at)
			f.Detail += "; it is reported at " + instantText(f.AlertAt) + ", unless it is resolved by then"
		}
	}
}

// isDelayable reports whether a condition is about firings that have failed, were lost or were missed.
func (f *condition) isDelayable() bool {
	return f.isResult() && f.Code != api.CodeInterrupted && f.Code != api.CodeCleanup && f.Code != api.CodeBlocked
}

// isDelayed reports whether alertAfter still holds back the notification.
func (f *condition) isDelayed() bool { return !f.AlertAt.IsZero() }

// firstUnsuccessful returns the beginning of the outage to which a condition belongs. The firings that later successes have
// overtaken have a wait of their own.
func (v *Verdict) firstUnsuccessful(f *condition) time.Time {
	first := cmp.Or(f.undone.First, f.since.Time)
	for _, other := range v.conditions {
		isSameOutage := (other.Code == api.CodeUndone) == (f.Code == api.CodeUndone) && v.subject.hostOf(other.Node) == v.subject.hostOf(f.Node)
		if isSameOutage && other.isDelayable() && !other.hidden {
			first = timing.Earlier(first, cmp.Or(other.undone.First, first))
		}
	}
	return first
}
