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
	view := c.Cluster.View()
	usesLease := view != nil && view.Lease() != nil
	posted := usesLease && c.posted(ctx, view.Lease(), shared.IsOn)
	result := api.SilenceResult{Unreached: c.unreached(view, shared.Acked, posted)}
	switch {
	case shared.DiskError != nil:
		result.Warning = "the change may be lost when this agent stops, because it cannot be stored: " + shared.DiskError.Error()
	case usesLease && !posted:
		result.Warning = "the change may be lost when this agent stops, because the cluster's store has not accepted it yet"
	}
	return result, nil
}
