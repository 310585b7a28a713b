package alarm

import (
	"fmt"
	"time"

	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/report"
)

// The checks of the cluster, as they are called in reports.
const (
	NoQuorum      = "no-quorum"
	MemberMissing = "member-missing"
	JobsDiffer    = "jobs-differ"
	NoDataDir     = "no-data-dir"
	Certificate   = "certificate"
)

const (
	// memberGrace is how long a node must be missing before it is reported, to allow for a restart.
	memberGrace = 5 * time.Minute

	// quorumGrace is how long after startup a missing majority is ignored: all nodes may be starting.
	quorumGrace = 30 * time.Second
)

// Trouble is a current cluster problem, as seen by this node.
type Trouble struct {
	Check string
	// Node is the affected node; "" for the whole cluster.
	Node   string
	Reason string
}

// ends holds the recovery message of each check.
var ends = map[string]string{
	NoQuorum:      "a majority of the nodes agrees again",
	MemberMissing: "node %s is back, or is no longer a member",
	JobsDiffer:    "all reachable nodes have the same jobs again",
	NoDataDir:     "enough nodes have a dataDir, as far as this node knows",
	Certificate:   "the certificates of node %s no longer expire soon",
}

type troubleKey struct{ check, node string }

// clusterTroubles returns the current cluster problems, if the cluster is monitored.
func (w *Watcher) clusterTroubles() []Trouble {
	w.mu.Lock()
	watched := w.settings.Cluster
	w.mu.Unlock()
	if !watched {
		return nil
	}
	return w.cfg.Troubles()
}

// evaluateCluster returns the functions that report new and resolved cluster problems. Each node reports
// its own certificates, which the others do not know. mu is held.
func (w *Watcher) evaluateCluster(now time.Time, troubles []Trouble, role Role, reports bool) (notify []func()) {
	current, lasting := make(map[troubleKey]*problem), make(map[troubleKey]time.Time)
	for _, t := range troubles {
		key := troubleKey{t.Check, t.Node}
		since, known := w.troubles[key]
		if !known {
			since = now
		}
		lasting[key] = since
		if t.Check == MemberMissing && now.Sub(since) < memberGrace || t.Check == NoQuorum && now.Sub(w.began) < quorumGrace {
			continue
		}
		current[key] = &problem{reason: t.Reason}
	}
	w.troubles = lasting
	known := make(map[troubleKey]history.Alarm)
	for key := range current {
		known[key] = w.cfg.Store.Alarm("", key.check, key.node)
	}
	for _, a := range w.cfg.Store.Alarms("") {
		known[troubleKey{a.Check, a.Node}] = a
	}
	for key, before := range known {
		may := reports
		if key.check == Certificate {
			may = key.node == w.cfg.Node() && now.Sub(w.began) >= startGrace
		}
		if lasting[key] != (time.Time{}) && current[key] == nil || !may {
			continue // still in its grace period, or another node reports it
		}
		p := current[key]
		if p != nil {
			p.id = fmt.Sprint(before.Revision + 1) // equal on nodes with the same record
		}
		after, changed := w.transition(before, p, role)
		if !changed {
			continue
		}
		w.cfg.Store.SetAlarm(after)
		reason := ends[key.check]
		if key.node != "" {
			reason = fmt.Sprintf(reason, key.node)
		}
		if p != nil {
			reason = p.reason
		}
		alarm := report.Alarm{Check: key.check, Node: key.node, Problem: after.Problem, Over: after.Over}
		notify = append(notify, func() { w.cfg.Report(nil, alarm, reason, func() { w.markSent(after) }) })
	}
	return notify
}
