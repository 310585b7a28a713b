package query

import (
	"context"

	"github.com/yacron2/yacron2/command/base"
	"github.com/yacron2/yacron2/command/lookup"
	"github.com/yacron2/yacron2/internal/shell"
)

// This file implements the -node option of "why" and "job history" for shared jobs.

// noteIgnoredNode says so if -node has no effect, because the nodes share the firings of the job in the arguments.
func noteIgnoredNode(ctx context.Context, c *base.Command) {
	node := c.Flags.Lookup("node").Value.String()
	if node == "" {
		return
	}
	job, err := c.Client.Job(ctx, c.Job) // The next request reports an error.
	if err == nil && job.Host == "" && !lookup.RunsOnEachNode(&job) {
		c.Hintf("showing all nodes, because they share the firings of %s: %s lists its runs on that node",
			c.Job, shell.Join("yacron2", "runs", "-job", c.Job, "-node", node))
	}
}

// checkNodeOfNoRecords returns an error if a node without any records is no member, and is thus probably misspelled.
func checkNodeOfNoRecords(ctx context.Context, c *base.Command, node string, records int) error {
	if node == "" || records > 0 {
		return nil
	}
	_, err := findHost(ctx, c, node)
	return err
}
