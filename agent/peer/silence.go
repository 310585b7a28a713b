package peer

import (
	"context"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/scheduler/history"
)

// Silence creates or ends a silence on all nodes. It returns the nodes that were not reached, and a warning if the
// change was not stored. owns is as in Pause.
func (c *Client) Silence(ctx context.Context, decision history.Silence, owns func(pattern string) bool) (api.SilenceResult, error) {
	shared, err := c.Replicator.Silence(ctx, decision, owns)
	if err != nil {
		return api.SilenceResult{}, err
	}
	unreached, warning := c.reach(ctx, shared.Acked, shared.IsOn, shared.DiskError)
	return api.SilenceResult{Unreached: unreached, Warning: warning}, nil
}

// reach returns the nodes that lack a decision, and a warning if the decision may be lost. acked lists the processes that
// have confirmed the decision, and isOn finds it on a page for a lease store.
func (c *Client) reach(ctx context.Context, acked []string, isOn func(page []byte) bool, diskError error) (unreached []string, warning string) {
	view := c.Cluster.View()
	usesLease := view != nil && view.Lease() != nil
	posted := usesLease && c.posted(ctx, view.Lease(), isOn)
	switch {
	case diskError != nil:
		warning = "the change may be lost when this agent stops, because it cannot be stored: " + diskError.Error()
	case usesLease && !posted:
		warning = "the change may be lost when this agent stops, because the cluster's store has not accepted it yet"
	}
	return c.unreached(view, acked, posted), warning
}
