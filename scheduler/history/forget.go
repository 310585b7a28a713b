package history

import (
	"slices"
	"strings"
	"time"
)

// ForgetHosts deletes the alarms and the recent host job records that are older than before, for each host for which
// gone returns true. Records that are dated far in the future count as old. The archive keeps its copies. gone must not
// call the DB.
func (h *DB) ForgetHosts(before time.Time, gone func(node string) bool) {
	obsolete := func(node string, at time.Time) bool {
		isOld := at.Before(before) || at.After(before.Add(MaxLead))
		return node != "" && isOld && gone(node)
	}
	_ = h.change(func() {
		for list := range h.records.others.runs.byJob {
			if isHostList(list) {
				h.records.others.runs.remove(list, func(k *record[Run]) bool { return obsolete(k.value.Node, k.value.FinishedAt) })
			}
		}
		h.records.others.missed.expire(func(m *Missed) bool { return m.HostJob && obsolete(m.Node, m.At) })
		for _, index := range h.annotations.indexes {
			index.expire(func(n *Annotation) bool { return n.HostJob && obsolete(n.Node, n.At) })
		}
		h.Alarms.expire(func(a *Alarm) bool { return obsolete(a.host(), a.At) })
	})
}

// host returns the node whose departure makes the alarm obsolete, or "". The problem of a shared job has no node in its
// key, and persists after the node on which it began has left.
func (a *Alarm) host() string {
	nodeIsInKey := slices.Contains(strings.Fields(a.Job), a.Subject.Node)
	if nodeIsInKey && a.Resolved && a.Notified {
		return a.Subject.Node
	}
	return a.Node
}
