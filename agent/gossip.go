package agent

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"

	"github.com/hashicorp/go-hclog"

	"github.com/yacron2/yacron2/agent/config"
	"github.com/yacron2/yacron2/agent/confine"
	"github.com/yacron2/yacron2/agent/roster"
	"github.com/yacron2/yacron2/gossip"
	"github.com/yacron2/yacron2/internal/lists"
	"github.com/yacron2/yacron2/scheduler"
	"github.com/yacron2/yacron2/scheduler/history/replication"
	"github.com/yacron2/yacron2/scheduler/jobspec"
	"github.com/yacron2/yacron2/store"
)

// gossipBackend adapts a gossip manager to the backend interface.
type gossipBackend struct {
	*gossip.Manager
	log         hclog.Logger
	settings    *store.Settings
	members     *roster.Node
	guard       *confine.Guard
	summarizer  *summarizer
	handingOver atomic.Bool
}

// Watch registers the watcher, and connects the cluster-wide settings to the same store.
func (b *gossipBackend) Watch(w store.Watcher) {
	b.Manager.Watch(b.settings.Share(b.Manager, func() bool { return b.View().IsLeader() }, w))
}

// Adopt also rechecks the certificates, so that a reload picks up renewals.
func (b *gossipBackend) Adopt(plan *backendPlan, set jobSet) {
	next := plan.cluster
	if err := b.Retune(next.Gossip.Interval, next.Gossip.DriftAfter); err != nil {
		b.log.Warn("cannot change the gossip interval", "error", err)
	}
	if err := b.ReloadCertificates(); err != nil {
		b.log.Warn("cannot reload certificates; keeping the previous ones", "error", err)
	}
	b.guard.Refresh()
	b.SetPeers(next.Gossip.Peers, plan.pinned)
	b.SetTags(next.Tags)
	b.SetJobSet(set.forGossip())
}

// Troubles includes the confined workers that exceed a quota.
func (b *gossipBackend) Troubles() []string {
	return append(b.Manager.Troubles(), b.guard.Troubles()...)
}

func (b *gossipBackend) PrepareHandover() { b.handingOver.Store(true) }

// Stop broadcasts that this node leaves. During a handover, it does not wait for the broadcast, because Resign
// has already informed the peers.
func (b *gossipBackend) Stop(ctx context.Context) error {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	if b.handingOver.Load() {
		cancel()
	}
	return b.Manager.Stop(ctx)
}

func (b *gossipBackend) RosterState() roster.Cluster {
	v := b.View()
	c := roster.Cluster{Leads: v.IsLeader(), Agreed: v.MutualAgreeing(), Store: b.StoreMembers()}
	c.JobSet = func(peer string) string { return v.PeersNamed(peer)[0].JobSetID }
	if v.Confined() {
		c.Hints = b.RosterHints()
	}
	for _, p := range v.Peers() {
		if p.Status.Fresh() {
			c.Connected = append(c.Connected, p.NodeName)
		}
	}
	return c
}

func (b *gossipBackend) RemoveNode(ctx context.Context, node string, force bool) (behind []string, err error) {
	return b.members.Remove(ctx, node, force)
}

func (b *gossipBackend) Replication() (replication.Network, replication.Board) {
	return b, nil
}

// AwaitPage returns false, because gossip has no Board.
func (*gossipBackend) AwaitPage(context.Context, func([]byte) bool) bool { return false }

// jobsToCheck returns the jobs for which the readiness of this node can matter. A lease backend ignores readiness when it
// chooses owners.
func jobsToCheck(cfg *config.Config) []*jobspec.Job {
	switch c := cfg.Cluster; {
	case c == nil || !c.ElectLeader:
		return nil
	case c.Gossip == nil:
		return slices.DeleteFunc(slices.Clone(cfg.Jobs), func(j *jobspec.Job) bool { return !j.RetriesElsewhere() })
	}
	return cfg.Jobs
}

