package agent

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/yacron2/yacron2/agent/alarm"
	"github.com/yacron2/yacron2/agent/tlscheck"
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/scheduler"
	"github.com/yacron2/yacron2/store"
)

// diskGrace allows for a snapshot or a failover of the storage.
const diskGrace = time.Minute

// findings returns the current cluster problems, as seen by this node.
func (a *Agent) findings() alarm.Findings {
	var disk error
	view, err := a.coordination.State()
	switch b := a.coordination.running().(type) {
	case *gossipBackend:
		err, disk = cmp.Or(err, b.StoreOutage(0)), b.DiskFailure()
	case *leaseBackend:
		err = cmp.Or(err, b.StoreOutage(0))
	}
	err = cmp.Or(err, a.dispatcher.FailingWrites(time.Second))
	f := alarm.FindingsOf(a.node(), view, err)
	f.Troubles = append(f.Troubles, certificateTroubles(a.node(), a.certificates(), time.Now())...)
	if err := cmp.Or(disk, a.archive.Usage().Err); err != nil {
		f.Troubles = append(f.Troubles, alarm.Trouble{Check: alarm.Disk, Node: a.node(), Grace: diskGrace,
			Reason: "node " + a.node() + " cannot write to its dataDir: " + err.Error()})
	}
	if reason := a.dataDirTrouble(); reason != "" {
		f.Troubles = append(f.Troubles, alarm.Trouble{Check: alarm.NoDataDir, Reason: reason})
	}
	return f
}

// certificateTroubles reports the certificates that expire soon. The CA is one problem for all nodes, and includes
// the node certificates that do not expire before it.
func certificateTroubles(node string, all []api.Certificate, now time.Time) (troubles []alarm.Trouble) {
	all = slices.DeleteFunc(all, func(c api.Certificate) bool { return c.Expires.Sub(now) >= tlscheck.RenewBefore })
	if len(all) == 0 {
		return nil
	}
	ca := slices.IndexFunc(all, func(c api.Certificate) bool { return c.Use == "cluster_ca" })
	if ca >= 0 {
		troubles = append(troubles, alarm.Trouble{Check: alarm.Certificate,
			Reason: "the certificate of the cluster's CA expires soon, and with it those of all nodes: at " + all[ca].Expires.String()})
	}
	own := alarm.Trouble{Check: alarm.Certificate, Node: node, Included: ca >= 0}
	var ending []string
	for _, c := range all {
		ending = append(ending, c.Use+" at "+c.Expires.String())
		own.Included = own.Included && c.Use != "web" && !c.Expires.Before(all[ca].Expires.Time)
	}
	own.Reason = "certificates of node " + node + " expire soon: " + strings.Join(ending, ", ")
	return append(troubles, own)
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
	if err := c.agent.dispatcher.FailingWrites(store.OutageGrace); err != nil {
		list = append(list, err.Error())
	}
	for _, trouble := range []string{c.agent.applied.Trouble(), c.agent.dataDirTrouble(), alarm.OtherJobs(c.View())} {
		if trouble != "" {
			list = append(list, trouble)
		}
	}
	return list
}

// certificates lists the expiry of the node certificate, the earliest CA and the web certificate. It
// reports the certificates in use, and reads the files only while the cluster is not running.
func (a *Agent) certificates() []api.Certificate {
	var own, authority time.Time
	if b, ok := a.coordination.running().(*gossipBackend); ok {
		own, authority = b.CertificateExpiry()
	}
	if c := a.config.Load().Cluster; own.IsZero() && c != nil && c.Gossip != nil && c.Gossip.Advertise == "" {
		own, authority = tlscheck.Expiry(c.Gossip.CertFile, c.Gossip.CAFile)
	}
	var list []api.Certificate
	for _, e := range []struct {
		use string
		at  time.Time
	}{{"cluster", own}, {"cluster_ca", authority}, {"web", a.web.CertificateExpiry()}} {
		if !e.at.IsZero() {
			list = append(list, api.Certificate{Use: e.use, Expires: api.At(e.at)})
		}
	}
	return list
}
