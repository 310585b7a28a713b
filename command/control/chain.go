package control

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
	"github.com/yacron2/yacron2/command/view"
)

// ChainListCommand defines "yacron2 chain list".
func ChainListCommand(c *base.Command) base.Action {
	c.Describe("List the chains and their state", "[options]", `
Lists each chain by its first job, with the jobs that follow, and the state of
its latest round.`)
	c.FormatFlag()
	return func(ctx context.Context) error {
		jobs, err := c.Client.QueryJobs(ctx, api.JobQuery{Brief: true})
		if err != nil {
			return err
		}
		listed := map[string]bool{}
		chains := []api.Chain{} // never null in JSON
		var rows [][]string
		for _, j := range jobs {
			if len(j.After) == 0 && j.DAG == "" || listed[j.Name] {
				continue
			}
			chain, err := c.Client.Chain(ctx, j.Name, time.Time{})
			if err != nil {
				return err
			}
			chains = append(chains, chain)
			var names []string
			for _, s := range chain.Steps {
				names, listed[s.Name] = append(names, s.Name), true
			}
			rows = append(rows, []string{cmp.Or(chain.DAG, chain.Name), render.Instant(chain.Firing), chainText(&chain), strings.Join(names, ", ")})
		}
		return c.Show(chains, nil, func() {
			c.PrintTable([]string{"CHAIN", "ROUND", "STATE", "JOBS"}, rows, "No chains are configured.")
		})
	}
}

// chainText summarizes a round by the worst state of its jobs.
func chainText(chain *api.Chain) string {
	for _, state := range []string{api.StepFailed, api.StepLost, api.StepMissed, api.StepUnknown, api.StepRetrying, api.StepRunning, api.StepWaiting, api.StepBlocked, api.StepSkipped} {
		if name, ok := stepIn(chain, state); ok {
			return name + " " + state
		}
	}
	if chain.Firing.IsZero() {
		return "no round yet"
	}
	if !slices.ContainsFunc(chain.Rounds, func(at api.Instant) bool { return at.Equal(chain.Firing.Time) }) {
		return "unknown round"
	}
	if _, partly := stepIn(chain, ""); partly {
		return "partly unknown"
	}
	return api.StepSucceeded
}

// stepIn returns the first job of a round that is in a state.
func stepIn(chain *api.Chain, state string) (name string, ok bool) {
	if i := slices.IndexFunc(chain.Steps, func(s api.Step) bool { return s.State == state }); i >= 0 {
		return chain.Steps[i].Name, true
	}
	return "", false
}

