package agent

import (
	"cmp"
	"fmt"

	"github.com/yacron2/yacron2/agent/apply"
	"github.com/yacron2/yacron2/agent/config"
)

// LoadBeforeApply is like Load, for a host that is about to join a cluster with applied jobs.
func LoadBeforeApply(opts Options) (*config.Config, config.Diagnostics) {
	s := sources(opts)
	s.GetsApply = true
	return config.Load(s)
}

// CheckApplyCluster returns an error if this node would reject job versions that are signed for the given
// cluster ID. That ID is "" if the cluster has no apply section.
func CheckApplyCluster(cfg *config.Config, dataDir, cluster string) error {
	if cfg.Apply == nil || cluster == "" {
		return nil
	}
	own := cmp.Or(cfg.Apply.Cluster, apply.StoredCluster(dataDir))
	if own == "" || own == cluster {
		return nil
	}
	return fmt.Errorf("this node has applied jobs from a different cluster (%s, not %s): "+
		"stop its agent, remove the apply section and %s, and join with the same token", own, cluster, apply.Dir(dataDir))
}
