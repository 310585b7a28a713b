package lookup

import (
	"context"
	"slices"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/command/base"
)

// LaterPeriods returns the planned periods that have not begun. If the request fails, it prints a warning.
func LaterPeriods(ctx context.Context, c *base.Command) []api.PlannedPeriod {
	periods, err := c.Client.PlannedPeriods(ctx)
	if err != nil {
		c.Warnf("cannot list the planned pauses and silences: %v", err)
	}
	return slices.DeleteFunc(periods, func(p api.PlannedPeriod) bool { return p.Begun })
}
