package history

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"time"
)

// Alarm is the cluster-wide state of one check: whether it is failing, and which node reports that.
// Among the records of a check, the highest Revision wins.
type Alarm struct {
	Job   string `json:"job,omitempty"` // "": the cluster
	Check string `json:"check"`
	Node  string `json:"node,omitempty"` // that it is about; "": all

	Revision uint64    `json:"revision"`
	At       time.Time `json:"at"` // of this record

	// Since is the instant from which the check applies, and Schedule the schedule it uses. Held is set
	// while the check is suspended, for example because the job is paused.
	Since    time.Time `json:"since,omitzero"`
	Held     time.Time `json:"held,omitzero"`
	Schedule uint64    `json:"schedule,omitempty"`

	Problem string `json:"problem,omitempty"` // identifies the newest one; "": there was none
	Over    bool   `json:"over,omitempty"`
	By      string `json:"by,omitempty"`   // the process that reports the problem or the recovery
	Told    bool   `json:"told,omitempty"` // it has done so
}

// key identifies the check.
func (a *Alarm) key() string { return a.Job + "\x00" + a.Check + "\x00" + a.Node }

// compare orders the records of one check in the same way on all nodes.
func (a *Alarm) compare(b *Alarm) int {
	rank := func(told bool) int {
		if told {
			return 1
		}
		return 0
	}
	return cmp.Or(cmp.Compare(a.Revision, b.Revision), cmp.Compare(rank(a.Told), rank(b.Told)), a.At.Compare(b.At), strings.Compare(a.By, b.By))
}

// storedAlarm is an Alarm in the file.
type storedAlarm struct {
	Origin string `json:"origin,omitempty"`
	Number uint64 `json:"n"`
	Alarm
}

// SetAlarm replaces the state of a check on all nodes. Revision and At are filled in.
func (h *DB) SetAlarm(a Alarm) {
	_ = h.change(func() {
		a.Revision, a.At = 1, h.now()
		if known := h.alarms[a.key()]; known != nil {
			a.Revision = known.value.Revision + 1
		}
		k := &record[Alarm]{number: h.nextNumber(), value: a}
		h.keepAlarm(k)
		h.publish(Entry{Number: k.number, Alarm: &k.value})
	})
}

func (h *DB) keepAlarm(k *record[Alarm]) {
	h.alarms[k.value.key()] = k
	h.writer.put(clusterKey(kindAlarm, k.value.key()), &storedAlarm{k.origin, k.number, k.value})
}

// mergeAlarm merges a record of another store and reports whether it was kept; mu is held.
func (h *DB) mergeAlarm(k *record[Alarm]) bool {
	known := h.alarms[k.value.key()]
	if known != nil && known.value.compare(&k.value) >= 0 || known == nil && len(h.alarms) >= h.limits.Runs {
		return false
	}
	h.keepAlarm(k)
	return true
}

// expireAlarms forgets what has not changed since an instant; mu is held.
func (h *DB) expireAlarms(oldest time.Time) {
	maps.DeleteFunc(h.alarms, func(key string, k *record[Alarm]) bool {
		old := k.value.At.Before(oldest)
		if old {
			h.writer.delete(clusterKey(kindAlarm, key))
		}
		return old
	})
}

// Alarm returns the state of a check. Without a record, only the arguments are set.
func (h *DB) Alarm(job, check, node string) Alarm {
	a := Alarm{Job: job, Check: check, Node: node}
	h.mu.RLock()
	defer h.mu.RUnlock()
	if known := h.alarms[a.key()]; known != nil {
		return known.value
	}
	return a
}

// Alarms returns the checks of a job, or of the cluster if job is "".
func (h *DB) Alarms(job string) []Alarm {
	h.mu.RLock()
	defer h.mu.RUnlock()
	var all []Alarm
	for _, k := range h.alarms {
		if k.value.Job == job {
			all = append(all, k.value)
		}
	}
	slices.SortFunc(all, func(a, b Alarm) int { return strings.Compare(a.key(), b.key()) })
	return all
}
