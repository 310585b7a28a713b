package command

import (
	"context"
	"net/http"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/internal/shell"
)

// cancelRun ends one run of the job in the arguments, and waits for its end.
func (c *command) cancelRun(ctx context.Context, id string) error {
	id, err := c.wholeRunID(ctx, id)
	if err != nil {
		return err
	}
	node, err := c.nodeOfRun(ctx, id)
	if err != nil {
		return err
	}
	deadline := c.Now().Add(cancelWait)
	done, err := c.client.CancelRun(ctx, c.job, id, node)
	if err == nil {
		err = c.awaitCancelled(ctx, node, []string{id}, done, deadline)
	}
	if err == nil {
		c.printf("Cancelled run %s of %s on %s.\n", plain(id), plain(c.job), plain(node))
	}
	return c.suggestLost(ctx, node, err)
}

// nodeOfRun returns the node of a run in progress.
func (c *command) nodeOfRun(ctx context.Context, id string) (string, error) {
	record, err := c.client.RunRecord(ctx, c.job, id)
	switch {
	case api.StatusOf(err) == http.StatusNotFound:
		if err := c.checkNames(ctx, []string{c.job}); err != nil {
			return "", err // An unknown job has the same status as an unknown run.
		}
		return "", failf("%s has no run %q", c.job, id).withHint("%s lists the runs in progress", shell.Join("yacron2", "runs", c.job, "-at", "now"))
	case err != nil:
		return "", err
	case record.Running == nil:
		return "", failf("run %s of %s has already ended with the status %s", id, c.job, record.Status)
	}
	return record.Running.Node, nil
}
