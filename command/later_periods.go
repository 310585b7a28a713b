package command

import (
	"context"
	"slices"

	"github.com/yacron2/yacron2/api"
)

// laterPeriods returns the planned periods that have not begun. If the request fails, it prints a warning.
func laterPeriods(ctx context.Context, c *command) []api.PlannedPeriod {
	periods, err := c.client.PlannedPeriods(ctx)
	if err != nil {
		c.warnf("cannot list the planned pauses and silences: %v", err)
	}
	return slices.DeleteFunc(periods, func(p api.PlannedPeriod) bool { return p.Begun })
}
