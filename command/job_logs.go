package command

import (
	"context"
	"flag"
	"fmt"

	"github.com/yacron2/yacron2/api"
)

// jobLogsCommand follows the output of a job.
type jobLogsCommand struct {
	Meta
	follow bool
	raw    bool
}

func (c *jobLogsCommand) flags(fs *flag.FlagSet) {
	fs.BoolVar(&c.follow, "f", false, "Follow the output until the run ends.")
	c.clusterFlag(fs)
	fs.BoolVar(&c.raw, "raw", false, "Pass control sequences, such as colours, to the terminal.")
}

func (c *jobLogsCommand) about() (synopsis, usage, text string) {
	return "Show or follow a job's output", "[options] JOB", `
Prints the last captured lines of a job's latest run on any node, to standard
output and standard error. With -f, follows a run on the connected node until it
ends.

On a terminal, control sequences appear as text such as \x1b[1m, so that a job
cannot control your terminal. Files and pipes get the output unchanged.

Exit codes: 0 success, 1 the request failed or was interrupted, 2 invalid usage.`
}

// lineWriter returns a function that writes a job's lines to the command's streams. On a terminal it escapes
// control sequences unless raw is true.
func (m *Meta) lineWriter(raw bool) func(api.LogLine) error {
	return func(line api.LogLine) error {
		w := m.Stdout
		if line.Stream == "stderr" {
			w = m.Stderr
		}
		text := line.Line
		if !raw && m.Terminal(w) {
			text = escapeControls(text)
		}
		_, err := fmt.Fprintln(w, text)
		return err
	}
}

func (c *jobLogsCommand) run(ctx context.Context) error {
	write := c.lineWriter(c.raw)
	end, err := queryScoped(&c.Meta, func(a *api.Client) (api.LogEnd, error) {
		if c.follow {
			return a.Logs(ctx, c.args[0], write)
		}
		return a.LogsSoFar(ctx, c.args[0], write)
	})
	switch {
	case err != nil:
		return err
	case end.Reason == api.LogEndNoOutput:
		c.hintf("%s has not run at %s yet", c.args[0], c.client.Address())
	case end.Node != "" && end.Reason == api.LogEndRunning:
		c.hintf("%s is running on node %s: only the agent there can follow it", c.args[0], end.Node)
	case end.Node != "":
		c.hintf("this run was on node %s", end.Node)
	}
	return nil
}
