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
	// memberPatience is how long a node must be missing before it is reported, to allow for a restart.
	memberPatience = 5 * time.Minute

	// quorumGrace is how long after its start a node does not miss a majority: all may be starting.
	quorumGrace = 30 * time.Second
)

// Trouble is something that is wrong with the cluster now, as this node sees it.
type Trouble struct {
	Check string
	// Node is the one that it is about; "" if it is about all.
	Node   string
	Reason string
}

// ends says why the troubles of a check are over.
var ends = map[string]string{
	NoQuorum:      "a majority of the nodes agrees again",
	MemberMissing: "node %s is back, or is no longer a member",
	JobsDiffer:    "all nodes that can be reached have the same jobs again",
	NoDataDir:     "no majority of the nodes is known to lack a dataDir",
	Certificate:   "the certificates of node %s no longer end soon",
}

type troubleKey struct{ check, node string }

// clusterTroubles asks for what is wrong with the cluster, if that is watched.
func (w *Watcher) clusterTroubles() []Trouble {
	w.mu.Lock()
	watched := w.settings.Cluster
	w.mu.Unlock()
	if !watched {
		return nil
	}
	return w.cfg.Troubles()
}

// lookAtCluster reports what is wrong with the cluster, and the end of it. Each node reports its own
// certificates, which the others do not know. It returns what tells. mu is held.
func (w *Watcher) lookAtCluster(now time.Time, troubles []Trouble, standing Standing, speaks bool) (tell []func()) {
	wrong, lasting := make(map[troubleKey]*problem), make(map[troubleKey]time.Time)
	for _, t := range troubles {
		key := troubleKey{t.Check, t.Node}
		since, known := w.troubles[key]
		if !known {
			since = now
		}
		lasting[key] = since
		if t.Check == MemberMissing && now.Sub(since) < memberPatience || t.Check == NoQuorum && now.Sub(w.began) < quorumGrace {
			continue
		}
		wrong[key] = &problem{reason: t.Reason}
	}
	w.troubles = lasting
	known := make(map[troubleKey]history.Alarm)
	for key := range wrong {
		known[key] = w.cfg.Store.Alarm("", key.check, key.node)
	}
	for _, a := range w.cfg.Store.Alarms("") {
		known[troubleKey{a.Check, a.Node}] = a
	}
	for key, before := range known {
		may := speaks
		if key.check == Certificate {
			may = key.node == w.cfg.Node() && now.Sub(w.began) >= startGrace
		}
		if lasting[key] != (time.Time{}) && wrong[key] == nil || !may {
			continue // it may last, or another node tells
		}
		p := wrong[key]
		if p != nil {
			p.id = fmt.Sprint(before.Revision + 1) // the same on all nodes that know the same
		}
		after, told := w.turn(before, p, standing)
		if !told {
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
		tell = append(tell, func() { w.cfg.Tell(nil, alarm, reason, func() { w.told(after) }) })
	}
	return tell
}
