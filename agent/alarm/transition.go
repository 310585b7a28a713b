package alarm

import (
	"strings"
	"time"

	"github.com/yacron2/yacron2/scheduler"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/report"
)

// disputeLimit is how long a process does not overrule the same other process again. It ends because the
// other one may have died.
const disputeLimit = 24 * time.Hour

// sendWait is how long the next message of an alarm waits for the delivery of the one before. They should
// arrive in order, but a slow receiver must not delay the others.
const sendWait = 5 * time.Second

// sending describes the messages of an alarm that are on their way.
type sending struct {
	count  int
	newest history.Alarm
	since  time.Time // of the newest
}

type alarmKey struct{ job, check, node string }

func keyOf(r history.Alarm) alarmKey { return alarmKey{r.Job, r.Check, r.Node} }

// overruled is the last time that this process reversed a record of a process that does not agree with it.
type overruled struct {
	process string
	failing bool // what this process found
	at      time.Time
}

// observe notes what this node finds for a check. A change of that ends a dispute. mu is held.
func (w *Watcher) observe(r history.Alarm, failing bool) {
	if o, ok := w.overruled[keyOf(r)]; ok && o.failing != failing {
		delete(w.overruled, keyOf(r))
	}
}

// alarmState describes a record in relation to what this process finds.
type alarmState int

const (
	upToDate   alarmState = iota // the record matches the condition, and its message was sent
	inDelivery                   // a running process is still sending the record's message
	orphaned                     // the record matches the condition, but its process ended before sending the message
	disputed                     // the record differs, and belongs to a process that sees the cluster differently
	outdated                     // the record differs, and this process may reverse it
)

// stateOf classifies a record. failing is what this process finds. mu is held.
func (w *Watcher) stateOf(r history.Alarm, failing bool, now time.Time) alarmState {
	_, authorRuns := w.authorOf(r)
	own := w.sending[keyOf(r)]
	matches := failing == r.Open()
	unsent := r.Problem != "" && !r.Notified
	onItsWay := own.count > 0 || unsent && authorRuns
	isOwnDelivery := own.count > 0 && r.By == w.cfg.Process
	mayFollowOwn := !matches && isOwnDelivery && now.Sub(own.since).Abs() >= sendWait
	switch {
	case onItsWay && !mayFollowOwn:
		return inDelivery
	case matches && unsent:
		return orphaned
	case matches:
		return upToDate
	case w.isDisputed(r, now):
		return disputed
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

// isDisputed reports whether this process must not reverse a record. mu is held.
func (w *Watcher) isDisputed(r history.Alarm, now time.Time) bool {
	agrees, runs := w.authorOf(r)
	last := w.overruled[keyOf(r)]
	reportsOwnRecovery := runs && r.Open()
	hasRepeatedItself := last.process == r.By && now.Sub(last.at) < disputeLimit // so it runs, although out of sight
	return !agrees && (reportsOwnRecovery || hasRepeatedItself)
}

// reverse opens a record for the current problem, or ends it if that is nil. mu is held.
func (w *Watcher) reverse(r history.Alarm, current *problem, now time.Time) history.Alarm {
	if agrees, _ := w.authorOf(r); !agrees && r.By != "" {
		w.overruled[keyOf(r)] = overruled{r.By, current != nil, now}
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
	case upToDate, inDelivery, disputed:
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

// send stores the record from transition. It returns the functions that report the messages which another process
// has left in it, and then the new one. mu is held.
func (w *Watcher) send(job *scheduler.Job, r history.Alarm, what report.Alarm, reason string) (notify []func()) {
	var left []message
	under := w.sending[keyOf(r)]
	if under.count == 0 {
		left = decodeMessages(r.Unsent)
		if n := len(left) - 1; n >= 0 && left[n].isNewestOf(r) {
			left = left[:n]
		}
		r.Unsent = ""
	}
	newest := message{Problem: r.Problem, Resolved: r.Resolved, Reason: reason, Observed: what.Observed, LastSuccess: what.LastSuccess}
	for _, m := range append(left, newest) {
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
	under.count += len(notify)
	w.sending[keyOf(r)] = under
	w.cfg.Store.Alarms.Set(r)
	return notify
}

// markSent records that a message was delivered or abandoned.
func (w *Watcher) markSent(a history.Alarm, line string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	under := w.sending[keyOf(a)]
	now := w.cfg.Store.Alarms.Get(a.Job, a.Check, a.Node)
	under.count--
	if under.count > 0 {
		w.sending[keyOf(a)] = under
		now.Unsent = strings.Replace(now.Unsent, line, "", 1)
		if now.By == w.cfg.Process {
			w.cfg.Store.Alarms.Set(now)
		}
		return
	}
	delete(w.sending, keyOf(a))
	if now.Problem == under.newest.Problem && now.Resolved == under.newest.Resolved && !now.Notified {
		now.Notified = true
		now.Unsent = ""
		w.cfg.Store.Alarms.Set(now)
	}
}
