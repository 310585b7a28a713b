package control

import (
	"context"
	"net/http"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/command/base"
	"github.com/yacron2/yacron2/command/lookup"
	"github.com/yacron2/yacron2/command/render"
	"github.com/yacron2/yacron2/internal/shell"
)

// cancelRun ends one run of the job in the arguments, and waits for its end.
func cancelRun(ctx context.Context, c *base.Command, id string) error {
	id, err := lookup.WholeRunID(ctx, c, id)
	if err != nil {
		return err
	}
	node, err := nodeOfRun(ctx, c, id)
	if err != nil {
		return err
	}
	deadline := c.Now().Add(cancelWait)
	done, err := c.Client.CancelRun(ctx, c.Job, id, node)
	if err == nil {
		err = awaitCancelled(ctx, c, node, []string{id}, done, deadline)
	}
	if err == nil {
		c.Printf("Cancelled run %s of %s on %s.\n", render.Plain(id), render.Plain(c.Job), render.Plain(node))
	}
	return suggestLost(ctx, c, node, err)
}

// nodeOfRun returns the node of a run in progress.
func nodeOfRun(ctx context.Context, c *base.Command, id string) (string, error) {
	record, err := c.Client.RunRecord(ctx, c.Job, id)
	switch {
	case api.StatusOf(err) == http.StatusNotFound:
		if err := lookup.CheckNames(ctx, c, []string{c.Job}); err != nil {
			return "", err // An unknown job has the same status as an unknown run.
		}
		return "", base.Failf("%s has no run %q", c.Job, id).WithHint("%s lists the runs in progress", shell.Join("yacron2", "runs", c.Job, "-at", "now"))
	case err != nil:
		return "", err
	case record.Running == nil:
		return "", base.Failf("run %s of %s has already ended with the status %s", id, c.Job, record.Status)
	}
	return record.Running.Node, nil
}
