package command

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/yacron2/yacron2/api"
)

// This file has hints about the parts of a chain that a command's own result does not cover.

// noteLaterSteps says that the steps after a job run too, if the command has started past firings of the job.
func (c *jobRun) noteLaterSteps(ctx context.Context) {
	started := slices.DeleteFunc(slices.Clone(c.results), func(r startResult) bool { return r.State == api.StartFailed || r.Firing.IsZero() })
	if len(started) == 0 {
		return
	}
	chain, _ := c.client.Chain(ctx, c.job, time.Time{}) // only for the hint
	var next []string
	for _, s := range chain.Steps {
		if slices.Contains(s.After, c.job) {
			next = append(next, s.Name)
		}
	}
	if len(next) == 0 {
		return
	}
	c.hintf("further steps follow %s, beginning with %s, and this command does not wait for them", c.job, namesText(next, listedHosts))
	c.hintf("%s shows their results%s", inRound(started[0].Firing, "show", c.job), textIf(len(started) > 1, "; change -at for the other rounds"))
}

const (
	// checkedRounds limits the requests of noteFailedRounds. It is twice the number of a job's recent runs.
	checkedRounds = 100
	// listedRounds is how many failed rounds are named.
	listedRounds = 10
)

// noteFailedRounds names the other recent rounds of a chain that "chain retry" could repair, newest first.
func (c *command) noteFailedRounds(ctx context.Context, chain *api.Chain) {
	failed := 0
	for _, at := range chain.Rounds[:min(len(chain.Rounds), checkedRounds)] {
		if at.Equal(chain.Firing.Time) {
			continue
		}
		other, err := c.client.Chain(ctx, chain.Name, at.Time)
		if err != nil {
			c.warnf("cannot check the other rounds: %v", err)
			break
		}
		steps := startingPoints(&other, "")
		i := slices.IndexFunc(steps, func(s api.Step) bool { return endedBadly(s) && !s.Approval })
		if i < 0 {
			continue
		}
		failed++
		if failed <= listedRounds {
			c.hintf("another round has failed (%s %s): %s", steps[i].Name, steps[i].State, inRound(at, "retry", cmp.Or(chain.DAG, chain.Name)))
		}
	}
	if failed > listedRounds {
		c.hintf("%s not listed", count(failed-listedRounds, "older failed round"))
	}
}
