package history

import (
	"slices"
	"strings"
	"time"
)

// ForgetHosts drops what is kept apart for each host, if gone holds for the host and it is older than an instant: its
// alarms, and the recent records of its own jobs. The archive keeps those records. gone must not call the DB.
// Records that are dated far in the future count as old.
func (h *DB) ForgetHosts(before time.Time, gone func(node string) bool) {
	obsolete := func(node string, at time.Time) bool {
		isOld := at.Before(before) || at.After(before.Add(MaxLead))
		return node != "" && isOld && gone(node)
	}
	_ = h.change(func() {
		h.records.others.runs.expire(func(r *Run) bool { return r.HostJob && obsolete(r.Node, r.FinishedAt) })
		h.records.others.missed.expire(func(m *Missed) bool { return m.HostJob && obsolete(m.Node, m.At) })
		for _, index := range h.notes.indexes {
			index.expire(func(n *Note) bool { return n.aboutHostJob() && obsolete(n.Node, n.At) })
		}
		h.Alarms.expire(func(a *Alarm) bool { return obsolete(a.host(), a.At) })
	})
}

// host returns the node without which a record is of no use, or "". The problem of a shared job has no node in its
// key, and outlasts the node on which it began.
func (a *Alarm) host() string {
	nodeIsInKey := slices.Contains(strings.Fields(a.Job), a.Subject.Node)
	if nodeIsInKey && a.Resolved && a.Notified {
		return a.Subject.Node
	}
	return a.Node
}
