package pause

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"time"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/command/base"
	"github.com/yacron2/yacron2/command/lookup"
	"github.com/yacron2/yacron2/command/render"
	"github.com/yacron2/yacron2/command/view"
)

// maxSilence is the limit of the API.
const maxSilence = 90 * 24 * time.Hour

// SilenceCommand defines "yacron2 silence".
func SilenceCommand(c *base.Command) base.Action {
	c.Describe("Stop the alerts about some jobs or a host for a time", base.SelectionUsage, `
Silences the problems of some jobs. Each name or pattern is a silence of its
own, and -label narrows each of them. In a pattern, * stands for any text. With
-node, the silence applies only to that host. -node alone covers the host's own
problems, and its Local, EveryNode and crontab jobs. A lost majority cannot be
silenced.

onProblem does not send a silenced problem until the silence ends. yacron2
status still shows the problem, but does not fail because of it. The jobs keep
running, and their own hooks, such as onFailure, are not affected.

A new silence replaces one with the same pattern, labels and node. -from plans a
silence that begins later, and replaces only one that has the same start.

Exit codes: 0 silenced, 1 the request failed, 2 invalid usage.`)
	period := periodFlags(c.Flags, api.PlannedSilence, maxSilence)
	node := c.Flags.String("node", "", "Silence only the problems on this `NODE`.")
	note := c.Flags.String("note", "", "`TEXT` that explains the silence, shown by status.")
	by := c.Flags.String("by", "", "`NAME` to record as the author of the silence, $USER by default.")
	c.FormatFlag()
	return forEachSilence(c, node, func(ctx context.Context, s api.Silence) error {
		from, length, err := period.resolve(c.Now())
		if err != nil {
			return err
		}
		author := cmp.Or(*by, c.Getenv("USER"))
		if period.isPlanned() {
			return planPeriod(ctx, c, api.PlannedPeriod{
				Kind: api.PlannedSilence, Match: s.Match, Labels: s.Labels, Node: s.Node,
				From: api.At(from), Until: api.At(from.Add(length)), Note: *note, By: author,
			})
		}
		request := api.SilenceRequest{Match: s.Match, Labels: s.Labels, Node: s.Node, Note: *note, By: author}
		request.Seconds, request.Until = period.end(from, length)
		result, err := c.Client.Silence(ctx, request)
		if err != nil {
			return silenceError(err)
		}
		defer warnOfSilence(c, result)
		return c.Show(result, nil, func() {
			c.Printf("Silenced %s until %s.\n", render.Plain(view.SilenceSubject(s)), render.Instant(result.Silence.Until))
			c.Printf("To end the silence early: %s\n", render.Plain(c.Addressed(view.UnsilenceLine(*result.Silence))))
		})
	})
}

// UnsilenceCommand defines "yacron2 unsilence".
func UnsilenceCommand(c *base.Command) base.Action {
	c.Describe("End a silence early", base.SelectionUsage, `
Ends the silence that was created with the same pattern, labels and -node.
onProblem then sends the problems that are still open. yacron2 status lists the
silences.

A planned silence that has begun ends in the same way. To withdraw a later one,
give its start with -from.

Exit codes: 0 ended, 1 the request failed or there is no such silence,
2 invalid usage.`)
	node := c.Flags.String("node", "", "The `NODE` of the silence.")
	from := withdrawFlag(c.Flags, api.PlannedSilence)
	return forEachSilence(c, node, func(ctx context.Context, s api.Silence) error {
		planned := api.PlannedPeriod{Kind: api.PlannedSilence, Match: s.Match, Labels: s.Labels, Node: s.Node, From: api.At(from.resolve(c.Now()))}
		if from.isGiven {
			return withdrawPeriod(ctx, c, planned)
		}
		result, err := c.Client.EndSilence(ctx, api.UnsilenceRequest{Match: s.Match, Labels: s.Labels, Node: s.Node})
		if api.StatusOf(err) == http.StatusNotFound {
			return noSuchSilence(ctx, c, s)
		}
		if err != nil {
			return silenceError(err)
		}
		c.Printf("Ended the silence of %s.\n", render.Plain(view.SilenceSubject(s)))
		warnOfSilence(c, result)
		noteLaterPeriods(ctx, c, planned)
		return nil
	})
}

// forEachSilence adds -label, and returns an action that calls change for each silence that the command line names. The
// action rejects an empty node, so that an unset shell variable cannot widen a silence.
func forEachSilence(c *base.Command, node *string, change func(context.Context, api.Silence) error) base.Action {
	c.AddSelection()
	return func(ctx context.Context) error {
		switch {
		case c.Flags.Given("node") && *node == "":
			return base.Usagef("-node is empty")
		case c.Selection.IsAll() && *node == "":
			return base.Usagef("specify a job name pattern, -label or -node")
		case c.Selection.IsAll():
			return change(ctx, api.Silence{Node: *node})
		}
		return changeEach(ctx, c, targetPatterns(c), func(pattern string) error {
			return change(ctx, api.Silence{Match: pattern, Labels: c.Labels(), Node: *node})
		})
	}
}

// silenceError explains an unknown job or node, and invalid options.
func silenceError(err error) error {
	if refusal, ok := errors.AsType[*api.Error](err); ok && refusal.StatusCode == http.StatusNotFound {
		return base.Failf("%s", refusal.Message())
	}
	return base.QueryError(err)
}

// noSuchSilence returns an error that suggests the commands for the existing silences.
func noSuchSilence(ctx context.Context, c *base.Command, named api.Silence) error {
	silences, err := c.Client.Silences(ctx)
	if err != nil {
		return err
	}
	f := base.Failf("there is no silence of %s", view.SilenceSubject(named))
	for _, s := range silences[:min(len(silences), render.ListedItems)] {
		f = f.WithHint("to end a different silence: %s", view.UnsilenceLine(s))
	}
	for _, p := range lookup.LaterPeriods(ctx, c) {
		if p.Kind == api.PlannedSilence && len(f.Hints) < render.ListedItems {
			f = f.WithHint("to withdraw a planned silence: %s", view.WithdrawLine(&p))
		}
	}
	return f
}

func warnOfSilence(c *base.Command, result api.SilenceResult) {
	if result.Warning != "" {
		c.Warnf("%s", result.Warning)
	}
	warnUnreached(c.Env, result.Unreached)
}
