package command

import (
	"context"
	"net/http"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/internal/shell"
)

// cancelRun ends one run of the job in the arguments, and waits for its end.
func cancelRun(ctx context.Context, c *command, id string) error {
	id, err := wholeRunID(ctx, c, id)
	if err != nil {
		return err
	}
	node, err := nodeOfRun(ctx, c, id)
	if err != nil {
		return err
	}
	deadline := c.Now().Add(cancelWait)
	done, err := c.client.CancelRun(ctx, c.job, id, node)
	if err == nil {
		err = awaitCancelled(ctx, c, node, []string{id}, done, deadline)
	}
	if err == nil {
		c.printf("Cancelled run %s of %s on %s.\n", plain(id), plain(c.job), plain(node))
	}
	return suggestLost(ctx, c, node, err)
}

// nodeOfRun returns the node of a run in progress.
func nodeOfRun(ctx context.Context, c *command, id string) (string, error) {
	record, err := c.client.RunRecord(ctx, c.job, id)
	switch {
	case api.StatusOf(err) == http.StatusNotFound:
		if err := checkNames(ctx, c, []string{c.job}); err != nil {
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
