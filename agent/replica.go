package agent

import (
	"errors"
	"fmt"
	"sync/atomic"

	"github.com/yacron2/yacron2/agent/config"
	"github.com/yacron2/yacron2/agent/roster"
	"github.com/yacron2/yacron2/gossip"
	"github.com/yacron2/yacron2/gossip/states"
)

// voting holds this process's part of the gossip store, and its votes on @reboot jobs. Both outlive gossip
// managers, so that they survive a change of the cluster section.
//
// Without a gossip election, this process runs jobs without that store. Its file is then outdated, so it is
// removed, and the next election starts with a fence. Guarded by Agent.change.
type voting struct {
	voter   gossip.Voter
	replica *gossip.Replica             // nil: none
	seat    atomic.Pointer[roster.Seat] // in effect if the cluster section has advertise
	dataDir string
	idle    bool // the configuration in effect has no election by gossip
}

// votesOn reports whether cfg has an election by gossip, and this node takes part in it, also as a worker.
func (v *voting) votesOn(cfg *config.Config) bool {
	if advertised(cfg) {
		return len(v.seat.Load().Voters) > 0
	}
	return cfg.Cluster != nil && cfg.Cluster.Gossip != nil && cfg.Cluster.ElectLeader
}

// prepare opens the replica, if cfg needs one. After an error the node must not take part in an election.
func (v *voting) prepare(cfg *config.Config, replica gossip.ReplicaConfig) (err error) {
	if !v.votesOn(cfg) || v.replica != nil && !v.idle {
		return nil
	}
	// A replica from a reload that failed is older than the jobs that ran since.
	if err := v.close(); err != nil {
		return fmt.Errorf("states from an earlier election: %w", err)
	}
	v.dataDir = replica.DataDir
	v.replica, err = gossip.OpenReplica(replica)
	return err
}

// settle notes that cfg is in effect, and removes the replica unless cfg needs it. No manager may use it then.
func (v *voting) settle(cfg *config.Config, dataDir string) error {
	gone := v.idle && v.replica == nil // then a reload need not touch the disk, which may hang
	v.idle = !v.votesOn(cfg)
	v.dataDir = dataDir
	if v.idle && !gone {
		return v.close()
	}
	return nil
}

// close closes the replica, and removes its file if that is outdated. No manager may use it any more.
func (v *voting) close() (err error) {
	if v.replica != nil {
		err = v.replica.Close()
		v.replica = nil
	}
	if v.idle && v.dataDir != "" {
		err = errors.Join(err, states.Remove(v.dataDir))
	}
	return err
}

// prepareVoting opens the replica of the node, if cfg needs one.
func (m *membership) prepareVoting(cfg *config.Config, node string) error {
	if advertised(cfg) && !advertised(m.config.Load()) { // later, only update changes the seat
		m.configure(cfg, node)
		m.voting.seat.Store(new(m.roster.Seat()))
	}
	replica := gossip.ReplicaConfig{
		NodeName: node, DataDir: m.dataInUse, Logger: m.logs.Root, Now: m.opts.now, First: advertised(cfg) && m.voting.seat.Load().Founds,
	}
	if m.opts.Machine != nil {
		replica.AwaitDisk = m.opts.Machine.AwaitDisk
	}
	return m.voting.prepare(cfg, replica)
}

// endVoting removes the replica if cfg, which is in effect, needs none.
func (m *membership) endVoting(cfg *config.Config) {
	m.configure(cfg, m.node())
	if err := m.voting.settle(cfg, m.dataInUse); err != nil {
		m.log.Warn("states from an earlier election cannot be removed", "error", err)
	}
}
