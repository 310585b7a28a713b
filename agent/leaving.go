package agent

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/yacron2/yacron2/agent/config"
	"github.com/yacron2/yacron2/agent/roster"
)

// errOthersRun keeps a node in its cluster if a deployment removes the cluster.yaml that init or join has written.
var errOthersRun = errors.New("the cluster section is gone, so this node would repeat the jobs that the other members run")

// checkLeaving refuses a configuration with which a member would run as a single agent beside its running cluster.
// A start, a reload and an upgrade all call it. member is nil if the node has never joined a cluster.
func checkLeaving(ctx context.Context, opts Options, cfg *config.Config, member *roster.Identity) error {
	if cfg.Cluster != nil {
		return nil
	}
	running := member.AskVoters(ctx, opts.rosterDialer()).Running
	if len(running) == 0 {
		return nil
	}
	return fmt.Errorf("%w (%s): restore cluster.yaml, or first stop them or use yacron2 cluster remove %s",
		errOthersRun, strings.Join(running, ", "), member.Name)
}

// storedIdentity returns the identity in a data directory, or nil.
func storedIdentity(dataDir string) *roster.Identity {
	if dataDir == "" {
		return nil
	}
	id, _ := roster.Load(dataDir) // without a readable key, no member can be asked
	return id
}
