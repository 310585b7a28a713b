package command

import (
	"context"
	"flag"
	"slices"

	"github.com/yacron2/yacron2/api"
)

// reportTestCommand sends a test to the receivers of a job's reports.
type reportTestCommand struct{ Meta }

func (c *reportTestCommand) flags(fs *flag.FlagSet) { c.formatFlag(fs) }

func (c *reportTestCommand) about() (synopsis, usage, text string) {
	return "Send a test to each receiver of a job's reports", "[options] JOB", `
Sends a message marked as a test to each receiver of each of the job's hooks,
and prints the responses. The job does not run. PagerDuty opens a real alert.

Exit codes: 0 all delivered, 1 a delivery or the request failed or there are no
receivers, 2 invalid usage.`
}

func (c *reportTestCommand) run(ctx context.Context) error {
	answers, err := c.client.TestReports(ctx, c.args[0])
	if err != nil {
		return c.orTooOld(ctx, err, "test reports")
	}
	switch {
	case c.format == formatJSON:
		if err := c.json(answers); err != nil {
			return err
		}
	case len(answers) > 0:
		rows := make([][]string, len(answers))
		for i, a := range answers {
			result := "delivered"
			if !a.Delivered {
				result = "failed"
			}
			rows[i] = []string{a.Hook, a.Reporter, result, a.Answer}
		}
		table(c.Stdout, []string{"HOOK", "REPORTER", "RESULT", "ANSWER"}, rows)
	}
	if len(answers) == 0 {
		return failf("%s has no report receivers", c.args[0]).
			withHint("add a report to its onFailure, and reload the agent: yacron2 reload")
	}
	return failedIf(slices.ContainsFunc(answers, func(a api.ReportAnswer) bool { return !a.Delivered }))
}
