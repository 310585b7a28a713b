package agent

import (
	"context"
	"encoding/json"
	"maps"
	"slices"
	"time"

	"github.com/yacron2/yacron2/agent/audit/trail"
	"github.com/yacron2/yacron2/agent/config"
	"github.com/yacron2/yacron2/agent/confine"
	"github.com/yacron2/yacron2/agent/httpapi"
	"github.com/yacron2/yacron2/agent/peer"
	"github.com/yacron2/yacron2/agent/roster"
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/gossip"
	"github.com/yacron2/yacron2/internal/timetext"
	"github.com/yacron2/yacron2/store"
)

// membership holds this node's replica of the gossip store and, for a cluster created with "cluster init", the
// member list (roster). The roster supplies the node's peers and certificate, as a roster.Seat. Guarded by
// Agent.change.
type membership struct {
	*base
	roster    *roster.Node
	settings  *store.Settings // the values that all nodes share, such as the roster
	voting    voting
	schedules *trail.Schedules
}

// membershipConfig holds the dependencies of membership.
type membershipConfig struct {
	storage storage
	backend func() backend // returns the running backend, or nil

	// These callbacks become Reseat, Answer and Signers in roster.Config.
	changed func(context.Context)
	answer  func(from string, request json.RawMessage) (json.RawMessage, error)
	signers func() (file []byte, cluster string, err error)
}

// advertised reports whether the members come from a roster. cfg may be nil.
func advertised(cfg *config.Config) bool {
	return cfg != nil && cfg.Cluster.HasRoster()
}

// openMembership reads the roster and opens the replica, if cfg needs them.
func openMembership(b *base, cfg *config.Config, c membershipConfig, down *cleanupStack) (*membership, error) {
	m := &membership{base: b, settings: store.NewSettings(), schedules: c.storage.schedules}
	// The replica may be opened later, and must be closed after the cluster has stopped.
	down.push("replica", func(context.Context) error { return m.voting.close() })
	down.pushFunc(m.settings.Close)

	m.settings.SetAlone(cfg.Cluster == nil)
	m.voting.seat.Store(new(roster.Seat))
	m.roster = newRoster(b, c, m.settings)
	return m, m.prepareVoting(cfg, b.node())
}

func newRoster(b *base, c membershipConfig, settings *store.Settings) *roster.Node {
	now := b.opts.now
	if now == nil {
		now = time.Now
	}
	return roster.New(roster.Config{
		DataDir:  b.dataInUse,
		Logger:   b.logger("members"),
		Now:      now,
		Dial:     b.opts.rosterDialer(),
		Settings: settings,
		Reseat:   c.changed,
		Answer:   c.answer,
		Signers:  c.signers,
		Admit:    confine.MembersRequest,
		Cluster: func() roster.Cluster {
			if running := c.backend(); running != nil {
				return running.RosterState()
			}
			return roster.Cluster{}
		},
		Moved: func() {
			if running := c.backend(); running != nil {
				running.CheckBarred()
			}
		},
		Joined: func(name, address string) {
			detail := "at " + address
			if address == "" {
				detail = "as a confined worker"
			}
			c.storage.actions.Add(api.Action{Action: "join", Target: name, Detail: detail})
		},
		Left: func(name string) { c.storage.actions.Add(api.Action{Action: "leave", Target: name}) },
		Expired: func(name string, after time.Duration) {
			detail := "removed after an absence of " + timetext.FormatDuration(after)
			c.storage.actions.Add(api.Action{Action: api.ActionExpire, Target: name, Detail: detail})
		},
	})
}

// outdated reports whether the roster has changed this node's peers, certificate or role (its roster.Seat)
// since they were last applied. It needs no lock.
func (m *membership) outdated() bool { return !m.roster.Seat().Equal(*m.voting.seat.Load()) }

// update applies this node's current peers and role from the roster, and opens the replica if this node has
// become a member. After an error the old seat stays in effect.
func (m *membership) update(cfg *config.Config) error {
	before := m.voting.seat.Swap(new(m.roster.Seat()))
	err := m.prepareVoting(cfg, m.node())
	if err != nil {
		m.voting.seat.Store(before)
	}
	return err
}

// configure passes a configuration to the roster, and tells trail.Schedules whether this node has a vote.
func (m *membership) configure(cfg *config.Config, node string) {
	if !advertised(cfg) {
		m.roster.Configure(roster.Options{})
		m.schedules.SetVote(true)
		return
	}

	m.roster.Configure(roster.Options{
		Node:         node,
		Address:      cfg.Cluster.Gossip.Advertise,
		JobSet:       cfg.JobSet(),
		Distribution: string(cfg.Cluster.Distribution),
		AsWorker:     cfg.Role.Worker,
		Confined:     cfg.Cluster.Gossip.Confined,
	})
	seat := m.roster.Seat()
	hasVote := seat.Barred == "" && !seat.Workers[node]
	m.schedules.SetVote(hasVote)
}

// withSeat returns a copy of the cluster section with the peers from the roster, and the keys that gossip must
// accept.
func (m *membership) withSeat(section config.Cluster, seat roster.Seat) (*config.Cluster, *gossip.Pinned) {
	section.Gossip = new(*section.Gossip) // The configuration in effect must not change.
	section.Gossip.Peers = slices.Sorted(maps.Keys(seat.Peers))
	return &section, &gossip.Pinned{
		Roster:      m.roster,
		Certificate: seat.Certificate,
		Names:       seat.Peers,
		Voters:      seat.Voters,
		Workers:     seat.Workers,
		Confined:    seat.Confined,
		Store:       seat.Store,
	}
}

// CompareJobs compares the jobs in cfg with the jobs of the member that has just admitted this node to the
// cluster.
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
