package command

import (
	"cmp"
	"context"
	"flag"
	"slices"
	"strings"
	"time"

	"github.com/yacron2/yacron2/api"
)

// chainListCommand lists the chains.
type chainListCommand struct{ Meta }

func (c *chainListCommand) about() (synopsis, usage, text string) {
	return "List the chains and their state", "[options]", `
Lists each chain by its first job, with the jobs that follow, and the state of
its latest round.`
}

func (c *chainListCommand) run(ctx context.Context) error {
	jobs, err := c.client.Jobs(ctx)
	if err != nil {
		return err
	}
	known := map[string]bool{}
	var rows [][]string
	for _, j := range jobs {
		if len(j.After) == 0 && j.DAG == "" || known[j.Name] {
			continue
		}
		chain, err := c.client.Chain(ctx, j.Name, time.Time{})
		if err != nil {
			return err
		}
		names := make([]string, len(chain.Steps))
		for i, s := range chain.Steps {
			names[i] = s.Name
			known[s.Name] = true
		}
		rows = append(rows, []string{cmp.Or(chain.DAG, chain.Name), instantText(chain.Firing), chainText(&chain), strings.Join(names, ", ")})
	}
	if len(rows) == 0 {
		c.printf("No chains are configured.\n")
		return nil
	}
	table(c.Stdout, []string{"CHAIN", "ROUND", "STATE", "JOBS"}, rows)
	return nil
}

// chainText summarizes a round by the worst state of its jobs.
func chainText(chain *api.Chain) string {
	for _, state := range []string{api.StepFailed, api.StepLost, api.StepMissed, api.StepUnknown, api.StepRetrying, api.StepRunning, api.StepWaiting, api.StepBlocked, api.StepSkipped} {
		if i := slices.IndexFunc(chain.Steps, func(s api.Step) bool { return s.State == state }); i >= 0 {
			return chain.Steps[i].Name + " " + state
		}
	}
	if chain.Firing.IsZero() {
		return "no round yet"
	}
	if !slices.ContainsFunc(chain.Rounds, func(at api.Instant) bool { return at.Equal(chain.Firing.Time) }) {
		return "unknown round"
	}
	return api.StepSucceeded
}

// chainShowCommand shows one round.
type chainShowCommand struct {
	Meta
	at time.Time // zero: the newest round
}

func (c *chainShowCommand) flags(fs *flag.FlagSet) {
	fs.Func("at", "Show the round that began at this `TIME`, in RFC 3339 form or as the tables show it.", setInstant(&c.at))
	c.formatFlag(fs)
}

func (c *chainShowCommand) about() (synopsis, usage, text string) {
	return "Show a round of a chain", "[options] JOB", `
Shows the latest round of the chain that contains JOB: the state and node of
each job, and what pending jobs are waiting for.`
}

func (c *chainShowCommand) run(ctx context.Context) error {
	chain, err := c.client.Chain(ctx, c.args[0], c.at)
	switch {
	case err != nil:
		return err
	case c.format == formatJSON:
		return c.json(chain)
	}
	pairs(c.Stdout, [][2]string{{"Chain", cmp.Or(chain.DAG, chain.Name)}, {"Round", instantText(chain.Firing)}, {"State", chainText(&chain)}})
	c.printf("\n")
	table(c.Stdout, []string{"JOB", "STATE", "NODE", "STARTED", "TOOK", "REASON"}, chainRows(chain.Steps))
	return nil
}

// chainRunCommand begins a round.
type chainRunCommand struct{ Meta }

func (c *chainRunCommand) about() (synopsis, usage, text string) {
	return "Start a round of a chain", "[options] JOB", `
Starts a round of a chain now. JOB is its first job, or the name of a DAG. Each
job runs on the node that owns it.

Exit codes: 0 started, 1 not started, 2 invalid usage.`
}

func (c *chainRunCommand) run(ctx context.Context) error {
	return c.printRound(c.client.StartChain(ctx, c.args[0]))
}

// printRound prints the result of starting a job in a round.
func (m *Meta) printRound(start api.Start, err error) error {
	switch {
	case err != nil:
		return err
	case start.State == api.StartFailed:
		return failf("%s did not start: %s", m.args[0], start.Reason)
	}
	m.printf("Started %s on %s in the round of %s, run %s.\n", plain(m.args[0]), plain(start.Node), instantText(start.Firing), plain(start.RunID))
	return nil
}

