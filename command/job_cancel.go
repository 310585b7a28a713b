package command

import (
	"context"
	"flag"

	"github.com/yacron2/yacron2/api"
)

// jobCancelCommand ends the running instances of a job.
type jobCancelCommand struct {
	Meta
	node string
}

func (c *jobCancelCommand) flags(fs *flag.FlagSet) {
	fs.StringVar(&c.node, "node", "", "Cancel the runs on this `NODE`.")
}

func (c *jobCancelCommand) about() (synopsis, usage, text string) {
	return "Cancel a running job", "[options] JOB", `
Terminates all runs of a job on the connected node, or on -node, and waits for
them to end. They get SIGTERM, then SIGKILL after killTimeout. Pending retries
are dropped.

Exit codes: 0 cancelled, 1 not running or the request failed, 2 invalid usage.`
}

func (c *jobCancelCommand) run(ctx context.Context) error {
	if c.node == "" {
		return c.confirm("Cancelled", c.client.Cancel(ctx, c.args[0]))
	}
	done, err := c.client.CancelOn(ctx, c.args[0], c.node)
	switch {
	case err != nil:
		return err
	case done.State == api.StartFailed:
		return failf("%s: %s", c.node, done.Reason)
	}
	c.printf("Cancelled %s on %s.\n", plain(c.args[0]), plain(c.node))
	return nil
}
