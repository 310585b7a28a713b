package control

import (
	"context"
	"slices"
	"strconv"
	"time"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/command/base"
	"github.com/yacron2/yacron2/command/lookup"
	"github.com/yacron2/yacron2/command/render"
	"github.com/yacron2/yacron2/command/view"
	"github.com/yacron2/yacron2/internal/shell"
)

// ChainApproveCommand defines "yacron2 chain approve".
func ChainApproveCommand(c *base.Command) base.Action {
	c.Describe("Approve or reject a waiting round", "[options] JOB", `
Approves a round that is waiting for the approval job JOB, so that the following
jobs run. If several rounds are waiting, the command asks you to choose one, or
takes the oldest if it is not run on a terminal. yacron2 chain show lists the
waiting rounds.

On a terminal, the command shows the values of the round and asks before it
approves them. If they change meanwhile, it asks again.`)
	at := c.Flags.Bound("at", "Approve or reject the round that began at this `TIME`."+lookup.DateHelp)
	reject := c.Flags.Bool("reject", false, "Reject the round instead, so that the following jobs do not run.")
	again := c.Flags.Bool("again", false, "Override an earlier rejection, or repeat a decision that was lost when its node failed. Use this option with -at.")
	reason := c.Flags.String("reason", "", "`TEXT` to record as the reason.")
	return func(ctx context.Context) error {
		round, err := lookup.ResolveAt(ctx, c, *at, lookup.RecordedRound)
		if err != nil {
			return err
		}
		request, done := api.DecisionRequest{Decision: api.Approve, Reason: *reason, Firing: api.At(round), Again: *again}, "Approved"
		if *reject {
			request.Decision, done = api.Reject, "Rejected"
		}
		job, _ := c.Client.Job(ctx, c.Job) // if that fails, so does the decision
		if at.IsZero() && len(job.Awaiting) > 0 {
			if request.Firing, err = chooseRound(c, request.Decision, job.Awaiting); err != nil {
				return err
			}
		}
		if err := decide(ctx, c, request); err != nil || request.Firing.IsZero() { // the agent has chosen the round
			return confirm(c, done, err)
		}
		c.Printf("%s %s in the round of %s.\n", done, render.Plain(c.Job), render.Instant(request.Firing))
		if rest := slices.DeleteFunc(job.Awaiting, func(i api.Instant) bool { return i.Equal(request.Firing.Time) }); len(rest) > 0 {
			c.Hintf("still waiting: %s; %s lists them", render.Count(len(rest), "round"), shell.Command("chain show", c.Job))
		}
		return nil
	}
}

// decide sends a decision. On a terminal, it approves only the values that the user has seen and confirmed.
func decide(ctx context.Context, c *base.Command, request api.DecisionRequest) error {
	if !c.Interactive() || request.Decision != api.Approve || request.Firing.IsZero() {
		return c.Client.Decide(ctx, c.Job, request)
	}
	for {
		chain, err := c.Client.ChainWithArchive(ctx, c.Job, request.Firing.Time)
		if err != nil {
			return err
		}
		if i := slices.IndexFunc(chain.Steps, func(s api.Step) bool { return s.Name == c.Job }); i >= 0 {
			request.IfUnchanged = chain.Steps[i].Fingerprint
		}
		if err := confirmValues(c, &chain); err != nil {
			return err
		}
		err = c.Client.Decide(ctx, c.Job, request)
		if api.CodeOf(err) != api.CodeChanged || !hasValues(&chain) {
			return err
		}
		c.Warnf("the round has changed since it was shown, so nothing was approved")
	}
}

func hasValues(chain *api.Chain) bool {
	return slices.ContainsFunc(chain.Steps, func(s api.Step) bool { return len(s.Values) > 0 })
}

// confirmValues shows the values of a round, if it has any, and returns an error unless the user approves them.
func confirmValues(c *base.Command, chain *api.Chain) error {
	if !hasValues(chain) {
		return nil
	}
	c.Notef("The round of %s has these values:", render.Instant(chain.Firing))
	for _, step := range chain.Steps {
		for _, v := range step.Values {
			c.Notef("  %s  %s=%s", render.Plain(step.Name), render.Plain(v.Name), render.Plain(view.StepValueText(v, "an earlier job")))
		}
	}
	if !c.Agrees("Approve %s?", render.Plain(c.Job)) {
		return base.Failf("nothing was approved")
	}
	return nil
}

// chooseRound returns one of the waiting rounds: the one that the user picks on a terminal, or else the oldest.
func chooseRound(c *base.Command, decision string, waiting []api.Instant) (api.Instant, error) {
	if len(waiting) == 1 || !c.Interactive() {
		return waiting[0], nil
	}
	c.Notef("%d rounds wait for %s:", len(waiting), c.Job)
	for i, at := range waiting {
		c.Notef("  %d  %s", i+1, render.Instant(at))
	}
	answer, _ := c.Ask("Which one do you %s? [1-%d] ", decision, len(waiting))
	n, err := strconv.Atoi(answer)
	if err != nil || n < 1 || n > len(waiting) {
		return api.Instant{}, base.Failf("no round was chosen, so nothing was approved or rejected").
			WithHint("answer with a number, or name the round: -at %s", waiting[0].UTC().Format(time.RFC3339))
	}
	return waiting[n-1], nil
}