// ChainShowCommand defines "yacron2 chain show".
func ChainShowCommand(c *base.Command) base.Action {
	c.Describe("Show a round of a chain", "[options] JOB", `
Shows the latest round of the chain that contains JOB: the state and node of
each job, their values, and what pending jobs are waiting for. It also lists all
rounds that wait for an approval. A round is one pass through all jobs of a chain.`)
	at := c.Flags.Bound("at", "Show the round that began at this `TIME`, in RFC 3339 format or as printed by other commands."+lookup.DateHelp)
	c.FormatFlag()
	return func(ctx context.Context) error {
		round, err := lookup.ResolveAt(ctx, c, *at, lookup.RecordedRound)
		if err != nil {
			return err
		}
		chain, err := c.Client.ChainWithArchive(ctx, c.Job, round)
		return c.Show(&chain, err, func() {
			render.Pairs(c.Stdout, [][2]string{{"Chain", cmp.Or(chain.DAG, chain.Name)}, {"Round", render.Instant(chain.Firing)}, {"State", chainText(&chain)}})
			c.PrintSection([]string{"JOB", "STATE", "NODE", "STARTED", "TOOK", "REASON"}, chainRows(chain.Steps))
			c.PrintSection([]string{"JOB", "NAME", "SOURCE", "VALUE"}, view.StepValueRows(chain.Steps))
			var waiting [][]string
			for _, s := range chain.Steps {
				for _, at := range s.Awaiting {
					waiting = append(waiting, []string{render.Instant(at), inRound(at, "approve", s.Name)})
				}
			}
			c.PrintSection([]string{"WAITING FOR APPROVAL", "TO APPROVE"}, waiting)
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
			row := []string{indent + branch + s.Name, s.State, s.Node, render.Instant(s.StartedAt), "", s.Reason}
			if isSettled := s.Standing == api.StandingNotNeeded; isSettled && s.HasEndedBadly() {
				row[1] += " (not needed)"
			} else if api.IsLeft(s.Standing) && s.State == api.StepSucceeded {
				row[1] += " (trial)"
			}
			if others := slices.DeleteFunc(slices.Clone(s.After), func(name string) bool { return name == parent }); len(others) > 0 {
				row[0] += " (also after " + strings.Join(others, ", ") + ")"
			}
			if s.Run != nil {
				row[4] = render.Seconds(s.Run.Duration)
			}
			rows = append(rows, row)
			draw(s.Name, indent+below, depth+1)
		}
	}
	draw("", "", 0)
	return rows
}

// ChainRunCommand defines "yacron2 chain run".
func ChainRunCommand(c *base.Command) base.Action {
	c.Describe("Start a round of a chain", "[options] JOB", `
Starts a round of a chain now. JOB is its first job, or the name of a DAG. Each
job runs on the node that owns it.

-wait prints the result of each job, and continues to wait through approvals and
retries. Skipped jobs do not count as failures. Ctrl-C does not stop the round.

-at and -from run the rounds of past firings that have not run, as in yacron2 run.
With -from, the agent waits for each round before it starts the next one. It
continues if the terminal is closed, but Ctrl-C ends the work.

An EveryNode chain runs on one node: the connected node, or that of -node. If the
connected node does not run the chain, -wait and -from need -node.

Exit codes: 0 started, 1 not started, 2 invalid usage. With -wait or -from: 0 all
rounds succeeded, 1 a round did not, or its state stayed unknown.`)
	j := &jobRun{Command: c}
	j.at = c.Flags.Bound("at", "Run the round of the firing at this `TIME` in the past, in RFC 3339 format or as printed by other commands."+lookup.DateHelp)
	j.from = c.Flags.Bound("from", "Run the rounds of all firings from this `TIME` or date on, one after the other.")
	j.to = c.Flags.Bound("to", "The `TIME` or date of the last firing to run. Now by default.")
	c.Flags.BoolVar(&j.again, "again", false, "Run past firings even if they have already run.")
	c.Flags.BoolVar(&j.wait, "wait", false, "Follow the round until all its jobs have ended.")
	c.Flags.BoolVar(&j.detach, "detach", false, "With -from: "+detachHelp)
	c.Flags.StringVar(&j.node, "node", "", "Start the first jobs on this `NODE`. An EveryNode chain runs there entirely.")
	j.set = c.Flags.Parameters("Set a parameter of the first job, as `NAME=VALUE`. Can be repeated.")
	return func(ctx context.Context) error {
		if err := j.checkFiringOptions(); err != nil {
			return err
		}
		if err := j.chooseRoundNode(ctx, j.wait || !j.from.IsZero()); err != nil {
			return err
		}
		if !j.at.IsZero() || !j.from.IsZero() {
			return j.runPastRounds(ctx)
		}
		if err := checkParameters(ctx, c, j.set, true); err != nil {
			return err
		}
		start, err := c.Client.StartChainWith(ctx, c.Job, j.set)
		if err := printRound(c, start, err); err != nil || !j.wait {
			return err
		}
		return followRound(ctx, c, j.roundNode, start.Firing)
	}
}

// printRound prints the result of starting a job in a round.
func printRound(c *base.Command, start api.Start, err error) error {
	switch {
	case err != nil:
		return err
	case start.State == api.StartFailed:
		return base.Failf("%s did not start: %s", c.Job, start.Reason)
	}
	printStart(c, start, "on "+render.Plain(start.Node)+" in the round of "+render.Instant(start.Firing))
	return nil
}
