package report

import (
	"context"
	"slices"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/command/base"
	"github.com/yacron2/yacron2/command/render"
	"github.com/yacron2/yacron2/internal/lists"
)

// SendTestCommand defines "yacron2 report test".
func SendTestCommand(c *base.Command) base.Action {
	c.Describe("Send a test to the receivers of onProblem or of a job", "[options] [JOB]", `
Sends a message marked as a test to each receiver of onProblem, or of the job's
hooks and route, and prints the responses. A token that is limited to some jobs
does not test the route. The job does not run. PagerDuty opens a real alert,
which is resolved at once.

In a cluster, the nodes that would send the real report send the test. The
command lists any of these nodes that it cannot reach, as with a lease backend.
It warns if the voters have different settings for alerts.

Exit codes: 0 all delivered, 1 a delivery or the request failed or there are no
receivers, 2 invalid usage.`)
	node := c.Flags.String("node", "", "Send the test from this `NODE` only.")
	c.FormatFlag()
	return func(ctx context.Context) error {
		answers, err := testReports(ctx, c, *node)
		if err := c.Show(answers, err, func() { printReports(c.Env, answers) }); err != nil {
			return err
		}
		if agent, _ := c.Client.Node(ctx); agent.AlertsDiffer != "" { // The results are of use without the warning.
			c.Warnf("%s A different voter may send the real alerts elsewhere.", agent.AlertsDiffer)
		}
		switch {
		case len(answers) > 0:
			return base.FailedIf(slices.ContainsFunc(answers, func(a api.ReportAnswer) bool { return !a.Delivered }))
		case c.Job == "":
			return base.Failf("onProblem has no receivers").WithHint("add a receiver under onProblem in the agent's configuration and run `yacron2 reload`, or name a job to test its hooks")
		}
		return base.Failf("%s has no report receivers of its own", c.Job).
			WithHint("the setting onProblem reports on all jobs and crontab entries; to test it: yacron2 report test")
	}
}

func testReports(ctx context.Context, c *base.Command, node string) ([]api.ReportAnswer, error) {
	if c.Job == "" {
		return c.Client.TestOnProblem(ctx, node)
	}
	return c.Client.OnNode(node).TestReports(ctx, c.Job)
}

func printReports(e base.Env, answers []api.ReportAnswer) {
	if len(answers) == 0 {
		return
	}
	e.Table([]string{"HOOK", "REPORTER", "RESULT", "ANSWER"}, lists.Map(answers, func(a api.ReportAnswer) []string {
		result := "failed"
		if a.Delivered {
			result = "delivered"
		}
		sender := render.If(a.Node != "", " (sent by "+a.Node+")")
		route := render.If(a.Route != "", " (route "+a.Route+")")
		return []string{a.Hook + route, a.Reporter, result, a.Answer + sender}
	}))
	untested := lists.Map(answers, func(a api.ReportAnswer) string { return a.Untested })
	slices.Sort(untested)
	for _, text := range slices.Compact(untested) {
		if text != "" {
			e.Hintf("%s", render.Plain(text))
		}
	}
}
