package query

import (
	"cmp"
	"context"
	"net/http"
	"slices"
	"time"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/command/base"
	"github.com/yacron2/yacron2/command/lookup"
	"github.com/yacron2/yacron2/command/render"
	"github.com/yacron2/yacron2/command/view"
	"github.com/yacron2/yacron2/internal/lists"
)

// WhyCommand defines "yacron2 why".
func WhyCommand(c *base.Command) base.Action {
	c.Describe("Explain why a job did or did not run", "[options] JOB", `
Shows a job's latest result or its failure, with the last lines of a failed run's
output, the last success, the next run and the command to run next. It then lists
the other recent firings of all nodes.

Only the job's owner knows why a firing is pending, so run this on that node too.

Exit codes: 0 success, 1 unknown job, a date with several firings, or the request
failed, 2 invalid usage.`)
	at := c.Flags.Bound("at", "Explain only the firing at this `TIME`, in RFC 3339 format or as printed by other commands."+lookup.DateHelp)
	verbose := c.Flags.Bool("verbose", false, "List all known runs and missed firings, and each decision of the connected node.")
	c.ClusterFlag()
	c.FormatFlag()
	return withHostFlag(c, nodeFlagUsage, func(ctx context.Context) error {
		firing, err := lookup.ResolveAt(ctx, c, *at, lookup.AnyFiring)
		if err != nil {
			return err
		}
		noteIgnoredNode(ctx, c)
		why, err := c.ScopedClient().Why(ctx, c.Job, firing)
		err = cmp.Or(err, checkNodeOfNoRecords(ctx, c, why.OnNode, len(why.Runs)+len(why.Missed)))
		if err != nil || c.Format == base.FormatJSON {
			return c.Show(&why, err, nil)
		}
		x, err := fetchExplanation(ctx, c, &why, firing)
		if err != nil {
			return err
		}
		x.print(c.Env, *verbose)
		return nil
	})
}

// explanation is everything that why prints.
type explanation struct {
	*api.Why
	job     api.Job
	zone    view.JobZone
	now     time.Time
	firing  time.Time // zero unless the question is about one firing
	isAlone bool      // the agent is not part of a cluster

	// lead is the result that answers the question, or nil. others has the remaining results, oldest first.
	lead   *api.FiringResult
	others []api.FiringResult
	// isUnmerged is set for an agent of version 0.12, which does not sort its records by firing.
	isUnmerged bool

	output      []string // the last lines of the lead's run, if that run has failed
	lastSuccess string
	planned     []api.PlannedPeriod
	reload      *api.Action       // see reloadBefore
	stuck       []api.OpenProblem // see stuckRuns
}

// fetchExplanation asks for the rest of the answer.
func fetchExplanation(ctx context.Context, c *base.Command, why *api.Why, firing time.Time) (*explanation, error) {
	firings, err := c.ScopedClient().FiringResults(ctx, c.Job, firing, firing)
	x := &explanation{Why: why, firing: firing, isUnmerged: api.StatusOf(err) == http.StatusNotFound}
	if err != nil && !x.isUnmerged {
		return nil, err
	}
	if x.isUnmerged {
		firings.Results = lists.Map(why.Runs, resultOfRun)
	}
	x.chooseLead(firings.Results)

	x.now = c.Now()
	x.job, _ = c.Client.Job(ctx, c.Job) // Without it, the answer lacks the zone and the next run.
	x.zone = view.ZoneFor(&x.job)
	x.isAlone = asksSingleAgent(ctx, c)
	x.planned = lookup.LaterPeriods(ctx, c)
	if run := x.failedRun(); run != nil {
		x.output = lastLines(ctx, c, run.ID)
	}
	if firing.IsZero() && x.lead != nil && x.lead.Result != api.OutcomeSuccess {
		x.addLastSuccess(ctx, c)
	}
	x.stuck = stuckRuns(ctx, c, why.Running)
	newPollNamer(c).renameWhy(ctx, why)
	return x, nil
}

