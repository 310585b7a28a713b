package command

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"time"

	"github.com/yacron2/yacron2/api"
)

// maxSilence is the limit of the API.
const maxSilence = 90 * 24 * time.Hour

func silenceCommand(c *command) action {
	c.describe("Stop the alerts about some jobs or a host for a time", selectionUsage, `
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
	period := periodFlags(c.flags, api.PlannedSilence, maxSilence)
	node := c.flags.String("node", "", "Silence only the problems on this `NODE`.")
	note := c.flags.String("note", "", "`TEXT` that explains the silence, shown by status.")
	by := c.flags.String("by", "", "`NAME` to record as the author of the silence, $USER by default.")
	c.formatFlag()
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
		result, err := c.client.Silence(ctx, request)
		if err != nil {
			return silenceError(err)
		}
		defer warnOfSilence(c, result)
		return c.show(result, nil, func() {
			c.printf("Silenced %s until %s.\n", plain(silenceSubject(s)), instantText(result.Silence.Until))
			c.printf("To end the silence early: %s\n", plain(unsilenceLine(*result.Silence)))
		})
	})
}

func unsilenceCommand(c *command) action {
	c.describe("End a silence early", selectionUsage, `
Ends the silence that was created with the same pattern, labels and -node.
onProblem then sends the problems that are still open. yacron2 status lists the
silences.

A planned silence that has begun ends in the same way. To withdraw a later one,
give its start with -from.

Exit codes: 0 ended, 1 the request failed or there is no such silence,
2 invalid usage.`)
	node := c.flags.String("node", "", "The `NODE` of the silence.")
	from := withdrawFlag(c.flags, api.PlannedSilence)
	return forEachSilence(c, node, func(ctx context.Context, s api.Silence) error {
		planned := api.PlannedPeriod{Kind: api.PlannedSilence, Match: s.Match, Labels: s.Labels, Node: s.Node, From: api.At(from.resolve(c.Now()))}
		if from.isGiven {
			return withdrawPeriod(ctx, c, planned)
		}
		result, err := c.client.EndSilence(ctx, api.UnsilenceRequest{Match: s.Match, Labels: s.Labels, Node: s.Node})
		if api.StatusOf(err) == http.StatusNotFound {
			return noSuchSilence(ctx, c, s)
		}
		if err != nil {
			return silenceError(err)
		}
		c.printf("Ended the silence of %s.\n", plain(silenceSubject(s)))
		warnOfSilence(c, result)
		noteLaterPeriods(ctx, c, planned)
		return nil
	})
}

// forEachSilence adds -label, and returns an action that calls change for each silence that the command line names. The
// action rejects an empty node, so that an unset shell variable cannot widen a silence.
func forEachSilence(c *command, node *string, change func(context.Context, api.Silence) error) action {
	c.addSelection()
	return func(ctx context.Context) error {
		switch {
		case c.flags.given("node") && *node == "":
			return usagef("-node is empty")
		case c.selection.IsAll() && *node == "":
			return usagef("specify a job name pattern, -label or -node")
		case c.selection.IsAll():
			return change(ctx, api.Silence{Node: *node})
		}
		return changeEach(ctx, c, targetPatterns(c), func(pattern string) error {
			return change(ctx, api.Silence{Match: pattern, Labels: c.labels(), Node: *node})
		})
	}
}

// silenceError explains an unknown job or node, and invalid options.
func silenceError(err error) error {
	if refusal, ok := errors.AsType[*api.Error](err); ok && refusal.StatusCode == http.StatusNotFound {
		return failf("%s", refusal.Message())
	}
	return queryError(err)
}

// noSuchSilence returns an error that suggests the commands for the existing silences.
func noSuchSilence(ctx context.Context, c *command, named api.Silence) error {
	silences, err := c.client.Silences(ctx)
	if err != nil {
		return err
	}
	f := failf("there is no silence of %s", silenceSubject(named))
	for _, s := range silences[:min(len(silences), listedItems)] {
		f = f.withHint("to end a different silence: %s", unsilenceLine(s))
	}
	for _, p := range laterPeriods(ctx, c) {
		if p.Kind == api.PlannedSilence && len(f.hints) < listedItems {
			f = f.withHint("to withdraw a planned silence: %s", withdrawLine(&p))
		}
	}
	return f
}

func warnOfSilence(c *command, result api.SilenceResult) {
	if result.Warning != "" {
		c.warnf("%s", result.Warning)
	}
	warnUnreached(c.Env, result.Unreached)
}
