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
	"github.com/yacron2/yacron2/internal/timing"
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
	p := pastRounds{c, chain.FirstJobs()}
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
		maps.DeleteFunc(values, func(name, _ string) bool { return !first.HasParameter(name) })
	}
	return values
}

// starterOf returns the "run" of a first job.
func (p pastRounds) starterOf(first api.Step) *jobRun {
	starter := p.forJob(first.Name)
	starter.set = p.valuesOf(first)
	return starter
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
	before, _ := fetchRound(ctx, p.Command, p.roundNode, firing) // the start reports errors
	if !p.again && before.WouldStartPartly() {
		return base.Failf("the round of %s has several first jobs and no records, so it starts only with -again", render.Instant(api.At(firing))).
			WithHint("yacron2 runs shows whether the jobs have run")
	}
	if err := p.startRound(ctx, firing); err != nil || !p.wait {
		return err
	}
	return followRound(ctx, p.Command, p.roundNode, api.At(firing), before.FirstJobs()...)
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
	return p.orderBackfill(ctx, api.OrderRequest{Kind: api.OrderRounds, Again: p.again, Work: []api.OrderWork{p.workFor(firings)}})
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

// forbidWait is how long -at waits for the end of another run that keeps a first job from starting.
const forbidWait = 30 * time.Second

// startUnlessForbidden starts a firing. If the concurrency policy refuses that, it tries again once the job runs on no node. It
// does not just keep trying, because each refusal is recorded.
func (c *jobRun) startUnlessForbidden(ctx context.Context, at time.Time) (api.Start, error) {
	start, err := c.start(ctx, at)
	if start.Code == api.StartForbidden {
		c.Hintf("waiting: %s", render.Plain(start.Reason))
	}
	for giveUp := c.Now().Add(forbidWait); start.Code == api.StartForbidden && c.Now().Before(giveUp); {
		if err := timing.Sleep(ctx, 700*time.Millisecond); err != nil { // not a whole second, which a schedule could keep pace with
			return start, err
		}
		if job, _ := c.Client.AllNodes().Job(ctx, c.Job); !job.Running { // The start reports errors.
			start, err = c.start(ctx, at)
		}
	}
	return start, err
}
