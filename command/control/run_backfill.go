package control

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/command/base"
	"github.com/yacron2/yacron2/command/render"
	"github.com/yacron2/yacron2/command/view"
	"github.com/yacron2/yacron2/internal/lists"
	"github.com/yacron2/yacron2/internal/shell"
)

// This file turns -from and -to into an order.

// backfill runs the past firings of some jobs. One order covers all of them, so that the work does not depend on the command.
func (c *jobRun) backfill(ctx context.Context, names []string) error {
	request, code := api.OrderRequest{Kind: api.OrderBackfill, Again: c.again}, base.ExitOK
	for _, name := range names {
		one := c.forJob(name)
		work, err := one.prepareBackfill(ctx)
		switch {
		case err != nil && c.namesOneJob():
			return err
		case err != nil:
			code = one.Report(err)
			one.recordStart(one.node, time.Time{}, api.Start{}, err)
			c.addResultsOf(one)
		case len(work.Firings) > 0:
			request.Work = append(request.Work, work)
		}
	}
	err := c.orderBackfill(ctx, request)
	for _, results := range lists.Group(c.order.Results, func(r api.OrderResult) string { return r.Job }) {
		one := c.forJob(results[0].Job)
		one.results = lists.Map(results, startResultOf)
		one.noteLaterSteps(ctx)
		c.addResultsOf(one)
	}
	return cmp.Or(err, base.FailedIf(code != base.ExitOK))
}

func (c *jobRun) prepareBackfill(ctx context.Context) (work api.OrderWork, err error) {
	if _, err := c.prepare(ctx); err != nil {
		return work, err
	}
	firings, err := c.firingsOfSpan(ctx)
	if err == nil && len(firings) > 0 {
		err = c.checkRepeat(ctx, firings...)
	}
	return c.workFor(firings), err
}

// workFor returns the part of an order that runs some firings of the job. Unless the user has named a node, the agent chooses
// one for each start.
func (c *jobRun) workFor(firings []time.Time) api.OrderWork {
	return api.OrderWork{
		Job: c.Job, Host: render.If(c.Flags.Given("node") && c.node != api.OwnerNode, c.node), Parameters: c.set,
		Firings: lists.Map(firings, func(at time.Time) api.OrderFiring { return api.OrderFiring{Firing: api.At(at)} }),
	}
}

// orderBackfill submits an order unless it is empty, and sets c.order.
func (c *jobRun) orderBackfill(ctx context.Context, request api.OrderRequest) (err error) {
	if len(request.Work) == 0 {
		return nil
	}
	for _, w := range request.Work {
		first, last := w.Firings[0].Firing, w.Firings[len(w.Firings)-1].Firing
		c.Printf("%s of %s, from %s to %s.\n", render.Count(len(w.Firings), "firing"), render.Plain(w.Job), render.Instant(first), render.Instant(last))
	}
	if c.order, err = submitOrder(ctx, c.Command, request, c.detach); c.detach {
		return err
	}
	err = concludeOrder(c.Command, &c.order, err)
	passedOver := slices.DeleteFunc(slices.Clone(c.order.Results), func(r api.OrderResult) bool { return r.Result != api.ResultPassedOver })
	for _, results := range byJob(passedOver) {
		c.Errorf("the command has passed over %s that had already run without success", render.Count(len(results), "firing"))
		c.Hintf("%s repeats only what has failed", c.Addressed(repairLine(results[0].Job, results[0].Firing.Time, results[len(results)-1].Firing.Time)))
	}
	return err
}

// startResultOf converts the result of a backfill to the JSON output of "run".
func startResultOf(r api.OrderResult) StartResult {
	if r.Start == nil {
		r.Start = &api.Start{State: api.StartFailed, Node: r.Host, Reason: resultText(&r)}
	}
	r.Start.Firing = r.Firing
	return StartResult{Start: *r.Start, Run: r.Run}
}

// repairLine returns the command that repairs a job's firings in a period.
func repairLine(job string, first, last time.Time) string {
	return shell.Command("repair", job, "-from", first.UTC().Format(time.RFC3339), "-to", last.UTC().Format(time.RFC3339))
}

// span returns the first and the last instant of -from and -to.
func (c *jobRun) span(ctx context.Context) (from, to time.Time, err error) {
	zone := time.UTC
	if c.from.IsDate || c.to.IsDate {
		job, err := c.Client.Job(ctx, c.Job)
		if err != nil {
			return from, to, err
		}
		if zone, err = view.ZoneOf(&job); err != nil {
			return from, to, err
		}
	}
	from, to = c.from.First(zone), c.to.Last(zone)
	if !to.IsZero() && to.Before(from) {
		return from, to, base.Usagef("-from is after -to: the range would run from %s back to %s", render.Instant(api.At(from)), render.Instant(api.At(to)))
	}
	if to.IsZero() || to.After(c.Now()) {
		to = c.Now()
	}
	return from, to, nil
}

// maxBackfill is how many firings one call runs.
const maxBackfill = 1000

// firingsOfSpan returns the firings of -from and -to. If there are none, it says so.
func (c *jobRun) firingsOfSpan(ctx context.Context) ([]time.Time, error) {
	from, to, err := c.span(ctx)
	if err != nil {
		return nil, err
	}
	next, err := c.Client.Next(ctx, c.Job, maxBackfill, from.Add(-time.Nanosecond))
	if err != nil {
		return nil, err
	}
	firings := slices.DeleteFunc(next.Firings, func(f api.Firing) bool { return f.At.After(to) })
	switch len(firings) {
	case 0:
		c.Printf("%s was not due in that time.\n", render.Plain(c.Job))
	case maxBackfill:
		return nil, base.Usagef("there are %d firings or more: specify a shorter time range", maxBackfill)
	}
	return lists.Map(firings, func(f api.Firing) time.Time { return f.At.Time }), nil
}
