package command

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/yacron2/yacron2/api"
)

// checkParameters refuses values that the agent would ignore, because the job has no parameters. If the start is
// part of a round, it warns that the rest of the round does not get them.
func (c *command) checkParameters(ctx context.Context, set map[string]string, inRound bool) error {
	if len(set) == 0 {
		return nil
	}
	var chain api.Chain
	if inRound {
		chain, _ = c.client.Chain(ctx, c.job, time.Time{}) // the start reports errors
	}
	started := []string{c.job}
	for _, s := range chain.Steps {
		if len(s.After) == 0 && s.Name != c.job && c.name == "chain run" {
			started = append(started, s.Name)
		}
	}
	started = slices.DeleteFunc(started, func(name string) bool { return name == chain.DAG })
	if !slices.ContainsFunc(started, func(name string) bool {
		job, err := c.client.Job(ctx, name)
		return err != nil || job.Remote || len(job.Parameters) > 0
	}) {
		return failf("%s has no parameters", c.job)
	}
	if len(chain.Steps) > 1 {
		c.warnf("-set applies to %s only, and not to its retries; later steps use their default parameters", strings.Join(started, ", "))
	}
	return nil
}
