package alarm

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/yacron2/yacron2/election"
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

// Role determines which problems a node reports.
type Role struct {
	// Reports is true if this node reports cluster-wide problems. Majority is true if it has a quorum, or
	// there is no cluster.
	Reports, Majority bool
	// Leads: this node leads a cluster whose Leader jobs run, or there is no cluster.
	Leads bool
	// Alive reports whether the process with this instance ID can be expected to finish sending its reports.
	Alive func(process string) bool
}

// RoleOf returns the role of a node; view is nil if its cluster is not running. The node that runs
// PreferLeader jobs reports cluster-wide problems.
func RoleOf(clustered bool, view *election.View) Role {
	if !clustered || view == nil {
		return Role{Reports: true, Majority: !clustered, Leads: !clustered, Alive: func(string) bool { return false }}
	}
	leads := view.IsAvailableLeader() && view.Quorate() && !view.Conflict()
	return Role{Reports: view.IsAvailableLeader(), Majority: view.Quorate(), Leads: leads, Alive: func(process string) bool {
		if l := view.Lease(); l != nil {
			return l.Fresh && l.HolderID == process
		}
		return slices.ContainsFunc(view.Peers(), func(p election.Peer) bool { return p.InstanceID == process && p.Status.Fresh() })
	}}
}

// Trouble is a current cluster problem, as seen by this node.
type Trouble struct {
	Check string
	// Node is the affected node; "" for the whole cluster.
	Node   string
	Reason string
}

// TroublesOf lists the problems in a node's view. If that is nil, err says why the cluster is not running.
func TroublesOf(node string, view *election.View, err error) (all []Trouble) {
	if view == nil {
		reason := "node " + node + " cannot join the cluster"
		if err != nil {
			reason += ": " + err.Error()
		}
		return append(all, Trouble{Check: NoQuorum, Reason: reason})
	}
	if !view.Quorate() {
		reason := fmt.Sprintf("there is no majority: %d of %d nodes agree with node %s, %d are needed", len(view.MutualAgreeing())+1, view.Size(), node, view.Quorum())
		if view.Lease() != nil {
			reason = "node " + node + " cannot use the lease store"
		}
		all = append(all, Trouble{Check: NoQuorum, Reason: reason + "; Leader jobs do not run"})
	}
	var others []string
	for _, p := range view.Peers() {
		switch {
		case p.Status == election.StatusSelf:
		case !p.Status.Fresh():
			all = append(all, Trouble{Check: MemberMissing, Node: p.Host, Reason: "node " + p.Host + " has been unreachable for 5 minutes"})
		case p.Status == election.StatusDrifted:
			others = append(others, cmp.Or(p.NodeName, p.Host))
		}
	}
	if len(others) > 0 {
		all = append(all, Trouble{Check: JobsDiffer, Reason: "nodes whose jobs differ from node " + node + ": " + strings.Join(others, ", ")})
	}
	return all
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

// evaluateCluster returns the functions that report new and resolved cluster problems. Each node reports
// its own certificates, which the others do not know. mu is held.
func (w *Watcher) evaluateCluster(now time.Time, troubles []Trouble, reports bool) (notify []func()) {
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
		after, changed := transition(before, p, w.cfg.Process, w.role.Alive)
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
