package pause

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"time"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/command/base"
	"github.com/yacron2/yacron2/command/lookup"
	"github.com/yacron2/yacron2/command/render"
)

// maxPause is the limit of the API.
const maxPause = 30 * 24 * time.Hour

// Command defines "yacron2 pause".
func Command(c *base.Command) base.Action {
	c.Describe("Pause jobs on all nodes", base.SelectionUsage, `
Skips a job's firings until the pause expires or you resume the job. Skipped
firings do not run later. Current runs continue, and yacron2 run still works.
A pause applies to all nodes, unless you set -node.

The manual's page "Pause jobs and silence alerts" has the rules.

Exit codes: 0 paused, 1 the request failed or has reached no node that can run
the job, or the wait has failed, 2 invalid usage.`)
	target := pauseFlags(c)
	period := periodFlags(c.Flags, api.PlannedPause, maxPause)
	note := c.Flags.String("note", "", "`TEXT` that explains the pause, shown by job show and why.")
	by := c.Flags.String("by", "", "`NAME` to record as the author of the pause, $USER by default.")
	c.FormatFlag()
	wait := &pauseWait{Command: c}
	pause := target.forEach(c, func(ctx context.Context, pattern, jobs string) error {
		from, length, err := period.resolve(c.Now())
		if err != nil {
			return err
		}
		author := cmp.Or(*by, c.Getenv("USER"))
		if period.isPlanned() {
			planned, err := target.planned(c, pattern, from)
			if err != nil {
				return err
			}
			planned.Until, planned.Note, planned.By = api.At(from.Add(length)), *note, author
			return planPeriod(ctx, c, planned)
		}
		if err := target.locate(ctx, c); err != nil {
			return err
		}
		request := api.PauseRequest{Note: *note, By: author}
		request.Seconds, request.Until = period.end(from, length)
		var result api.ClusterPause
		switch {
		case pattern != "":
			result, err = c.Client.PauseLabelled(ctx, pattern, c.Labels(), request)
		case target.everywhere:
			result, err = c.Client.PauseAll(ctx, c.Job, request)
		default:
			pause, err := c.Client.Pause(ctx, c.Job, request)
			if err == nil {
				defer target.warnOtherNodes(ctx, c)
				defer base.PrintWarning(c.Env, pause.Warning)
			}
			if err := c.Show(pause, err, func() {
				c.Printf("Paused %s %s until %s.\n", render.Plain(c.Job), lookup.PlaceText(c, target.node), render.Instant(pause.Until))
				explainPause(ctx, c, target.node)
			}); err != nil {
				return err
			}
			return checkNodeCanRun(ctx, c, target.node)
		}
		defer base.PrintWarning(c.Env, result.Warning)
		err = c.Show(result, err, func() {
			c.Printf("Paused %s %s until %s.\n", jobs, reachText(result.Unreached), render.Instant(result.Pause.Until))
			if pattern == "" {
				explainPause(ctx, c, "")
			} else {
				explainPausedSteps(ctx, c, pattern)
			}
			warnUnreached(c.Env, result.Unreached)
		})
		if err == nil {
			wait.pauses = append(wait.pauses, awaitedPause{name: c.Job, pattern: pattern, subject: jobs, until: result.Pause.Until})
		}
		return cmp.Or(err, checkReach(ctx, c, pattern, result.Unreached))
	})
	return wait.after(pause, target, period)
}

// explainPause says if a job still runs despite its pause, and what a pause does to a step of a chain.
func explainPause(ctx context.Context, c *base.Command, node string) {
	job, err := c.Client.AllNodes().Job(ctx, c.Job)
	if job.Health != nil { // the agent may not have heard of that node's pause yet
		job.Health.RunsOn = slices.DeleteFunc(job.Health.RunsOn, func(runner string) bool { return runner == node })
	}
	switch {
	case err != nil: // the job is paused in any case
	case job.Health != nil && len(job.Health.RunsOn) > 0:
		c.Printf("It still runs on %s.\n", render.Plain(strings.Join(job.Health.RunsOn, ", ")))
		if len(job.After) > 0 {
			c.Printf("The job is a step of a chain: the chain waits at this step on the nodes where the job is paused.\n")
		}
	case len(job.After) > 0:
		c.Printf("The job is a step of a chain: the chain waits at this step, and continues after the pause.\n")
	}
}

// explainPausedSteps names the steps of chains that a pattern covers. They have no firings to skip.
func explainPausedSteps(ctx context.Context, c *base.Command, pattern string) {
	jobs, _ := c.Client.QueryJobs(ctx, api.JobQuery{Match: pattern, Labels: c.Labels()}) // they are paused in any case
	var steps []string
	for _, j := range jobs {
		if len(j.After) > 0 {
			steps = append(steps, j.Name)
		}
	}
	if len(steps) > 0 {
		c.Printf("The pause includes steps of chains (%s): the chains wait at these steps, and continue after the pause.\n", render.Plain(render.Names(steps, 3)))
	}
}

// reachText says where a change for all nodes is in effect.
func reachText(unreached []string) string {
	if len(unreached) > 0 {
		return "on the nodes that were reached"
	}
	return "on all nodes"
}

// warnUnreached says which nodes have not yet received the change of a pause or a silence.
func warnUnreached(e base.Env, nodes []string) {
	if len(nodes) > 0 {
		e.Warnf("not in effect yet on %s: nodes apply the change when they reconnect", strings.Join(nodes, ", "))
	}
}