// chainRetryCommand repeats what failed.
type chainRetryCommand struct {
	Meta
	at   time.Time // zero: the newest round
	from string
}

func (c *chainRetryCommand) flags(fs *flag.FlagSet) {
	fs.Func("at", "Repeat the round that began at this `TIME`.", setInstant(&c.at))
	fs.StringVar(&c.from, "from", "", "Repeat this `JOB` and all jobs after it, even if they have succeeded.")
}

func (c *chainRetryCommand) about() (synopsis, usage, text string) {
	return "Repeat part of a round of a chain", "[options] JOB", `
Repeats the jobs that are failed, lost, missed or unknown in the newest round of a
chain, and all jobs after them. An unknown job may still be running on its node.

Exit codes: 0 started or nothing to do, 1 a job did not start, 2 invalid usage.`
}

func (c *chainRetryCommand) run(ctx context.Context) error {
	chain, err := c.client.Chain(ctx, c.args[0], c.at)
	if err != nil {
		return err
	}
	steps := c.startingPoints(&chain)
	switch {
	case chain.Firing.IsZero():
		return failf("the chain has no round yet")
	case len(steps) == 0 && c.from != "":
		return failf("%s is not a job of this chain", c.from)
	case len(steps) == 0:
		c.printf("No job of the round of %s has failed. -at selects another round.\n", instantText(chain.Firing))
	}
	code := exitOK
	for _, s := range steps {
		if s.Approval {
			c.errorf("%s is an approval, and has no command to repeat", s.Name)
			c.hintf("%s continues a rejected round", shellJoin([]string{"yacron2", "chain", "approve", s.Name, "-again", "-at", chain.Firing.UTC().Format(time.RFC3339)}))
			code = exitFailed
			continue
		}
		start, err := c.client.StartFiring(ctx, s.Name, chain.Firing.Time, true)
		c.args = []string{s.Name}
		code = max(code, c.report(c.printRound(start, err)))
	}
	return exitCode(code)
}

// startingPoints returns the jobs to start. Their successors start automatically.
func (c *chainRetryCommand) startingPoints(chain *api.Chain) (steps []api.Step) {
	repeated := make(map[string]bool)
	for _, s := range chain.Steps {
		switch {
		case slices.ContainsFunc(s.After, func(name string) bool { return repeated[name] }):
		case s.Name == c.from, s.Name == chain.DAG+"."+c.from,
			c.from == "" && slices.Contains([]string{api.StepFailed, api.StepLost, api.StepMissed, api.StepUnknown}, s.State):
			steps = append(steps, s)
		default:
			continue
		}
		repeated[s.Name] = true
	}
	return steps
}

// chainApproveCommand approves or rejects a job that awaits approval.
type chainApproveCommand struct {
	Meta
	at     time.Time // zero: the oldest round that waits
	reject bool
	again  bool
	reason string
}

func (c *chainApproveCommand) flags(fs *flag.FlagSet) {
	fs.Func("at", "Decide on the round that began at this `TIME`.", setInstant(&c.at))
	fs.BoolVar(&c.reject, "reject", false, "Reject the round instead, so that the following jobs do not run.")
	fs.BoolVar(&c.again, "again", false, "Replace a rejection, or a decision that was lost with its node. Use it with -at.")
	fs.StringVar(&c.reason, "reason", "", "`TEXT` to record as the reason.")
}

func (c *chainApproveCommand) about() (synopsis, usage, text string) {
	return "Approve or reject a waiting round", "[options] JOB", `
Approves the oldest round that is waiting for the approval job JOB, so that the
following jobs run.`
}

func (c *chainApproveCommand) run(ctx context.Context) error {
	request, done := api.DecisionRequest{Decision: api.Approve, Reason: c.reason, Firing: api.At(c.at), Again: c.again}, "Approved"
	if c.reject {
		request.Decision, done = api.Reject, "Rejected"
	}
	return c.confirm(done, c.client.Decide(ctx, c.args[0], request))
}