// gossipConfig converts the cluster section to a gossip.Config. The caller adds long-lived state, such as the
// replica.
func (b *backends) gossipConfig(cluster *config.Cluster) gossip.Config {
	g := cluster.Gossip
	cfg := gossip.Config{
		NodeName:        b.node(),
		InstanceID:      b.instanceID,
		Tags:            cluster.Tags,
		Listen:          g.Listen,
		Peers:           g.Peers,
		CAFile:          g.CAFile,
		CertFile:        g.CertFile,
		KeyFile:         g.KeyFile,
		VerifyPeerNames: g.VerifyPeerNames,
		Interval:        g.Interval,
		DriftAfter:      g.DriftAfter,
		ConnectTimeout:  cluster.ConnectTimeout,
		ElectLeader:     cluster.ElectLeader,
		Distribution:    cluster.Distribution,
		Serve:           b.replicator.Serve,
		Met:             b.replicator.Met,
		Effective:       b.applied.View,
		Guard:           b.guard,
		Metrics:         b.metrics.Sink,
		Logger:          b.logs.Root,
		Now:             b.opts.now,
	}
	if m := b.opts.Machine; m != nil {
		cfg.Bind, cfg.Dial = m.Bind, m.Dial
	}
	return cfg
}

func (b *backends) newGossip(cluster *config.Cluster, pinned *gossip.Pinned, set jobSet, replica *gossip.Replica) (backend, error) {
	g := b.gossipConfig(cluster)
	g.JobSetID, g.PortableID = set.ids.ID, set.ids.PortableID
	g.Voter, g.Replica, g.Pinned = &b.membership.voting.voter, replica, pinned
	replicaID, _ := b.history.ReplicaID()
	g.Holder = scheduler.HolderOf(replicaID)
	jobs := &summarizer{config: b.config.Load, status: b.jobStatus}
	g.Summaries = jobs.summaries
	m, err := gossip.New(g)
	if err != nil {
		return nil, err
	}
	m.SetJobSet(set.forGossip())
	b.guard.Attach(m.ScopesChanged)
	b.guard.Refresh()
	b.drains.Attach(m.SetDrained)
	b.readiness.Attach(m.SetLacks)
	return &gossipBackend{
		Manager: m, log: b.log, settings: b.membership.settings, members: b.membership.roster,
		guard: b.guard, summarizer: jobs,
	}, nil
}

// checkGossip checks that a manager for the section could start now. The port cannot be tested while the
// current manager is bound to it. The before argument is the current cluster section, or nil.
func (b *backends) checkGossip(before, cluster *config.Cluster, pinned *gossip.Pinned) error {
	g := b.gossipConfig(cluster)
	g.Pinned = pinned
	if err := g.Validate(); err != nil {
		return err
	}
	if err := g.CheckCertificates(); err != nil {
		return fmt.Errorf("certificates: %w", err)
	}
	if before != nil && before.Gossip != nil {
		if before.Gossip.Listen == g.Listen {
			return nil
		}
		if port := portOf(g.Listen); port == portOf(before.Gossip.Listen) {
			g.Listen = strings.TrimSuffix(g.Listen, port) + "0" // the host can still be tested
		}
	}
	return g.CheckListen()
}

func portOf(address string) string { return address[strings.LastIndexByte(address, ':')+1:] }

// The following methods implement replication.Network.
func (b *gossipBackend) Reachable() []replication.Peer {
	return lists.Map(b.Manager.Reachable(), replicationPeer)
}

func (b *gossipBackend) Trusted() []replication.Peer {
	return lists.Map(b.Manager.Trusted(), replicationPeer)
}

func (b *gossipBackend) Find(process string) (replication.Peer, bool) {
	member, found := b.Manager.Find(process)
	return replicationPeer(member), found
}

func (b *gossipBackend) FindConfined(node string) (replication.Peer, bool) {
	member, found := b.Manager.FindConfined(node)
	return replicationPeer(member), found
}

func replicationPeer(m gossip.Member) replication.Peer {
	return replication.Peer{Process: m.InstanceID, Node: m.NodeName, Confined: m.Confined, Confining: m.Confining, Bystander: m.Bystander}
}

// jobNames returns the names of the configured jobs. The result is nil only if cfg is nil.
func jobNames(cfg *config.Config) []string {
	if cfg == nil {
		return nil
	}
	return lists.Map(cfg.Jobs, func(j *jobspec.Job) string { return j.Name })
}
