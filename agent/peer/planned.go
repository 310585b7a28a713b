package peer

import (
	"context"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/scheduler/history"
)

// Plan plans, ends or withdraws a period on all nodes. The result is like that of Silence, and owns is as in Pause.
func (c *Client) Plan(ctx context.Context, period history.PlannedPeriod, owns func(pattern string) bool) (api.PlannedResult, error) {
	shared, err := c.Replicator.Plan(ctx, period, owns)
	if err != nil {
		return api.PlannedResult{}, err
	}
	unreached, warning := c.reach(ctx, shared.Acked, shared.IsOn, shared.DiskError)
	return api.PlannedResult{Unreached: unreached, Warning: warning}, nil
}
