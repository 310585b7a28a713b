package alarm

import (
	"time"

	"github.com/yacron2/yacron2/scheduler/history"
)

// disputeLimit is how long a process does not overrule the same other process again. It ends because the
// other one may have died.
const disputeLimit = 24 * time.Hour

// sendWait is how long the next message of an alarm waits for the delivery of the one before. A record holds only
// one message for the next process to send again, but a slow receiver must not delay the others.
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
// resolved one, or one that another process did not finish reporting. If so, the caller must call markSent
// after the delivery. mu is held.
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
		return r, false // it has insisted, so it is running
	default:
		if !agrees && r.By != "" {
			w.overruled[keyOf(r)] = overruled{r.By, failing, now}
		}
		if r.Over = !failing; failing {
			r.Problem = current.id
		}
	}
	r.By, r.Told = w.cfg.Process, false
	w.sending[keyOf(r)] = sending{under.count + 1, r, now}
	return r, true
}

// markSent records that a message was delivered or abandoned.
func (w *Watcher) markSent(a history.Alarm) {
	w.mu.Lock()
	defer w.mu.Unlock()
	under := w.sending[keyOf(a)]
	if under.count--; under.count > 0 {
		w.sending[keyOf(a)] = under
		return
	}
	delete(w.sending, keyOf(a))
	now := w.cfg.Store.Alarms.Get(a.Job, a.Check, a.Node)
	if now.Problem == under.newest.Problem && now.Over == under.newest.Over && !now.Told {
		now.Told = true
		w.cfg.Store.Alarms.Set(now)
	}
}
