package command

import (
	"context"
	"flag"
	"fmt"
	"io"

	"github.com/yacron2/yacron2/agent/config"
	"github.com/yacron2/yacron2/api"
)

// reloadCommand lets an agent read its configuration again.
type reloadCommand struct{ Meta }

func (c *reloadCommand) flags(fs *flag.FlagSet) { c.formatFlag(fs) }

func (c *reloadCommand) about() (synopsis, usage, text string) {
	return "Reload the configuration", "[options]", `
Reloads the agent's configuration and waits for the result. If there are errors,
they are printed and nothing changes. Current runs keep their old definition.

Exit codes: 0 reloaded, 1 invalid configuration or the request failed, 2 invalid
usage.`
}

func (c *reloadCommand) run(ctx context.Context) int {
	status, err := c.client.Reload(ctx)
	if err != nil {
		return c.fail(err)
	}
	code := exitOK
	if status.State != api.ConfigLoaded {
		code = exitFailed
	}
	if c.format == formatJSON {
		return max(code, c.json(status))
	}
	writeProblems(c.Stderr, config.Warning, status.Warnings)
	if code != exitOK {
		writeProblems(c.Stderr, config.Error, status.Errors)
		c.errorf("refused, the old configuration stays in effect: %s", count(len(status.Errors), "error"))
		return code
	}
	c.printf("Reloaded: %s, job set %s\n", count(status.Jobs, "job"), plain(status.JobSetID))
	return code
}

// writeProblems writes what an agent found in its files, in the form of validate.
func writeProblems(w io.Writer, severity config.Severity, list []api.Problem) {
	for _, p := range list {
		d := config.Diagnostic{Severity: severity, File: p.File, Line: p.Line, Column: p.Column, Job: p.Job, Message: p.Message}
		_, _ = fmt.Fprintln(w, plain(d.Error()))
		if p.Source != "" {
			_, _ = fmt.Fprintf(w, "  %d | %s\n", p.Line, plain(p.Source))
		}
		if p.Hint != "" {
			_, _ = fmt.Fprintf(w, "  hint: %s\n", plain(p.Hint))
		}
	}
}
