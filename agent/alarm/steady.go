package alarm

import (
	"hash/maphash"
	"time"

	"github.com/yacron2/yacron2/agent/health"
	"github.com/yacron2/yacron2/internal/timing"
	"github.com/yacron2/yacron2/scheduler/history"
)

// Comparing thousands of open problems with their records every few seconds would be most of an idle agent's work. Once
// all problems have been notified, the comparison is skipped until one of its inputs changes or a reminder is due.

// maxSteady is how long the comparison is skipped at most.
const maxSteady = 5 * time.Minute

// inputs identifies everything except the time and the settings that can make a message due.
type inputs struct {
	problems uint64 // problems is a hash of the listed problems.
	records  uint64 // records is history.Alarms.Version.
	position int
	majority bool
	clockSet time.Time
}

// steadyState says until when no message can become due, as long as the inputs stay the same.
type steadyState struct {
	inputs
	until time.Time // until is a wall-clock time.
}

// inputsOf returns the current inputs. mu is held.
func (w *problemWatcher) inputsOf(list health.List, position int) inputs {
	in := inputs{
		records:  w.cfg.History.Alarms.Version(),
		position: position, majority: w.role.Majority, clockSet: w.cfg.Clock.LastSet(),
	}
	type relevant struct {
		key, group                      string
		quiet, silenced, reportedByHook bool
		recordedAt                      int64
	}
	for i := range list.Problems {
		p := &list.Problems[i]
		in.problems += maphash.Comparable(w.seed, relevant{p.Key, p.Group, p.Quiet(), p.Silenced, p.ReportedByHook, p.RecordedAt.UnixMilli()})
	}
	return in
}

// steadyUntil returns when the next reminder can be due, or the zero time if any change is still pending. mu is held.
func (w *problemWatcher) steadyUntil(now time.Time) time.Time {
	if now.Sub(w.began) < shortUptime || len(w.suspended) > 0 {
		return time.Time{}
	}
	isUnsettled := func(r *history.Alarm) bool {
		id, ok := recordIDOf(r)
		mayBeResolved := r.Open() && w.observations[id.key].problem == nil && !id.isFold()
		return ok && (mayBeResolved || !r.Notified)
	}
	if len(w.cfg.History.Alarms.Select(isUnsettled)) > 0 {
		return time.Time{}
	}
	settings, until := w.settings, w.cfg.Clock.Now().Add(maxSteady)
	for _, o := range w.observations {
		if o.problem == nil || !settings.sends(o.problem) {
			continue
		}
		record := w.currentRecord(o.problem)
		if !record.Open() || !record.SuspendedAt.IsZero() {
			return time.Time{}
		}
		if settings.RemindAfter > 0 && !isMember(&record) {
			until = timing.Earlier(until, w.cfg.Clock.Adjust(record.At).Add(settings.RemindAfter))
		}
	}
	return w.foldsSteadyUntil(until)
}
