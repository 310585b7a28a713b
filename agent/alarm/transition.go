package alarm

import (
	"encoding/json"
	"fmt"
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

// transition returns the updated record and whether this process must send a report now: for a new problem, a
// resolved one, or one that another process did not finish reporting. If so, the caller must call send or store.
// mu is held.
func (w *Watcher) transition(r history.Alarm, current *problem, now time.Time) (after history.Alarm, notify bool) {
	agrees, alive := w.role.Peers[r.By]
	if r.By == w.cfg.Process {
		agrees, alive = true, true
	} else if w.role.Holder && r.Node == "" {
		agrees = true
	}
	failing, last := current != nil, w.overruled[keyOf(r)]
	under := w.sending[keyOf(r)]
	follows := under.count > 0 && r.By == w.cfg.Process && failing != r.Open() && now.Sub(under.since).Abs() >= sendWait
	switch {
	case !follows && (under.count > 0 || r.Problem != "" && !r.Told && alive):
		return r, false
	case failing == r.Open():
		if r.Problem == "" || r.Told {
			return r, false
		}
	case !failing && alive && !agrees:
		return r, false // that process sees the cluster differently, and reports the recovery itself
	case !agrees && last.process == r.By && now.Sub(last.at) < disputeLimit:
		return r, false // that process has repeated its report, so it is alive
	default:
		if !agrees && r.By != "" {
			w.overruled[keyOf(r)] = overruled{r.By, failing, now}
		}
		r.Over = !failing
		if failing {
			r.Problem = current.id
		}
	}
	if r.Told {
		r.Unsent = ""
	}
	r.By, r.Told = w.cfg.Process, false
	w.sending[keyOf(r)] = sending{under.count, r, now}
	return r, true
}

// message is a line of history.Alarm.Unsent.
type message struct {
	Problem     string        `json:"p"`
	Over        bool          `json:"o,omitempty"`
	Reason      string        `json:"r,omitempty"`
	Observed    time.Duration `json:"d,omitempty"`
	LastSuccess time.Time     `json:"s,omitzero"`
}

func (m message) line() string {
	m.Reason = fmt.Sprintf("%.500s", m.Reason)
	data, _ := json.Marshal(m) // send skips an empty line
	return string(data) + "\n"
}

// send stores the record from transition. It returns the functions that report the messages which another process
// has left in it, and then the new one. mu is held.
func (w *Watcher) send(job *scheduler.Job, r history.Alarm, what report.Alarm, reason string) (notify []func()) {
	for _, m := range w.store(r, what, reason) {
		notify = append(notify, func() { w.cfg.Report(job, m.what, m.reason, m.done) })
	}
	return notify
}

// outgoing is a message whose record is stored. done must be called once it was delivered or abandoned.
type outgoing struct {
	what   report.Alarm
	reason string
	done   func()
}

// store is send for a caller that reports the messages itself. mu is held.
func (w *Watcher) store(r history.Alarm, what report.Alarm, reason string) (messages []outgoing) {
	var left []message
	under := w.sending[keyOf(r)]
	if under.count == 0 {
		for line := range strings.Lines(r.Unsent) {
			if m := (message{}); json.Unmarshal([]byte(line), &m) == nil {
				left = append(left, m)
			}
		}
		if n := len(left) - 1; n >= 0 && left[n].Problem == r.Problem && left[n].Over == r.Over {
			left = left[:n]
		}
		r.Unsent = ""
	}
	for _, m := range append(left, message{r.Problem, r.Over, reason, what.Observed, what.LastSuccess}) {
		one, line := what, m.line()
		one.Problem, one.Over, one.Observed, one.LastSuccess = m.Problem, m.Over, m.Observed, m.LastSuccess
		messages = append(messages, outgoing{one, m.Reason, func() { w.markSent(r, line) }})
		r.Unsent += line
	}
	for len(r.Unsent) > history.MaxText {
		_, r.Unsent, _ = strings.Cut(r.Unsent, "\n")
	}
	under.count += len(messages)
	w.sending[keyOf(r)] = under
	w.cfg.Store.Alarms.Set(r)
	return messages
}

// markSent records that a message was delivered or abandoned.
func (w *Watcher) markSent(a history.Alarm, line string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	under, now := w.sending[keyOf(a)], w.cfg.Store.Alarms.Get(a.Job, a.Check, a.Node)
	under.count--
	if under.count > 0 {
		w.sending[keyOf(a)] = under
		if now.Unsent = strings.Replace(now.Unsent, line, "", 1); now.By == w.cfg.Process {
			w.cfg.Store.Alarms.Set(now)
		}
		return
	}
	delete(w.sending, keyOf(a))
	if now.Problem == under.newest.Problem && now.Over == under.newest.Over && !now.Told {
		now.Told, now.Unsent = true, ""
		w.cfg.Store.Alarms.Set(now)
	}
}
