package control

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/command/base"
	"github.com/yacron2/yacron2/command/render"
	"github.com/yacron2/yacron2/internal/lists"
)

// This file has hints about the parts of a chain that a command's own result does not cover.

// noteLaterSteps says whether the steps after a job run too, if the command has started the job.
func (c *jobRun) noteLaterSteps(ctx context.Context) {
	started := slices.DeleteFunc(slices.Clone(c.results), func(r StartResult) bool { return r.State != api.StartStarted && r.State != api.StartWaiting })
	if len(started) == 0 {
		return
	}
	chain, _ := c.Client.Chain(ctx, c.Job, time.Time{}) // only for the hint
	next := stepsAfter(&chain, c.Job)
	if len(next) == 0 {
		return
	}
	names := render.Names(lists.Map(next, func(s api.Step) string { return s.Name }), render.ListedHosts)
	if started[0].Firing.IsZero() {
		c.Warnf("this run of %s does not continue a round of its chain, so it does not start %s", c.Job, names)
		c.Hintf("%s", continuationHint(&chain, c.Job))
		return
	}
	c.Hintf("further steps follow %s, beginning with %s, and this command does not wait for them", c.Job, names)
	c.Hintf("%s shows their results%s", inRound(started[0].Firing, "show", c.Job), render.If(len(started) > 1, "; change -at for the other rounds"))
}

// stepsAfter returns the steps that follow a job directly.
func stepsAfter(chain *api.Chain, job string) []api.Step {
	return slices.DeleteFunc(slices.Clone(chain.Steps), func(s api.Step) bool { return !slices.Contains(s.After, job) })
}

// continuationHint names the command that runs the steps after a job which was started outside of a round.
func continuationHint(chain *api.Chain, job string) string {
	i := slices.IndexFunc(chain.Steps, func(s api.Step) bool { return s.Name == job })
	hasStoppedHere := i >= 0 && !chain.Firing.IsZero() && chain.Steps[i].NeedsRepeat()
	if hasStoppedHere && canContinueAfter(chain, job) {
		var options []string
		for _, s := range stepsAfter(chain, job) {
			options = append(options, "-from", s.Name)
		}
		return "after a success with the round's date and values, " + inRound(chain.Firing, "retry", job, options...) + " continues the stopped round"
	}
	isStep := i >= 0 && len(chain.Steps[i].After) > 0
	if hasStoppedHere || isStep && !chain.Firing.IsZero() {
		return inRound(chain.Firing, "retry", job, "-from", job) + " repeats the job within the newest round, and continues that round"
	}
	return inRound(api.Instant{}, "run", cmp.Or(chain.DAG, chain.Name)) + " starts a round with all steps"
}

// canContinueAfter reports whether the steps after a job can start although the job has no success in the round.
func canContinueAfter(chain *api.Chain, job string) bool {
	isDone := map[string]bool{job: true}
	for _, s := range chain.Steps {
		isDone[s.Name] = isDone[s.Name] || s.State == api.StepSucceeded
		if slices.ContainsFunc(s.Parameters, func(p api.Parameter) bool { return p.From == job }) {
			return false // A run outside of the round does not pass values on.
		}
	}
	return !slices.ContainsFunc(stepsAfter(chain, job), func(s api.Step) bool {
		return s.Approval || slices.ContainsFunc(s.After, func(name string) bool { return !isDone[name] })
	})
}

const (
	// checkedRounds limits the requests of noteFailedRounds. It is twice the number of a job's recent runs.
	checkedRounds = 100
	// listedRounds is how many failed rounds are named.
	listedRounds = 10
)

// noteFailedRounds names the other recent rounds of a chain that "chain retry" could repair, newest first.
func noteFailedRounds(ctx context.Context, c *base.Command, chain *api.Chain) {
	failed := 0
	for _, at := range chain.Rounds[:min(len(chain.Rounds), checkedRounds)] {
		if at.Equal(chain.Firing.Time) {
			continue
		}
		other, err := c.Client.Chain(ctx, chain.Name, at.Time)
		if err != nil {
			c.Warnf("cannot check the other rounds: %v", err)
			break
		}
		steps := startingPoints(&other)
		i := slices.IndexFunc(steps, func(s api.Step) bool { return s.HasEndedBadly() && !s.Approval })
		if i < 0 {
			continue
		}
		failed++
		if failed <= listedRounds {
			c.Hintf("another round has failed (%s %s): %s", steps[i].Name, steps[i].State, inRound(at, "retry", cmp.Or(chain.DAG, chain.Name)))
		}
	}
	if failed > listedRounds {
		c.Hintf("%s not listed", render.Count(failed-listedRounds, "older failed round"))
	}
}
