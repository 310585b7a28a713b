package agent

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/yacron2/yacron2/agent/alarm"
	"github.com/yacron2/yacron2/agent/metrics"
	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/scheduler"
	"github.com/yacron2/yacron2/scheduler/report"
)

// alarmRole returns whether this node reports cluster-wide problems. The node that runs PreferLeader jobs
// does.
func (a *Agent) alarmRole() alarm.Role {
	alone := alarm.Role{Reports: true, Alive: func(string) bool { return false }}
	if a.config.Load().Cluster == nil {
		alone.Majority, alone.Leads = true, true
		return alone
	}
	view := a.coordination.View()
	if view == nil { // the cluster cannot start
		return alone
	}
	leads := view.IsAvailableLeader() && view.Quorate() && !view.Conflict()
	return alarm.Role{Reports: view.IsAvailableLeader(), Majority: view.Quorate(), Leads: leads, Alive: func(process string) bool {
		if l := view.Lease(); l != nil {
			return l.Fresh && l.HolderID == process
		}
		return slices.ContainsFunc(view.Peers(), func(p election.Peer) bool { return p.InstanceID == process && p.Status.Fresh() })
	}}
}

// troubles lists the current cluster problems, as seen by this node.
func (a *Agent) troubles() (all []alarm.Trouble) {
	var ending []string
	for _, c := range a.certificates() {
		if time.Until(c.Expires.Time) < renewBefore {
			ending = append(ending, c.Use+" at "+c.Expires.String())
		}
	}
	if len(ending) > 0 {
		all = append(all, alarm.Trouble{Check: alarm.Certificate, Node: a.node(),
			Reason: "certificates of node " + a.node() + " expire soon: " + strings.Join(ending, ", ")})
	}
	view, err := a.coordination.State()
	if view == nil {
		reason := "node " + a.node() + " cannot join the cluster"
		if err != nil {
			reason += ": " + err.Error()
		}
		return append(all, alarm.Trouble{Check: alarm.NoQuorum, Reason: reason})
	}
	if !view.Quorate() {
		reason := fmt.Sprintf("there is no majority: %d of %d nodes agree with node %s, %d are needed", len(view.MutualAgreeing())+1, view.Size(), a.node(), view.Quorum())
		if view.Lease() != nil {
			reason = "node " + a.node() + " cannot use the lease store"
		}
		all = append(all, alarm.Trouble{Check: alarm.NoQuorum, Reason: reason + "; Leader jobs do not run"})
	}
	if reason := a.dataDirTrouble(); reason != "" {
		all = append(all, alarm.Trouble{Check: alarm.NoDataDir, Reason: reason})
	}
	var others []string
	for _, p := range view.Peers() {
		switch {
		case p.Status == election.StatusSelf:
		case !p.Status.Fresh():
			all = append(all, alarm.Trouble{Check: alarm.MemberMissing, Node: p.Host, Reason: "node " + p.Host + " has been unreachable for 5 minutes"})
		case p.Status == election.StatusDrifted:
			others = append(others, cmp.Or(p.NodeName, p.Host))
		}
	}
	if len(others) > 0 {
		all = append(all, alarm.Trouble{Check: alarm.JobsDiffer, Reason: "nodes whose jobs differ from node " + a.node() + ": " + strings.Join(others, ", ")})
	}
	return all
}

// dataDirTrouble says that too few nodes have a data directory for the chains of the cluster; "" if that is
// not known to be so.
func (a *Agent) dataDirTrouble() string {
	cfg, view := a.config.Load(), a.coordination.View()
	if view == nil || view.Lease() != nil || cfg.Cluster == nil || !cfg.Cluster.ElectLeader {
		return ""
	}
	volatile := a.ledger.Volatile()
	if a.dataInUse == "" {
		volatile++
	}
	shared := func(j *scheduler.Job) bool { return len(j.After) > 0 && j.ClusterPolicy != election.EveryNode }
	if view.Size()-volatile >= view.Quorum() || !slices.ContainsFunc(cfg.Jobs, shared) {
		return ""
	}
	return fmt.Sprintf("%d of %d nodes have no dataDir, so restarts can stop chains: set dataDir on at least %d nodes", volatile, view.Size(), view.Quorum())
}

// clusterState gives the HTTP API the state of the cluster.
type clusterState struct {
	*coordination
	agent *Agent
}

// Troubles lists the problems of the running backend and of the data directories.
func (c clusterState) Troubles() (list []string) {
	if b, ok := c.running().(interface{ Troubles() []string }); ok {
		list = b.Troubles()
	}
	if trouble := c.agent.dataDirTrouble(); trouble != "" {
		list = append(list, trouble)
	}
	return list
}

// reportAlarm reports a problem with a job, or with the cluster if job is nil, or the end of the problem.
func (a *Agent) reportAlarm(job *scheduler.Job, what report.Alarm, reason string, done func()) {
	out, hooks := &report.Report{Hook: report.OnTrouble, Node: a.node()}, a.config.Load().OnTrouble
	if job != nil {
		out, hooks = a.reports.about(report.OnLate, job), job.OnLate
	}
	out.Alarm, out.Success, out.FailReason, out.FinishedAt = &what, what.Over, reason, time.Now()
	out.Receipt = report.NewReceipt(done)
	defer out.Receipt.Release()
	a.reports.reporter.Report(hooks, out)
}

// heartbeat pings the URL of an external monitor.
func (a *Agent) heartbeat() {
	a.reports.reporter.Report(&report.Hooks{Healthchecks: a.config.Load().Heartbeat}, &report.Report{Hook: report.OnHeartbeat, Node: a.node(), Success: true})
}

// limits returns the monitored limits of each job, for the metrics.
func (a *Agent) limits() map[string][]metrics.Limit {
	all := make(map[string][]metrics.Limit)
	for job, checks := range a.alarms.Checks() {
		for _, c := range checks {
			all[job] = append(all[job], metrics.Limit{Check: c.Name, Late: c.Late, Problems: c.Problems})
		}
	}
	return all
}
