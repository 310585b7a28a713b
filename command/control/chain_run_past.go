package control

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"time"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/command/base"
	"github.com/yacron2/yacron2/command/lookup"
	"github.com/yacron2/yacron2/command/render"
	"github.com/yacron2/yacron2/internal/lists"
)

// pastRounds is "chain run" with -at or -from. It runs past firings of all first jobs of a chain.
type pastRounds struct {
	*jobRun
	firsts []api.Step
}

// runPastRounds runs the rounds that -at, or -from and -to, select.
func (c *jobRun) runPastRounds(ctx context.Context) error {
	chain, err := c.Client.Chain(ctx, c.Job, time.Time{})
	if err != nil {
		return err
	}
	p := pastRounds{c, firstJobs(&chain)}
	if c.Job != chain.DAG && !slices.ContainsFunc(p.firsts, func(s api.Step) bool { return s.Name == c.Job }) {
		return base.Failf("%s is not a first job of its chain", c.Job).WithHint("start the chain at %s, or repeat the step with yacron2 chain retry -from", chain.Name)
	}
	if err := cmp.Or(checkParameters(ctx, c.Command, c.set, true), p.checkDeclared()); err != nil {
		return err
	}
	c.Job = p.firsts[0].Name // All first jobs have the same schedule.
	if c.from.IsZero() {
		return p.runAt(ctx)
	}
	return p.runSpan(ctx)
}

// checkDeclared returns an error if several first jobs share the values of -set, and none of them takes one of the values.
func (p pastRounds) checkDeclared() error {
	unused := maps.Clone(p.set)
	for _, first := range p.firsts {
		for name := range p.valuesOf(first) {
			delete(unused, name)
		}
	}
	if len(unused) > 0 {
		return base.Failf("none of the jobs that start the chain has the parameter %s", slices.Sorted(maps.Keys(unused))[0])
	}
	return nil
}

// valuesOf returns the values of -set that a first job gets.
func (p pastRounds) valuesOf(first api.Step) map[string]string {
	values := maps.Clone(p.set)
	if len(p.firsts) > 1 {
		maps.DeleteFunc(values, func(name, _ string) bool {
			return !slices.ContainsFunc(first.Parameters, func(declared api.Parameter) bool { return declared.Name == name })
		})
	}
	return values
}

// starterOf returns the "run" of a first job.
func (p pastRounds) starterOf(first api.Step) *jobRun {
	own := *p.Command
	own.Job = first.Name
	return &jobRun{Command: &own, at: p.at, from: p.from, to: p.to, node: p.node, again: p.again, wait: p.wait, longest: p.longest, set: p.valuesOf(first)}
}

func (p pastRounds) checkRepeats(ctx context.Context, firings ...time.Time) error {
	for _, first := range p.firsts {
		if err := p.starterOf(first).checkRepeat(ctx, firings...); err != nil {
			return err
		}
	}
	return nil
}

// runAt runs the round of -at.
func (p pastRounds) runAt(ctx context.Context) error {
	firing, err := lookup.ResolveAt(ctx, p.Command, *p.at, lookup.AnyFiring)
	if err != nil {
		return err
	}
	if err := p.checkRepeats(ctx, firing); err != nil {
		return err
	}
	return p.runRound(ctx, firing, p.wait)
}

// runSpan runs the rounds of -from and -to, one after the other.
func (p pastRounds) runSpan(ctx context.Context) error {
	firings, err := p.firingsOfSpan(ctx)
	if err != nil || len(firings) == 0 {
		return err
	}
	if err := p.checkRepeats(ctx, firings...); err != nil {
		return err
	}
	code := base.ExitOK
	var passedOver []time.Time
	for i, firing := range firings {
		p.Printf("[%d/%d] %s\n", i+1, len(firings), render.Instant(api.At(firing)))
		switch err := p.runRound(ctx, firing, true); {
		case !hasRun(err):
			code = max(code, p.Report(err))
		case p.hasFailed(ctx, firing):
			p.Printf("The round has run without success, and is not repeated.\n")
			passedOver = append(passedOver, firing)
		default:
			p.Printf("The round has run.\n")
		}
	}
	if len(passedOver) > 0 {
		return p.adviseRepair(passedOver)
	}
	return base.ExitCode(code)
}

// hasFailed reports whether the agent shows a round that has stopped with work undone.
func (p pastRounds) hasFailed(ctx context.Context, firing time.Time) bool {
	round, _ := fetchRound(ctx, p.Command, p.roundNode, firing) // Without an answer, nothing is known to have failed.
	return slices.ContainsFunc(round.Steps, func(s api.Step) bool { return s.Stopped || needsRepeat(&s) })
}

func (p pastRounds) runRound(ctx context.Context, firing time.Time, wait bool) error {
	before, _ := fetchRound(ctx, p.Command, p.roundNode, firing) // the start reports errors
	if p.wouldStartPartly(&before) {
		return base.Failf("the round of %s has several first jobs and no records, so it starts only with -again", render.Instant(api.At(firing))).
			WithHint("yacron2 runs shows whether the jobs have run")
	}
	if err := p.startRound(ctx, firing); err != nil || !wait {
		return err
	}
	began := p.Now()
	err := followRound(ctx, p.Command, p.roundNode, api.At(firing), firstJobs(&before)...)
	p.longest = max(p.longest, p.Now().Sub(began))
	return err
}

// wouldStartPartly reports whether the agent would accept only one of the first jobs of a round. The first start uses up the
// agent's proof that the round has not run, so each further job needs its own record of a missed firing.
func (p pastRounds) wouldStartPartly(round *api.Chain) bool {
	lacksRecord := func(s api.Step) bool { return s.State == "" }
	return !p.again && len(p.firsts) > 1 && slices.ContainsFunc(firstJobs(round), lacksRecord)
}

// startRound starts the first jobs that have not run, or all of them with -again. The error satisfies hasRun if all have run.
func (p pastRounds) startRound(ctx context.Context, firing time.Time) error {
	if p.again && len(p.firsts) > 1 && len(p.set) == 0 { // One request keeps a step that joins them from running twice.
		names := lists.Map(p.firsts, func(s api.Step) string { return s.Name })
		return base.FailedIf(repeatJobs(ctx, p.Command, firing, names, nil) != base.ExitOK)
	}
	var refusals []error
	for _, first := range p.firsts {
		starter := p.starterOf(first)
		start, err := starter.startUnlessForbidden(ctx, firing)
		if hasRun(err) {
			refusals = append(refusals, err)
		} else if err := printRound(starter.Command, start, err); err != nil {
			return err
		}
	}
	if len(refusals) == len(p.firsts) {
		return refusals[0]
	}
	return nil
}

// firstJobs returns the first jobs of a round.
func firstJobs(chain *api.Chain) []api.Step {
	return slices.DeleteFunc(slices.Clone(chain.Steps), func(s api.Step) bool { return len(s.After) > 0 })
}
