package alarm

import (
	"fmt"
	"slices"
	"time"

	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/report"
)

const (
	// quorumGrace is how long after startup a missing majority is ignored: all nodes may be starting.
	quorumGrace = 30 * time.Second

	// recoveryDelay is how long a problem must be gone before that is reported. A node that reported the
	// problem but is no longer the reporting node waits for lateRecoveryDelay, so that the other one is first.
	recoveryDelay     = 2 * checkInterval
	lateRecoveryDelay = 30 * time.Second
)

// clusterJob is Alarm.Job in the records of cluster problems; no job can have this name.
const clusterJob = "\ncluster"

// ends holds the recovery message of each check.
var ends = map[string]string{
	NoQuorum:      "a majority of the nodes agrees again, or one holds the lease; Leader jobs can run",
	Conflict:      "the conflict is over; Leader jobs can run",
	MemberMissing: "node %s is back, or is no longer a member",
	JobsDiffer:    "all nodes have the same jobs again",
	NoDataDir:     "enough nodes have a dataDir, as far as this node knows",
	Disk:          "the disk of node %s works again",
	Certificate:   "the certificates of node %s no longer expire soon",
}

type troubleKey struct{ check, node string }

// finding says since when this node has seen a problem, or has been sure that it is gone.
type finding struct {
	trouble *Trouble // nil: it is gone
	since   time.Time
}

// evaluateCluster returns the functions that report new and resolved cluster problems. mu is held.
func (w *Watcher) evaluateCluster(now time.Time, f Findings, reports bool) (notify []func()) {
	records := make(map[troubleKey]history.Alarm)
	for _, a := range slices.Concat(w.cfg.Store.Alarms.Of(legacyClusterJob), w.cfg.Store.Alarms.Of(clusterJob)) {
		if ends[a.Check] != "" && (a.Open() || !a.Told) {
			records[troubleKey{a.Check, a.Node}] = a
		}
	}
	if records[troubleKey{check: Conflict}].Open() && !w.role.Leads {
		f.Undecided = append(f.Undecided, NoQuorum) // a node with other jobs does not see the conflict
	}
	findings := make(map[troubleKey]finding)
	for key := range records {
		if !slices.Contains(f.Undecided, key.check) {
			findings[key] = finding{nil, now}
		}
	}
	for _, t := range f.Troubles {
		key := troubleKey{t.Check, t.Node}
		if t.Included {
			t.Grace = includedGrace
			if records[troubleKey{check: t.Check}].Open() && !records[key].Open() {
				continue
			}
		}
		findings[key] = finding{&t, now}
	}
	for key, found := range findings {
		if old, ok := w.findings[key]; ok && (old.trouble == nil) == (found.trouble == nil) {
			found.since = old.since
			findings[key] = found
		}
		before, ok := records[key]
		if !ok {
			before = w.cfg.Store.Alarms.Get(clusterJob, key.check, key.node)
		}
		w.observe(before, found.trouble != nil)
		if !w.due(before, found, reports, now) {
			continue
		}
		reason := ends[key.check]
		if key.node != "" {
			reason = fmt.Sprintf(reason, key.node)
		} else if key.check == Certificate {
			reason = "the certificate of the CA no longer expires soon on node " + w.cfg.Node()
		}
		var current *problem
		if found.trouble != nil {
			// The ID is equal on nodes with the same record.
			current, reason = &problem{id: fmt.Sprint("revision ", before.Revision+1)}, found.trouble.Reason
			if !before.Open() && before.Job == legacyClusterJob {
				before = w.cfg.Store.Alarms.Get(clusterJob, key.check, key.node)
			}
		}
		if after, changed := w.transition(before, current, now); changed {
			notify = append(notify, w.send(nil, after, report.Alarm{Check: key.check, Node: key.node}, reason)...)
		}
	}
	for key := range w.findings {
		if _, ok := findings[key]; !ok {
			w.observe(history.Alarm{Job: clusterJob, Check: key.check, Node: key.node}, false)
		}
	}
	w.findings = findings
	return notify
}

// due reports whether it is this node's turn to act on a finding. mu is held.
func (w *Watcher) due(r history.Alarm, f finding, reports bool, now time.Time) bool {
	lasted, rank := now.Sub(f.since), w.role.wait()
	switch {
	case r.Check == Certificate && r.Node != "", r.Check == Disk: // only that node knows
		return r.Node == w.cfg.Node() && now.Sub(w.began) >= startGrace && (f.trouble == nil || lasted >= f.trouble.Grace)
	case f.trouble == nil && reports && !w.role.Outvoted:
		return lasted >= recoveryDelay+rank
	case f.trouble == nil:
		return r.By == w.cfg.Process && lasted >= lateRecoveryDelay
	case r.Check == NoQuorum && now.Sub(w.began) < quorumGrace:
		return false
	}
	return reports && (!w.role.Outvoted || legacyMajorityIgnores(r.Check)) && lasted >= f.trouble.Grace+rank
}
