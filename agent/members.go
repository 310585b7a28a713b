package agent

import (
	"context"
	"maps"
	"slices"
	"time"

	"github.com/yacron2/yacron2/agent/config"
	"github.com/yacron2/yacron2/agent/httpapi"
	"github.com/yacron2/yacron2/agent/peer"
	"github.com/yacron2/yacron2/agent/roster"
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/gossip"
)

// seating connects the roster of a cluster that was made by "cluster init" with the rest of the agent. The roster
// gives the node a seat, which replaces the peers and the certificate files of the cluster section.
type seating struct{ *Agent }

// advertised reports whether the members come from a roster. cfg may be nil.
func advertised(cfg *config.Config) bool {
	return cfg != nil && cfg.Cluster != nil && cfg.Cluster.Gossip != nil && cfg.Cluster.Gossip.Advertise != ""
}

func (s seating) newRoster() *roster.Node {
	now := s.opts.now
	if now == nil {
		now = time.Now
	}
	var dial roster.Dialer
	if m := s.opts.Machine; m != nil {
		dial = m.Dial
	}
	s.voting.seat.Store(new(roster.Seat))
	return roster.New(roster.Config{
		DataDir: s.dataInUse, Logger: s.logs.Root.Named("members"), Now: now, Dial: dial, Settings: s.settings,
		Cluster: s.cluster, Reseat: s.reseat, Answer: s.answerPeer, Signers: applyLink(s).signers,
		Moved: func() {
			if b := s.gossip(); b != nil {
				b.CheckBarred()
			}
		},
		Joined: func(name, address string) {
			s.actions.Add(api.Action{Action: "join", Target: name, Detail: "at " + address})
		},
	})
}

// gossip returns the running gossip backend, or nil.
func (s seating) gossip() (b *gossipBackend) {
	if s.coordination != nil {
		b, _ = s.coordination.running().(*gossipBackend)
	}
	return b
}

func (s seating) cluster() roster.Cluster {
	b := s.gossip()
	if b == nil {
		return roster.Cluster{}
	}
	v := b.View()
	return roster.Cluster{Leads: v.IsLeader(), Agreed: v.MutualAgreeing(), Store: b.StoreMembers()}
}

// configure passes a configuration to the roster.
func (s seating) configure(cfg *config.Config, node string) {
	var o roster.Options
	if advertised(cfg) {
		o = roster.Options{Node: node, Address: cfg.Cluster.Gossip.Advertise, JobSet: cfg.JobSetID, Distribution: string(cfg.Cluster.Distribution)}
	}
	s.members.Configure(o)
	s.schedules.SetVote(!advertised(cfg) || s.members.Seat().Barred == "")
}

// reseat passes a changed seat on to gossip. It reads no configuration, which may have errors by now.
func (s seating) reseat(ctx context.Context) {
	if s.members.Seat().Equal(*s.voting.seat.Load()) {
		return
	}
	s.change.Lock()
	defer s.change.Unlock()
	cfg := s.config.Load()
	if s.stopped || !advertised(cfg) {
		return
	}
	before := s.voting.seat.Swap(new(s.members.Seat()))
	if err := s.prepareVoting(cfg, s.node()); err != nil {
		s.voting.seat.Store(before)
		s.log.Error("cannot take the vote that this node has got; trying again", "error", err)
		return
	}
	s.coordination.Apply(ctx, s.backendPlan(cfg), jobSet{cfg.JobSetID, cfg.Jobs})
	s.endVoting(cfg)
}

// seated returns a cluster section with the peers of a seat, and the rest of that.
func (s seating) seated(section config.Cluster, seat roster.Seat) (*config.Cluster, *gossip.Pinned) {
	section.Gossip = new(*section.Gossip)
	section.Gossip.Peers = slices.Sorted(maps.Keys(seat.Peers))
	return &section, &gossip.Pinned{
		Roster: s.members, Certificate: seat.Certificate, Names: seat.Peers, Voters: seat.Voters, Store: seat.Store,
	}
}

// CompareJobs returns how the jobs of the member that has just admitted a node differ from those of cfg.
func CompareJobs(ctx context.Context, admitted *roster.Admission, cfg *config.Config) (d api.Differences) {
	found, err := peer.DifferencesAtJoin(ctx, admitted, cfg.Jobs)
	if err != nil {
		d.Error = err.Error()
	} else if found != nil {
		d = httpapi.Differences(cfg.Jobs, *found)
	}
	d.Node = admitted.Member.Name
	return d
}
