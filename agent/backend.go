package agent

import (
	"fmt"
	"reflect"
	"slices"
	"strings"

	"github.com/hashicorp/go-hclog"

	"github.com/yacron2/yacron2/agent/config"
	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/gossip"
	"github.com/yacron2/yacron2/scheduler"
)

// gossipBackend adapts a gossip manager to the backend interface.
type gossipBackend struct {
	*gossip.Manager
	log     hclog.Logger
	cluster *config.Cluster // as it is in effect
}

// SetJobSet announces a new job set to the peers.
func (b *gossipBackend) SetJobSet(set jobSet) {
	b.Manager.SetJobSet(set.id, set.claimedJobs())
}

// CanAdopt compares the settings that are announced to peers or are part of every session. Peer order is
// ignored, and the node name cannot change at run time.
func (b *gossipBackend) CanAdopt(next *config.Cluster) bool {
	return next.Gossip != nil && reflect.DeepEqual(fixedSettings(b.cluster), fixedSettings(next))
}

// Adopt applies node-local settings and rechecks the certificates, so that a reload picks up renewals.
func (b *gossipBackend) Adopt(next *config.Cluster) {
	b.cluster = next
	if err := b.Retune(next.Gossip.Interval, next.Gossip.DriftAfter); err != nil {
		b.log.Warn("cannot change the gossip interval", "error", err)
	}
	b.SetTags(next.Tags)
	if err := b.ReloadCertificates(); err != nil {
		b.log.Warn("cannot reload certificates; keeping the previous ones", "error", err)
	}
}

// fixedSettings returns the section without the settings that a running manager can adopt.
func fixedSettings(c *config.Cluster) config.Cluster {
	out, g := *c, *c.Gossip
	out.NodeName, out.Tags, out.Gossip = "", nil, &g
	g.Interval, g.DriftAfter = 0, 0
	g.Peers = slices.Sorted(slices.Values(g.Peers))
	return out
}

// claimedJobs lists the jobs whose firings run on a single node. It includes jobs whose account is
// missing on this machine, because this node still votes on them.
func (s jobSet) claimedJobs() []string {
	var names []string
	for name, j := range s.jobs {
		if (j.Enabled || j.DisabledReason != "") && j.ClusterPolicy != election.EveryNode {
			names = append(names, name)
		}
	}
	return names
}

// backendPlan describes the backend configured by cfg; nil without a cluster section.
func (a *Agent) backendPlan(cfg *config.Config) *backendPlan {
	cluster := cfg.Cluster
	if cluster == nil {
		return nil
	}
	if cluster.Gossip != nil {
		voter := a.voting.voter
		return &backendPlan{
			cluster: cluster,
			build:   func(set jobSet) (backend, error) { return a.newGossip(cluster, set, voter) },
			check:   func(before *config.Cluster) error { return a.checkGossip(before, cluster) },
		}
	}
	return &backendPlan{
		cluster: cluster,
		build:   func(set jobSet) (backend, error) { return a.newLease(cluster, set) },
		check:   func(*config.Cluster) error { return a.checkLease(cluster) },
	}
}

// gossipConfig converts the cluster section to a manager's config, without state that outlives the
// manager.
func (a *Agent) gossipConfig(cluster *config.Cluster) gossip.Config {
	g := cluster.Gossip
	return gossip.Config{
		NodeName: a.node(), InstanceID: a.instanceID, Tags: cluster.Tags,
		Listen: g.Listen, Peers: g.Peers,
		CAFile: g.CAFile, CertFile: g.CertFile, KeyFile: g.KeyFile, VerifyPeerNames: g.VerifyPeerNames,
		Interval: g.Interval, DriftAfter: g.DriftAfter, ConnectTimeout: cluster.ConnectTimeout,
		ElectLeader: cluster.ElectLeader, Distribution: cluster.Distribution,
		Running: a.dispatcher.IsRunning, NeedRunning: a.needRunning, Summaries: a.summaries,
		Serve: a.ledger.Serve, Met: a.ledger.Met,
		Metrics: a.metrics.Sink, Logger: a.logs.Root, Now: a.opts.now,
	}
}

func (a *Agent) newGossip(cluster *config.Cluster, set jobSet, voter *gossip.Voter) (backend, error) {
	g := a.gossipConfig(cluster)
	g.JobSetID = set.id
	g.LeaderJobs = set.claimedJobs()
	g.Voter = voter
	if voter != nil {
		voter.KeepUnsettled(a.dispatcher.OldestOpen)
	}
	m, err := gossip.New(g)
	if err != nil {
		return nil, err
	}
	return &gossipBackend{Manager: m, log: a.log, cluster: cluster}, nil
}

// checkGossip checks that a manager for the section could start now. The port cannot be tested while the
// manager of the previous section (nil if none) is bound to it.
func (a *Agent) checkGossip(before, cluster *config.Cluster) error {
	g := a.gossipConfig(cluster)
	if err := g.Validate(); err != nil {
		return err
	}
	if err := g.CheckCertificates(); err != nil {
		return fmt.Errorf("certificates: %w", err)
	}
	if before != nil && before.Gossip != nil && portOf(before.Gossip.Listen) == portOf(g.Listen) {
		return nil
	}
	return g.CheckListen()
}

func portOf(address string) string { return address[strings.LastIndexByte(address, ':')+1:] }

// needRunning reports whether a firing must wait for the peers to report if the job is still running.
func (a *Agent) needRunning(job string) bool {
	status, ok := a.dispatcher.Job(job)
	return ok && status.Job.ConcurrencyPolicy != scheduler.Allow && status.Job.ClusterPolicy == election.Leader
}
