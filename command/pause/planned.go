package pause

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"slices"
	"time"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/command/base"
	"github.com/yacron2/yacron2/command/lookup"
	"github.com/yacron2/yacron2/command/render"
	"github.com/yacron2/yacron2/command/view"
	"github.com/yacron2/yacron2/internal/timetext"
)

// This file has the options that say when a pause or a silence applies, and handles the periods that begin later.

// periodOptions are -from, -for and -until. Each is zero if it was not given.
type periodOptions struct {
	from, until *moment
	length      time.Duration
	longest     time.Duration
}

// periodFlags adds the options. kind is api.PlannedPause or api.PlannedSilence.
func periodFlags(flags base.FlagSet, kind string, longest time.Duration) *periodOptions {
	o := &periodOptions{longest: longest}
	flags.Lifetime(&o.length, longest, "for",
		"`DURATION` of the "+kind+", such as 45m, 8h or 7d, an hour by default, "+timetext.FormatDuration(longest)+" at most.")
	o.from = momentFlag(flags, "from", "Begin the "+kind+" at this `TIME`, such as 2026-03-28T22:00:00Z, up to 90 days ahead. A time without a zone is in UTC, and 22:00 means the next such time.")
	o.until = momentFlag(flags, "until", "End the "+kind+" at this `TIME`, such as 2026-03-29T01:30:00Z, instead of -for. 09:00 means the next such time in UTC after the start.")
	return o
}

// withdrawFlag adds -from to a command that ends a pause or a silence.
func withdrawFlag(flags base.FlagSet, kind string) *moment {
	return momentFlag(flags, "from", "Withdraw the planned "+kind+" that begins at this `TIME`. Without this option, later periods are not affected.")
}

func (o *periodOptions) isPlanned() bool { return o.from.isGiven }

// resolve returns when the period begins, and how long it lasts.
func (o *periodOptions) resolve(now time.Time) (from time.Time, length time.Duration, err error) {
	from = cmp.Or(o.from.resolve(now), now)
	switch {
	case !o.until.isGiven:
		return from, cmp.Or(o.length, time.Hour), nil
	case o.length != 0:
		return from, 0, base.Usagef("-for and -until are mutually exclusive")
	}
	until := o.until.resolve(from)
	if length = until.Sub(from); length >= time.Second && length <= o.longest {
		return from, length, nil
	}
	if length < time.Second && !o.isPlanned() {
		return from, 0, base.Usagef("-until=%s: must be in the future", until.Format(time.RFC3339)).
			WithHint("a day without a time means the start of that day; for the rest of today, use -until tomorrow")
	}
	days := render.Count(int(o.longest/(24*time.Hour)), "day")
	if o.isPlanned() {
		return from, 0, base.Usagef("-until=%s: must be within the %s after -from", until.Format(time.RFC3339), days)
	}
	return from, 0, base.Usagef("-until=%s: must be within the next %s", until.Format(time.RFC3339), days)
}

// end returns the fields seconds and until of a request, for a result of resolve. With -until, a length would end the
// period late by the time that the request takes.
func (o *periodOptions) end(from time.Time, length time.Duration) (seconds *float64, until api.Instant) {
	if o.until.isGiven {
		return nil, api.At(from.Add(length))
	}
	return new(length.Seconds()), api.Instant{}
}

// planPeriod plans a period, and says when it applies and how to withdraw it.
func planPeriod(ctx context.Context, c *base.Command, period api.PlannedPeriod) error {
	result, err := c.Client.PlanPeriod(ctx, period)
	if err != nil {
		return explainPlanningError(ctx, c, err, &period)
	}
	err = c.Show(result, nil, func() {
		p := cmp.Or(result.Period, &period)
		c.Printf("Planned a %s from %s until %s.\n", render.Plain(view.PeriodSubject(p)), render.Instant(p.From), render.Instant(p.Until))
		if local := localPeriodText(p, c.Now().Location()); local != "" {
			c.Printf("In your time zone: %s.\n", local)
		}
		c.Printf("To withdraw it: %s\n", render.Plain(c.Addressed(view.WithdrawLine(p))))
	})
	return cmp.Or(err, checkPlanning(ctx, c, &period, result))
}

// localPeriodText returns the times of a period in a zone, or "" if they are the same as in UTC.
func localPeriodText(p *api.PlannedPeriod, zone *time.Location) string {
	const layout = "Mon 2006-01-02 15:04 MST"
	from, until := p.From.In(zone), p.Until.In(zone)
	_, fromOffset := from.Zone()
	_, untilOffset := until.Zone()
	return render.If(fromOffset != 0 || untilOffset != 0, "from "+from.Format(layout)+" until "+until.Format(layout))
}

// explainPlanningError explains an unknown job or node, and invalid options.
func explainPlanningError(ctx context.Context, c *base.Command, err error, period *api.PlannedPeriod) error {
	refusal, ok := errors.AsType[*api.Error](err)
	if !ok || refusal.StatusCode != http.StatusNotFound {
		return base.QueryError(err)
	}
	if period.Job != "" {
		return c.UnknownJob(ctx)
	}
	return base.Failf("%s", refusal.Message())
}

// withdrawPeriod withdraws a planned period. If there is no such period, the error suggests the existing ones.
func withdrawPeriod(ctx context.Context, c *base.Command, period api.PlannedPeriod) error {
	result, err := c.Client.WithdrawPeriod(ctx, period)
	if err == nil {
		c.Printf("Withdrew the %s from %s.\n", render.Plain(view.PeriodSubject(&period)), render.Instant(period.From))
		return checkPlanning(ctx, c, &period, result)
	}
	if api.StatusOf(err) != http.StatusNotFound {
		return base.QueryError(err)
	}
	periods, err := c.Client.PlannedPeriods(ctx)
	if err != nil {
		return err
	}
	f := base.Failf("no %s is planned from %s", view.PeriodSubject(&period), render.Instant(period.From))
	periods = slices.DeleteFunc(periods, func(p api.PlannedPeriod) bool { return p.Kind != period.Kind })
	for _, p := range periods[:min(len(periods), render.ListedItems)] {
		f = f.WithHint("to withdraw a different %s: %s", p.Kind, view.WithdrawLine(&p))
	}
	return f
}

// checkPlanning prints the warnings about the change of a period. For a pause, it returns the result of checkReach.
func checkPlanning(ctx context.Context, c *base.Command, period *api.PlannedPeriod, result api.PlannedResult) error {
	base.PrintWarning(c.Env, result.Warning)
	warnUnreached(c.Env, result.Unreached)
	if period.Kind != api.PlannedPause {
		return nil
	}
	return checkReach(ctx, c, period.Match, result.Unreached)
}

// noteLaterPeriods names the periods that remain planned after a pause or a silence with the same subject has been ended.
func noteLaterPeriods(ctx context.Context, c *base.Command, ended api.PlannedPeriod) {
	for _, p := range lookup.LaterPeriods(ctx, c) {
		if p.Kind == ended.Kind && p.Job == ended.Job && p.Match == ended.Match && p.Labels == ended.Labels && p.Node == ended.Node {
			c.Hintf("the %s from %s is still planned: %s withdraws it", p.Kind, render.Instant(p.From), view.WithdrawLine(&p))
		}
	}
}