func resultOfRun(run api.Run) api.FiringResult {
	return api.FiringResult{
		First: run.Firing, Last: run.Firing, At: cmp.Or(run.Firing, run.StartedAt, run.FinishedAt), Count: 1,
		Result: run.Outcome, Node: run.Node, Runs: []api.Run{run},
	}
}

// chooseLead divides the results into x.lead and x.others. The lead is the result whose run has made the job failing, or else
// the latest result.
func (x *explanation) chooseLead(results []api.FiringResult) {
	if len(results) == 0 {
		return
	}
	failing := cmp.Or(x.Health.Condition(api.ConditionFailing), new(api.Condition))
	isFailure := func(run api.Run) bool { return failing.RunID != "" && run.ID == failing.RunID }
	isInterrupted := func(run api.RunningRun) bool { return failing.RunID != "" && run.ID == failing.RunID }
	i := slices.IndexFunc(results, func(r api.FiringResult) bool {
		return slices.ContainsFunc(r.Runs, isFailure) || slices.ContainsFunc(r.Running, isInterrupted)
	})
	if i < 0 {
		i = len(results) - 1
	}
	x.lead = new(results[i])
	x.others = slices.Delete(results, i, i+1)

	if k := slices.IndexFunc(x.lead.Runs, isFailure); k >= 0 { // A retry or a trial may have followed.
		failure := x.lead.Runs[k]
		x.lead.Result, x.lead.Node, x.lead.Runs, x.lead.Running = failure.Outcome, failure.Node, x.lead.Runs[:k+1], nil
	}
}

// endedRun returns the run whose outcome is the result, or nil. r may be nil.
func endedRun(r *api.FiringResult) *api.Run {
	if r == nil || len(r.Runs) == 0 || r.Runs[len(r.Runs)-1].Outcome != r.Result {
		return nil
	}
	return &r.Runs[len(r.Runs)-1]
}

// failedRun returns the lead's run if that run has failed or was lost, and otherwise nil.
func (x *explanation) failedRun() *api.Run {
	if run := endedRun(x.lead); run != nil && (run.Outcome == api.OutcomeFailure || run.Outcome == api.OutcomeLost) {
		return run
	}
	return nil
}

// outputTimeout limits the wait for a node that has the output of a run and does not answer.
const outputTimeout = 5 * time.Second

// lastLines returns the end of a run's output, or nothing if it is not available.
func lastLines(ctx context.Context, c *base.Command, run string) []string {
	ctx, cancel := context.WithTimeout(ctx, outputTimeout)
	defer cancel()
	output, _ := c.Client.Output(ctx, c.Job, run) // The record still has the line that explains the failure.
	return lists.Map(output.Lines, func(line api.LogLine) string { return line.Line })
}

// addLastSuccess finds out when the job last succeeded, and whether a reload has changed it since. If each host has its own
// firings, only the host of the lead counts.
func (x *explanation) addLastSuccess(ctx context.Context, c *base.Command) {
	q := api.RunQuery{Job: c.Job, Status: []string{api.OutcomeSuccess}, Limit: 1}
	if !x.isAlone && (x.Host != "" || lookup.RunsOnEachNode(&x.job)) {
		q.Node = x.lead.Node
	}
	successes, err := recordsOf(ctx, c.Client, q, 1)
	if err != nil {
		return
	}
	if len(successes) == 0 || successes[0].Run == nil {
		x.lastSuccess = "none recorded" + render.Prefixed(" on ", q.Node)
		return
	}
	run := successes[0].Run
	x.lastSuccess = render.Instant(run.FinishedAt) + " (" + render.Ago(run.FinishedAt.Time, x.now) + ")" + x.on(run.Node)

	failure := x.failedRun()
	if failure != nil && failure.Outcome == api.OutcomeFailure && failure.Version == 0 { // FailsSince covers applied jobs.
		x.reload = reloadBefore(ctx, c, run, failure)
	}
}
