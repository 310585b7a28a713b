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
// After a *history.NotStoredError, the change is in effect and unreached is valid.
func (c *Client) Pause(ctx context.Context, pause history.Pause, over bool, owns func(job string) bool) (unreached []string, err error) {
	reached, err := c.Replicator.Pause(ctx, pause, over, owns)
	if !history.InEffect(err) {
		return nil, err
	}
	view := c.Cluster.View()
	hasReaders := view != nil && view.Lease() != nil && len(view.Lease().Others) > 0
	posted := hasReaders && c.posted(ctx, view.Lease(), func(page []byte) bool { return c.Replicator.Shows(page, pause) })
	return c.unreached(view, reached, posted), err
}

// unreached names the nodes that lack a change. reached lists the processes that have confirmed the change, and
// posted is set if a lease store has accepted it. view may be nil.
func (c *Client) unreached(view *election.View, reached []string, posted bool) (unreached []string) {
	if view != nil {
		for _, p := range view.Peers() {
			if p.Status != election.StatusSelf && !slices.Contains(reached, p.InstanceID) {
				unreached = append(unreached, cmp.Or(p.NodeName, p.Host))
			}
		}
		if l := view.Lease(); l != nil && !posted {
			for _, other := range l.Others {
				unreached = append(unreached, other.NodeName)
			}
		}
	} else if cluster := c.Config().Cluster; cluster != nil && cluster.Gossip != nil {
		unreached = slices.Clone(cluster.Gossip.Peers)
	}
	return unreached
}

// posted reports whether the lease store accepts a page that shows a change within two seconds.
func (c *Client) posted(ctx context.Context, lease *election.Lease, shows func(page []byte) bool) bool {
	if !lease.Fresh || lease.Full {
		return false
	}
	ctx, cancel := context.WithTimeout(ctx, 2*time.Second)
	defer cancel()
	return c.Cluster.AwaitPage(ctx, shows)
}
