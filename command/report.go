package command

import (
	"context"
	"slices"

	"github.com/yacron2/yacron2/api"
)

func reportTestCommand(c *command) action {
	c.describe("Send a test to each receiver of a job's reports", "[options] JOB", `
Sends a message marked as a test to each receiver of each of the job's hooks,
and prints the responses. The job does not run. PagerDuty opens a real alert,
which is resolved at once.

Exit codes: 0 all delivered, 1 a delivery or the request failed or there are no
receivers, 2 invalid usage.`)
	c.formatFlag()
	return func(ctx context.Context) error {
		answers, err := c.client.TestReports(ctx, c.job)
		if err := c.show(answers, c.orTooOld(ctx, err, "test reports"), func() { printReports(c.Env, answers) }); err != nil {
			return err
		}
		if len(answers) == 0 {
			return failf("%s has no report receivers", c.job).withHint("add a report to its onFailure, and reload the agent: yacron2 reload")
		}
		return failedIf(slices.ContainsFunc(answers, func(a api.ReportAnswer) bool { return !a.Delivered }))
	}
}

func printReports(e Env, answers []api.ReportAnswer) {
	if len(answers) > 0 {
		table(e.Stdout, []string{"HOOK", "REPORTER", "RESULT", "ANSWER"}, each(answers, func(a api.ReportAnswer) []string {
			result := "failed"
			if a.Delivered {
				result = "delivered"
			}
			return []string{a.Hook, a.Reporter, result, a.Answer}
		}))
	}
}
