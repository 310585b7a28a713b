package command

import (
	"context"
	"flag"
	"net/http"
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

func (c *reportTestCommand) run(ctx context.Context) int {
	answers, err := c.client.TestReports(ctx, c.args[0])
	if api.StatusOf(err) == http.StatusNotFound {
		if jobs, _ := c.client.Jobs(ctx); slices.Contains(jobNames(jobs), c.args[0]) {
			c.errorf("the agent is too old to test reports")
			return exitFailed
		}
	}
	if err != nil {
		return c.failJob(ctx, err)
	}
	failed := slices.ContainsFunc(answers, func(a api.ReportAnswer) bool { return !a.Delivered })
	switch {
	case c.format == formatJSON:
		if code := c.json(answers); code != exitOK {
			return code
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
		c.errorf("%s has no report receivers", plain(c.args[0]))
		c.hintf("add a report to its onFailure, and reload the agent: yacron2 reload")
	}
	if failed || len(answers) == 0 {
		return exitFailed
	}
	return exitOK
}
