package pause

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/yacron2/yacron2/agent/health"
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/command/base"
	"github.com/yacron2/yacron2/command/lookup"
	"github.com/yacron2/yacron2/command/render"
	"github.com/yacron2/yacron2/command/view"
	"github.com/yacron2/yacron2/internal/lists"
)

// ResumeCommand defines "yacron2 resume".
func ResumeCommand(c *base.Command) base.Action {
	c.Describe("End the pauses of jobs", base.SelectionUsage, `
Ends a job's pauses on all nodes, and names any that it could not end. The job
runs again at its next scheduled time.

A pattern, -label or -all ends the pause that was created with the same pattern
and labels, and lists the other pauses of these jobs, which remain.

A planned pause that has begun ends like any other pause on all nodes. To
withdraw a later one, give its start with -from.

Exit codes: 0 resumed, 1 the request failed or has reached no node that can run
the job, or there was no pause to end on a single node or with -from, 2 invalid
usage.`)
	target := pauseFlags(c)
	from := withdrawFlag(c.Flags, api.PlannedPause)
	return target.forEach(c, func(ctx context.Context, pattern, jobs string) error {
		if from.isGiven {
			planned, err := target.planned(c, pattern, from.resolve(c.Now()))
			if err != nil {
				return err
			}
			return withdrawPeriod(ctx, c, planned)
		}
		switch err := target.locate(ctx, c); {
		case err != nil:
			return err
		case pattern != "":
			return resumeMatching(ctx, c, pattern, jobs)
		case target.everywhere:
			return resumeEverywhere(ctx, c)
		}
		if err := c.Client.Resume(ctx, c.Job); err != nil {
			return err
		}
		c.Printf("Resumed %s %s.\n", jobs, lookup.PlaceText(c, target.node))
		return checkNodeCanRun(ctx, c, target.node)
	})
}

// resumeMatching ends the pause of a pattern. jobs describes the pattern.
func resumeMatching(ctx context.Context, c *base.Command, pattern, jobs string) error {
	result, err := c.Client.ResumeLabelled(ctx, pattern, c.Labels())
	if err != nil {
		return err
	}
	err = printRemainingPauses(ctx, c, pattern, jobs, reachText(result.Unreached))
	warnUnreached(c.Env, result.Unreached)
	base.PrintWarning(c.Env, result.Warning)
	noteLaterPeriods(ctx, c, api.PlannedPeriod{Kind: api.PlannedPause, Match: pattern, Labels: c.Labels()})
	return cmp.Or(err, checkReach(ctx, c, pattern, result.Unreached))
}

// resumeEverywhere ends the pauses of a job on all nodes, and names the pauses that remain.
func resumeEverywhere(ctx context.Context, c *base.Command) error {
	before, isKnown := pausesOfJob(ctx, c)
	result, err := c.Client.ResumeAll(ctx, c.Job)
	if err != nil {
		return err
	}
	c.Printf("Resumed %s %s.\n", render.Plain(c.Job), reachText(result.Unreached))
	warnUnreached(c.Env, result.Unreached)
	base.PrintWarning(c.Env, result.Warning)
	if isKnown && len(before)+len(result.Unreached) == 0 {
		c.Warnf("no pause of %s was found: yacron2 status lists the paused jobs", c.Job)
	}
	unaware := slices.DeleteFunc(before, func(p api.Pause) bool { return !slices.Contains(result.Unreached, p.Node) })
	after, _ := pausesOfJob(ctx, c)
	remaining := lists.Map(append(unaware, after...), func(p api.Pause) string { return health.PauseText(&p) })
	for _, pause := range lists.Distinct(remaining) {
		c.Warnf("%s is still paused %s", c.Job, pause)
	}
	noteLaterPeriods(ctx, c, api.PlannedPeriod{Kind: api.PlannedPause, Job: c.Job})
	return checkReach(ctx, c, "", result.Unreached)
}

// pausesOfJob returns the pauses of all jobs that have the name in the arguments. isKnown is false after an error.
func pausesOfJob(ctx context.Context, c *base.Command) (pauses []api.Pause, isKnown bool) {
	jobs, _ := c.Client.AllNodes().QueryJobs(ctx, api.JobQuery{Name: c.Job})
	for _, job := range jobs {
		pauses = append(pauses, job.PausedOn...)
		if p := job.Paused; p != nil && (p.Everywhere || len(job.PausedOn) == 0) {
			p.Node = job.Host
			pauses = append(pauses, *p)
		}
	}
	return pauses, len(jobs) > 0
}

// printRemainingPauses confirms that the pause of a pattern has ended, and lists the other pauses of its jobs.
func printRemainingPauses(ctx context.Context, c *base.Command, pattern, selected, where string) error {
	jobs, err := c.Client.AllNodes().QueryJobs(ctx, api.JobQuery{Match: pattern, Labels: c.Labels()})
	if err != nil {
		return fmt.Errorf("the pause of %s has ended, but other pauses could not be listed: %w", selected, err)
	}
	var rows [][]string
	paused, listed := 0, map[string]bool{}
	for _, j := range jobs {
		pause := j.Paused
		if len(j.PausedOn) > 0 {
			pause = &j.PausedOn[0]
		}
		if pause == nil {
			continue
		}
		paused++
		if end := health.ResumeJob(&j, pause); !listed[end] {
			listed[end] = true
			rows = append(rows, []string{view.TargetOf(cmp.Or(pause.Match, j.Name), pause.Labels).Text() + render.Prefixed(" on ", view.PausedNodes(&j)), render.Instant(pause.Until), string(pause.By), end})
		}
	}
	if len(jobs) == 0 {
		c.Warnf("no job matches %s", view.TargetOf(pattern, c.Labels()).Text())
	}
	if paused == 0 {
		c.Printf("Resumed %s %s.\n", selected, where)
		return nil
	}
	c.Printf("Resumed %s, except %s still affected by other pauses:\n", selected, render.Count(paused, "job"))
	c.PrintSection([]string{"PAUSED", "UNTIL", "BY", "TO RESUME"}, rows)
	return nil
}
