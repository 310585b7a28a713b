package command

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"time"

	"github.com/yacron2/yacron2/api"
)

func chainListCommand(c *command) action {
	c.describe("List the chains and their state", "[options]", `
Lists each chain by its first job, with the jobs that follow, and the state of
its latest round.`)
	return func(ctx context.Context) error {
		jobs, err := c.client.Jobs(ctx)
		if err != nil {
			return err
		}
		listed := map[string]bool{}
		var rows [][]string
		for _, j := range jobs {
			if len(j.After) == 0 && j.DAG == "" || listed[j.Name] {
				continue
			}
			chain, err := c.client.Chain(ctx, j.Name, time.Time{})
			if err != nil {
				return err
			}
			var names []string
			for _, s := range chain.Steps {
				names, listed[s.Name] = append(names, s.Name), true
			}
			rows = append(rows, []string{cmp.Or(chain.DAG, chain.Name), instantText(chain.Firing), chainText(&chain), strings.Join(names, ", ")})
		}
		c.printTable([]string{"CHAIN", "ROUND", "STATE", "JOBS"}, rows, "No chains are configured.")
		return nil
	}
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

func chainShowCommand(c *command) action {
	c.describe("Show a round of a chain", "[options] JOB", `
Shows the latest round of the chain that contains JOB: the state and node of
each job, and what pending jobs are waiting for. It also lists all rounds that
wait for an approval.`)
	at := c.flags.instant("at", "Show the round that began at this `TIME`, in RFC 3339 form or as the tables show it.")
	c.formatFlag()
	return func(ctx context.Context) error {
		chain, err := c.client.Chain(ctx, c.job, *at)
		return c.show(&chain, err, func() {
			pairs(c.Stdout, [][2]string{{"Chain", cmp.Or(chain.DAG, chain.Name)}, {"Round", instantText(chain.Firing)}, {"State", chainText(&chain)}})
			c.printSection([]string{"JOB", "STATE", "NODE", "STARTED", "TOOK", "REASON"}, chainRows(chain.Steps))
			var waiting [][]string
			for _, s := range chain.Steps {
				for _, at := range s.Awaiting {
					waiting = append(waiting, []string{instantText(at), shellJoin("yacron2", "chain", "approve", s.Name, "-at", at.UTC().Format(time.RFC3339))})
				}
			}
			c.printSection([]string{"WAITING FOR APPROVAL", "TO APPROVE"}, waiting)
		})
	}
}

// maxTreeDepth bounds the indentation, which would make the output of a long chain quadratic.
const maxTreeDepth = 12

// chainRows returns a table row for each job of a round, as a tree. A job that follows several others is
// drawn below the last of them, and names the rest.
func chainRows(steps []api.Step) (rows [][]string) {
	position := map[string]int{"": -1}
	children := make(map[string][]*api.Step)
	for i := range steps {
		s, parent := &steps[i], ""
		for _, name := range s.After {
			if k, listed := position[name]; listed && k > position[parent] {
				parent = name
			}
		}
		position[s.Name], children[parent] = i, append(children[parent], s)
	}
	var draw func(parent, indent string, depth int)
	draw = func(parent, indent string, depth int) {
		for i, s := range children[parent] {
			branch, below := "├─ ", "│  "
			if parent == "" {
				branch, below = "", ""
			} else if i == len(children[parent])-1 {
				branch, below = "└─ ", "   "
			}
			if depth >= maxTreeDepth {
				below = ""
			}
			row := []string{indent + branch + s.Name, s.State, s.Node, instantText(s.StartedAt), "", s.Reason}
			if others := slices.DeleteFunc(slices.Clone(s.After), func(name string) bool { return name == parent }); len(others) > 0 {
				row[0] += " (also after " + strings.Join(others, ", ") + ")"
			}
			if s.Run != nil {
				row[4] = secondsText(s.Run.Duration)
			}
			rows = append(rows, row)
			draw(s.Name, indent+below, depth+1)
		}
	}
	draw("", "", 0)
	return rows
}

func chainRunCommand(c *command) action {
	c.describe("Start a round of a chain", "[options] JOB", `
Starts a round of a chain now. JOB is its first job, or the name of a DAG. Each
job runs on the node that owns it.

Exit codes: 0 started, 1 not started, 2 invalid usage.`)
	set := c.flags.parameters("Set a parameter of the first job, as `NAME=VALUE`. Can be repeated.")
	return func(ctx context.Context) error {
		if err := c.checkParameters(ctx, set, true); err != nil {
			return err
		}
		return c.printRound(c.client.StartChainWith(ctx, c.job, set))
	}
}

// printRound prints the result of starting a job in a round.
func (c *command) printRound(start api.Start, err error) error {
	switch {
	case err != nil:
		return err
	case start.State == api.StartFailed:
		return failf("%s did not start: %s", c.job, start.Reason)
	}
	c.printf("Started %s on %s in the round of %s, run %s.\n", plain(c.job), plain(start.Node), instantText(start.Firing), plain(start.RunID))
	return nil
}

func chainRetryCommand(c *command) action {
	c.describe("Repeat part of a round of a chain", "[options] JOB", `
Repeats the jobs that are failed, lost, missed or unknown in the newest round of a
chain, and all jobs after them. An unknown job may still be running on its node.

Exit codes: 0 started or nothing to do, 1 a job did not start, 2 invalid usage.`)
	at := c.flags.instant("at", "Repeat the round that began at this `TIME`.")
	from := c.flags.String("from", "", "Repeat this `JOB` and all jobs after it, even if they have succeeded.")
	return func(ctx context.Context) error {
		chain, err := c.client.Chain(ctx, c.job, *at)
		steps := startingPoints(&chain, *from)
		switch {
		case err != nil:
			return err
		case chain.Firing.IsZero():
			return failf("the chain has no round yet")
		case len(steps) == 0 && *from != "":
			return failf("%s is not a job of this chain", *from)
		case len(steps) == 0:
			c.printf("No job of the round of %s has failed. -at selects another round.\n", instantText(chain.Firing))
		}
		code := exitOK
		for _, s := range steps {
			c.job = s.Name // for the messages
			if s.Approval {
				err = failf("%s is an approval, and has no command to repeat", s.Name).withHint("%s continues a rejected round",
					shellJoin("yacron2", "chain", "approve", s.Name, "-again", "-at", chain.Firing.UTC().Format(time.RFC3339)))
			} else {
				err = c.printRound(c.client.StartFiring(ctx, s.Name, chain.Firing.Time, true))
			}
			code = max(code, c.report(err))
		}
		return exitCode(code)
	}
}

// startingPoints returns the job named from or, without a name, the first jobs that failed. Their
// successors start automatically.
func startingPoints(chain *api.Chain, from string) (steps []api.Step) {
	repeated := make(map[string]bool)
	for _, s := range chain.Steps {
		switch {
		case slices.ContainsFunc(s.After, func(name string) bool { return repeated[name] }):
			repeated[s.Name] = true
		case s.Name == from, chain.DAG != "" && s.Name == chain.DAG+"."+from,
			from == "" && slices.Contains([]string{api.StepFailed, api.StepLost, api.StepMissed, api.StepUnknown}, s.State):
			steps, repeated[s.Name] = append(steps, s), true
		}
	}
	return steps
}
