package peer

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/scheduler/history"
)

// Pause pauses or resumes jobs on all nodes. With a lease backend, nodes read the pause from the
// store, so unreached is empty once that has it. owns matches the jobs of a limited token, and is nil for others.
func (c *Client) Pause(ctx context.Context, pause history.Pause, over bool, owns func(job string) bool) (unreached []string, err error) {
	reached, err := c.Replicator.Pause(ctx, pause, over, owns)
	if err != nil {
		return nil, err
	}
	if view := c.Cluster.View(); view != nil {
		for _, p := range view.Peers() {
			if p.Status != election.StatusSelf && !slices.Contains(reached, p.InstanceID) {
				unreached = append(unreached, cmp.Or(p.NodeName, p.Host))
			}
		}
		if l := view.Lease(); l != nil && len(l.Others) > 0 {
			if stored := l.Fresh && !l.Full && c.posted(ctx, pause); !stored {
				for _, other := range l.Others {
					unreached = append(unreached, other.NodeName)
				}
			}
		}
	} else if cluster := c.Config().Cluster; cluster != nil && cluster.Gossip != nil {
		unreached = slices.Clone(cluster.Gossip.Peers)
	}
	for _, m := range c.Members.Status().Members {
		if c.Members.Outside(m.Name) && !slices.Contains(reached, memberPrefix+m.Name) && !slices.Contains(unreached, m.Name) {
			unreached = append(unreached, m.Name)
		}
	}
	return unreached, nil
}

// posted reports whether the lease store accepts a pause or its end within two seconds.
func (c *Client) posted(ctx context.Context, pause history.Pause) bool {
	ctx, cancel := context.WithTimeout(ctx, 2*time.Second)
	defer cancel()
	return c.Cluster.AwaitPage(ctx, func(page []byte) bool { return c.Replicator.Shows(page, pause) })
}
