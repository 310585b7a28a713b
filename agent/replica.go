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

// voting holds the replica, which is this process's part of the gossip store, and the votes on @reboot jobs.
// Both outlive gossip managers, so that they survive a change of the cluster section.
//
// When gossip election is turned off, this process runs jobs without updating the replica. The replica's file
// is then outdated, so it is removed, and the next election starts with a fence. Guarded by Agent.change.
type voting struct {
	voter   gossip.Voter
	replica *gossip.Replica             // nil if it is not open
	seat    atomic.Pointer[roster.Seat] // the seat in effect, if the members come from a roster
	dataDir string
	idle    bool // the configuration in effect has no election by gossip
}

// needsReplica reports whether cfg uses gossip election and this node takes part, as a voter or a worker.
func (v *voting) needsReplica(cfg *config.Config) bool {
	if advertised(cfg) {
		return len(v.seat.Load().Voters) > 0
	}
	return cfg.Cluster != nil && cfg.Cluster.Gossip != nil && cfg.Cluster.ElectLeader
}

// prepare opens the replica, if cfg needs one. After an error the node must not take part in an election.
func (v *voting) prepare(cfg *config.Config, replica gossip.ReplicaConfig) (err error) {
	replicaInUse := v.replica != nil && !v.idle
	if replicaInUse || !v.needsReplica(cfg) {
		return nil
	}

	// A replica left over from a failed reload does not reflect the jobs that have run since.
	if err := v.close(); err != nil {
		return fmt.Errorf("states from an earlier election: %w", err)
	}
	v.dataDir = replica.DataDir
	v.replica, err = gossip.OpenReplica(replica)
	return err
}

// commit notes that cfg is in effect, and removes the replica if cfg needs none. In that case the caller must have
// stopped the gossip manager.
func (v *voting) commit(cfg *config.Config, dataDir string) error {
	alreadyRemoved := v.idle && v.replica == nil
	v.idle = !v.needsReplica(cfg)
	v.dataDir = dataDir
	if !v.idle {
		return nil
	}
	if alreadyRemoved {
		return nil // The disk may hang, so a reload does not touch it without need.
	}
	return v.close()
}

// close closes the replica, and removes an outdated file. The caller must have stopped the gossip manager.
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
	// The initial roster.Seat is stored here. Later, only update changes the seat.
	startsUsingRoster := advertised(cfg) && !advertised(m.config.Load())
	if startsUsingRoster {
		m.configure(cfg, node)
		m.voting.seat.Store(new(m.roster.Seat()))
	}
	return m.voting.prepare(cfg, m.replicaConfig(cfg, node))
}

func (m *membership) replicaConfig(cfg *config.Config, node string) gossip.ReplicaConfig {
	replica := gossip.ReplicaConfig{
		NodeName: node,
		DataDir:  m.dataInUse,
		Logger:   m.logs.Root,
		Now:      m.opts.now,
		First:    advertised(cfg) && m.voting.seat.Load().Founds,
	}
	if m.opts.Machine != nil {
		replica.AwaitDisk = m.opts.Machine.AwaitDisk
		replica.WrapStates = m.opts.Machine.WrapStates
	}
	return replica
}

// commitVoting must be called after each prepareVoting, with the configuration that ends up in effect. It
// passes cfg to the roster, and removes the replica if cfg needs none.
func (m *membership) commitVoting(cfg *config.Config) {
	m.configure(cfg, m.node())
	if err := m.voting.commit(cfg, m.dataInUse); err != nil {
		m.log.Warn("states from an earlier election cannot be removed", "error", err)
	}
}
