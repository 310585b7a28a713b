package alarm

import (
	"strings"
	"time"

	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/jobspec"
	"github.com/yacron2/yacron2/scheduler/report"
)

// overrideInterval is how long a process waits before it overrides the record of the same disagreeing process again.
// The wait is limited because the other process may have died.
const overrideInterval = 24 * time.Hour

// sendWait is how long the next message of an alarm waits for the delivery of the previous message. Messages should
// arrive in order, but a slow receiver must not delay the other receivers.
const sendWait = 5 * time.Second

// sending describes the messages of an alarm that are on their way.
type sending struct {
	count  int
	newest history.Alarm
	since  time.Time // when the delivery of the newest message began
}

type alarmKey struct{ job, check, node string }

func keyOf(r history.Alarm) alarmKey { return alarmKey{r.Job, r.Check, r.Node} }

// override records when this process last reversed a record that a disagreeing process had written.
type override struct {
	process string
	failing bool // what this process found
	at      time.Time
}

// observe records the current result of a check. If the result has changed since an override, this process may override
// the record again. mu is held.
func (w *Watcher) observe(r history.Alarm, failing bool) {
	if o, ok := w.overrides[keyOf(r)]; ok && o.failing != failing {
		delete(w.overrides, keyOf(r))
	}
}

// alarmState describes a record in relation to what this process finds.
type alarmState int

const (
	upToDate    alarmState = iota // the record matches the condition, and its message was sent
	inDelivery                    // a running process is still sending the record's message
	orphaned                      // the record matches the condition, but its process ended before sending the message
	conflicting                   // the record differs, and belongs to a process that sees the cluster differently
	outdated                      // the record differs, and this process may reverse it
)

// stateOf classifies a record. failing is what this process finds. mu is held.
func (w *Watcher) stateOf(r history.Alarm, failing bool, now time.Time) alarmState {
	_, authorRuns := w.authorOf(r)
	own := w.sending[keyOf(r)]
	matches := failing == r.Open()
	unsent := r.Problem != "" && !r.Notified
	isBeingSent := own.count > 0 || unsent && authorRuns
	isOwnDelivery := own.count > 0 && r.By == w.cfg.Process
	mayFollowOwn := !matches && isOwnDelivery && now.Sub(own.since).Abs() >= sendWait
	switch {
	case isBeingSent && !mayFollowOwn:
		return inDelivery
	case matches && unsent:
		return orphaned
	case matches:
		return upToDate
	case w.conflictsWithAuthor(r, now):
		return conflicting
	}
	return outdated
}

// authorOf reports whether the process that wrote a record has the same jobs and settings as this one, and whether
// it is known to run. mu is held.
func (w *Watcher) authorOf(r history.Alarm) (agrees, runs bool) {
	if r.By == w.cfg.Process {
		return true, true
	}
	agrees, runs = w.role.Peers[r.By]
	return agrees || w.role.Holder && r.Node == "", runs
}

// conflictsWithAuthor reports whether this process must not reverse a record. mu is held.
func (w *Watcher) conflictsWithAuthor(r history.Alarm, now time.Time) bool {
	agrees, runs := w.authorOf(r)
	last := w.overrides[keyOf(r)]
	reportsOwnRecovery := runs && r.Open()
	hasRepeatedItself := last.process == r.By && now.Sub(last.at) < overrideInterval // so the author is running, although unreachable
	return !agrees && (reportsOwnRecovery || hasRepeatedItself)
}

// reverse opens a record for the current problem, or resolves the record if current is nil. mu is held.
func (w *Watcher) reverse(r history.Alarm, current *problem, now time.Time) history.Alarm {
	if agrees, _ := w.authorOf(r); !agrees && r.By != "" {
		w.overrides[keyOf(r)] = override{r.By, current != nil, now}
	}
	r.Resolved = current == nil
	if current != nil {
		r.Problem = current.id
	}
	return r
}

// transition returns the updated record and whether this process must send a report now. If so, the caller must
// call send. mu is held.
func (w *Watcher) transition(r history.Alarm, current *problem, now time.Time) (after history.Alarm, notify bool) {
	switch w.stateOf(r, current != nil, now) {
	case upToDate, inDelivery, conflicting:
		return r, false
	case outdated:
		r = w.reverse(r, current, now)
	case orphaned: // its message is sent again
	}
	if r.Notified {
		r.Unsent = ""
	}
	r.By = w.cfg.Process
	r.Notified = false
	w.sending[keyOf(r)] = sending{w.sending[keyOf(r)].count, r, now}
	return r, true
}

// send stores the record that transition has returned. It returns the functions that report the undelivered messages of
// an earlier process, followed by the new message. mu is held.
func (w *Watcher) send(job *jobspec.Job, r history.Alarm, what report.Alarm, reason string) (notify []func()) {
	var inherited []message
	inFlight := w.sending[keyOf(r)]
	if inFlight.count == 0 {
		inherited = decodeMessages(r.Unsent)
		if n := len(inherited) - 1; n >= 0 && inherited[n].isNewestOf(r) {
			inherited = inherited[:n]
		}
		r.Unsent = ""
	}
	newest := message{Problem: r.Problem, Resolved: r.Resolved, Reason: reason, Observed: what.Observed, LastSuccess: what.LastSuccess}
	for _, m := range append(inherited, newest) {
		one := what
		line := m.line()
		one.Problem = m.Problem
		one.Resolved = m.Resolved
		one.Observed = m.Observed
		one.LastSuccess = m.LastSuccess
		notify = append(notify, func() { w.cfg.Report(job, one, m.Reason, func() { w.markSent(r, line) }) })
		r.Unsent += line
	}
	r.Unsent = newestLines(r.Unsent)
	inFlight.count += len(notify)
	w.sending[keyOf(r)] = inFlight
	w.cfg.Store.Alarms.Set(r)
	return notify
}

// markSent records that a message was delivered or abandoned.
func (w *Watcher) markSent(a history.Alarm, line string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	inFlight := w.sending[keyOf(a)]
	stored := w.cfg.Store.Alarms.Get(a.Job, a.Check, a.Node)
	inFlight.count--
	if inFlight.count > 0 {
		w.sending[keyOf(a)] = inFlight
		stored.Unsent = strings.Replace(stored.Unsent, line, "", 1)
		if stored.By == w.cfg.Process {
			w.cfg.Store.Alarms.Set(stored)
		}
		return
	}
	delete(w.sending, keyOf(a))
	if stored.Problem == inFlight.newest.Problem && stored.Resolved == inFlight.newest.Resolved && !stored.Notified {
		stored.Notified = true
		stored.Unsent = ""
		w.cfg.Store.Alarms.Set(stored)
	}
}
