package agent

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/yacron2/yacron2/agent/config"
	"github.com/yacron2/yacron2/gossip"
	"github.com/yacron2/yacron2/gossip/votes"
)

// voting holds the voter of this process and its vote store. Both outlive gossip managers, so that
// votes survive a change of the cluster section.
//
// Without a gossip election, this process runs jobs without voting. The votes file is then incomplete,
// so it is removed, and the next election starts with a fence. Guarded by Agent.change.
type voting struct {
	voter *gossip.Voter // nil: there was no election yet
	store voteStore     // nil: in memory
	idle  bool          // the configuration in effect has no election by gossip
	ended time.Time     // when idle began
}

type voteStore interface {
	gossip.VoteStore
	io.Closer
}

// votesOn reports whether cfg has an election by gossip.
func votesOn(cfg *config.Config) bool {
	return cfg.Cluster != nil && cfg.Cluster.Gossip != nil && cfg.Cluster.ElectLeader
}

// The names of the votes file in the data directory. Released versions use the former one and
// cannot read this version's file, which therefore has another name.
const (
	votesName       = "grants.db"
	formerVotesName = "votes.db"
)

// removeVotes removes the votes in a data directory, if there is one.
func removeVotes(dataDir string) (err error) {
	if dataDir == "" {
		return nil
	}
	for _, name := range []string{votesName, formerVotesName} {
		if failure := os.Remove(filepath.Join(dataDir, name)); !errors.Is(failure, fs.ErrNotExist) {
			err = errors.Join(err, failure)
		}
	}
	return err
}

// prepare opens the vote store and creates the voter, if cfg needs them. After an error the node must
// not vote, because its earlier votes are unknown.
func (v *voting) prepare(log hclog.Logger, cfg *config.Config, node, dataDir string) error {
	if !votesOn(cfg) || v.voter != nil && !v.idle {
		return nil
	}
	if dataDir != "" {
		if v.idle {
			if err := removeVotes(dataDir); err != nil {
				return fmt.Errorf("votes from an earlier election: %w", err)
			}
		}
		path := filepath.Join(dataDir, votesName)
		opened, err := votes.Open(votes.Config{Path: path, Former: filepath.Join(dataDir, formerVotesName), NodeName: node})
		if err != nil {
			return err
		}
		log.Info("storing votes on disk", "file", path)
		v.store = opened
	}
	if v.voter != nil {
		return nil
	}
	voter, err := gossip.NewVoter(v.store)
	if err != nil {
		return errors.Join(err, v.close())
	}
	v.voter = voter
	return nil
}

// begin activates the voter for cfg. Call it after the dispatcher has stopped starting Leader jobs
// without a vote, and before a manager uses the voter.
func (v *voting) begin(cfg *config.Config) {
	if v.idle && votesOn(cfg) {
		v.idle = false
		v.voter.Restart(v.store, v.ended)
	}
}

// end removes the votes if cfg, which is in effect, has no election by gossip. No manager
// may use the voter any more.
func (v *voting) end(cfg *config.Config, dataDir string) error {
	if votesOn(cfg) {
		return nil
	}
	if !v.idle {
		v.idle, v.ended = true, time.Now()
	}
	return errors.Join(v.close(), removeVotes(dataDir))
}

// close closes the votes file. No manager may use the voter any more.
func (v *voting) close() error {
	if v.store == nil {
		return nil
	}
	err := v.store.Close()
	v.store = nil
	return err
}
