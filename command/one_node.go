package command

import (
	"cmp"
	"context"
	"math"
	"slices"
	"time"

	"github.com/yacron2/yacron2/api"
)

// This file implements the -node option of "why" and "job history" for shared jobs.

// selectedNode returns the value of -node if the job in the arguments runs on every node of a cluster, and otherwise "".
func (c *command) selectedNode(ctx context.Context) string {
	node := c.flags.Lookup("node").Value.String()
	if node == "" {
		return ""
	}
	job, err := c.client.Job(ctx, c.job)
	if err != nil || job.Host != "" { // The next request reports the error.
		return ""
	}
	if !runsOnEachNode(&job) {
		c.hintf("showing all nodes, because they share the firings of %s: %s lists its runs on that node",
			c.job, shellJoin("yacron2", "runs", "-job", c.job, "-node", node))
		return ""
	}
	return node
}

// checkNodeOfNoRecords returns an error if a node without any records is no member, and is thus probably misspelled.
func (c *command) checkNodeOfNoRecords(ctx context.Context, node string, records int) error {
	if node == "" || records > 0 {
		return nil
	}
	_, err := c.findHost(ctx, node)
	return err
}

// narrowWhy removes the other nodes from the answer of an agent before 0.9, which ignores the node.
func (c *command) narrowWhy(ctx context.Context, why *api.Why, node string, at time.Time) error {
	recorded, err := c.recordedOn(ctx, node, at)
	if err != nil {
		return err
	}
	why.OnNode, why.Runs, why.Missed = node, recorded.Runs, recorded.Missed
	why.Running = slices.DeleteFunc(why.Running, func(r api.RunningRun) bool { return r.Node != node })
	if node != why.Node {
		why.Decisions = slices.DeleteFunc(why.Decisions, func(d api.Decision) bool { return d.Node != node })
		why.Owed, why.Retry = nil, nil
	}
	return nil
}

// recordedOn returns the job's records on a node for the firing at a time, or its newest records if at is zero.
func (c *command) recordedOn(ctx context.Context, node string, at time.Time) (recorded api.Runs, err error) {
	if at.IsZero() {
		err = c.readRuns(ctx, &recorded, api.RunQuery{Node: node}, recentRecords)
		return recorded, err
	}
	err = c.readRuns(ctx, &recorded, api.RunQuery{Node: node, From: at, To: at.Add(24 * time.Hour)}, math.MaxInt)
	recorded.Runs = slices.DeleteFunc(recorded.Runs, func(r api.Run) bool { return !r.Firing.Equal(at) })
	recorded.Missed = slices.DeleteFunc(recorded.Missed, func(m api.Missed) bool { return cmp.Or(m.First, m.Firing).After(at) })
	return recorded, err
}

// lastOf returns the last n elements of a list.
func lastOf[T any](list []T, n int) []T { return list[max(0, len(list)-n):] }
