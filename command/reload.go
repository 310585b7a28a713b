package command

import (
	"cmp"
	"context"
	"flag"

	"github.com/yacron2/yacron2/agent/config"
	"github.com/yacron2/yacron2/api"
)

// reloadCommand reloads an agent's configuration.
type reloadCommand struct{ Meta }

func (c *reloadCommand) flags(fs *flag.FlagSet) { c.formatFlag(fs) }

func (c *reloadCommand) about() (synopsis, usage, text string) {
	return "Reload the configuration", "[options]", `
Reloads the agent's configuration and waits for the result. If there are errors,
they are printed and nothing changes. Current runs keep their old definition.

Exit codes: 0 reloaded, 1 invalid configuration or the request failed, 2 invalid
usage.`
}

func (c *reloadCommand) run(ctx context.Context) error {
	status, err := c.client.Reload(ctx)
	if err != nil {
		return err
	}
	failed := status.State != api.ConfigLoaded
	if c.format == formatJSON {
		return cmp.Or(c.json(status), failedIf(failed))
	}
	c.writeProblems(config.Warning, status.Warnings)
	if failed {
		c.writeProblems(config.Error, status.Errors)
		return failf("reload failed, the old configuration stays in effect: %s", count(len(status.Errors), "error"))
	}
	c.printf("Reloaded: %s, job set %s\n", count(status.Jobs, "job"), plain(status.JobSetID))
	return nil
}

// writeProblems writes what an agent found in its files, in the form of validate.
func (c *reloadCommand) writeProblems(severity config.Severity, list []api.Problem) {
	for _, p := range list {
		d := config.Diagnostic{Severity: severity, File: p.File, Line: p.Line, Column: p.Column, Job: p.Job, Message: p.Message}
		c.notef("%s", d.Error())
		if p.Source != "" {
			c.notef("  %d | %s", p.Line, p.Source)
		}
		if p.Hint != "" {
			c.notef("  hint: %s", p.Hint)
		}
	}
}
