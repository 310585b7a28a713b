package command

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"strings"
	"time"

	"github.com/yacron2/yacron2/api"
)

// maxSilence is the limit of the API.
const maxSilence = 90 * 24 * time.Hour

func silenceCommand(c *command) action {
	c.describe("Stop the alerts about some jobs or a host for a time", "[options] [PATTERN]", `
Silences the problems of the jobs whose names match the pattern, in which *
stands for any text. With -node, the pattern applies only to that host. -node
without a pattern covers the host's own problems, and its Local, EveryNode and
crontab jobs. A lost majority cannot be silenced.

onProblem does not send a silenced problem until the silence ends. yacron2
status still shows the problem, but does not fail because of it. The jobs keep
running, and their own hooks, such as onFailure, are not affected.

A new silence replaces one with the same pattern and node. -from plans a
silence that begins later, and replaces only one that has the same start.

Exit codes: 0 silenced, 1 the request failed, 2 invalid usage.`)
	period := periodFlags(c.flags, api.PlannedSilence, maxSilence)
	node := c.flags.String("node", "", "Silence only the problems on this `NODE`.")
	note := c.flags.String("note", "", "`TEXT` that explains the silence, shown by status.")
	by := c.flags.String("by", "", "`NAME` to record as the author of the silence, $USER by default.")
	c.formatFlag()
	return func(ctx context.Context) error {
		if err := c.checkSilenceTarget(*node); err != nil {
			return err
		}
		length, err := period.duration(c.Now())
		if err != nil {
			return err
		}
		author := cmp.Or(*by, c.Getenv("USER"))
		if period.isPlanned() {
			return c.planPeriod(ctx, api.PlannedPeriod{
				Kind: api.PlannedSilence, Match: c.job, Node: *node,
				From: api.At(*period.from), Until: api.At(period.from.Add(length)), Note: *note, By: author,
			})
		}
		result, err := c.client.Silence(ctx, api.SilenceRequest{Match: c.job, Node: *node, Seconds: new(length.Seconds()), Note: *note, By: author})
		if err != nil {
			return silenceError(err)
		}
		defer c.warnOfSilence(result)
		return c.show(result, nil, func() {
			c.printf("Silenced %s until %s.\n", plain(silenceSubject(c.job, *node)), instantText(result.Silence.Until))
			c.printf("To end the silence early: %s\n", plain(unsilenceLine(*result.Silence)))
		})
	}
}

func unsilenceCommand(c *command) action {
	c.describe("End a silence early", "[options] [PATTERN]", `
Ends the silence that was created with the same pattern and -node. onProblem
then sends the problems that are still open. yacron2 status lists the silences.

A planned silence that has begun ends in the same way. To withdraw a later one,
give its start with -from.

Exit codes: 0 ended, 1 the request failed or there is no such silence,
2 invalid usage.`)
	node := c.flags.String("node", "", "The `NODE` of the silence.")
	from := withdrawFlag(c.flags, api.PlannedSilence)
	return func(ctx context.Context) error {
		if err := c.checkSilenceTarget(*node); err != nil {
			return err
		}
		planned := api.PlannedPeriod{Kind: api.PlannedSilence, Match: c.job, Node: *node, From: api.At(*from)}
		if !from.IsZero() {
			return c.withdrawPeriod(ctx, planned)
		}
		result, err := c.client.Unsilence(ctx, c.job, *node)
		if api.StatusOf(err) == http.StatusNotFound {
			return c.noSuchSilence(ctx, *node)
		}
		if err != nil {
			return silenceError(err)
		}
		c.printf("Ended the silence of %s.\n", plain(silenceSubject(c.job, *node)))
		c.warnOfSilence(result)
		c.noteLaterPeriods(ctx, planned)
		return nil
	}
}

// checkSilenceTarget also rejects empty values, so that an unset shell variable cannot widen a silence.
func (c *command) checkSilenceTarget(node string) error {
	switch {
	case len(c.args) > 0 && c.job == "":
		return usagef("the pattern is empty")
	case c.flags.given("node") && node == "":
		return usagef("-node is empty")
	case c.job == "" && node == "":
		return usagef("specify a job name pattern, -node or both")
	}
	return nil
}

// silenceError explains an unknown job or node, and invalid options.
func silenceError(err error) error {
	if refusal, ok := errors.AsType[*api.Error](err); ok && refusal.StatusCode == http.StatusNotFound {
		return failf("%s", refusal.Message())
	}
	return queryError(err)
}

// noSuchSilence returns an error that suggests the commands for the existing silences.
func (c *command) noSuchSilence(ctx context.Context, node string) error {
	silences, err := c.client.Silences(ctx)
	if err != nil {
		return err
	}
	f := failf("there is no silence of %s", silenceSubject(c.job, node))
	for _, s := range silences[:min(len(silences), listedItems)] {
		f = f.withHint("to end a different silence: %s", unsilenceLine(s))
	}
	for _, p := range c.laterPeriods(ctx) {
		if p.Kind == api.PlannedSilence && len(f.hints) < listedItems {
			f = f.withHint("to withdraw a planned silence: %s", withdrawLine(&p))
		}
	}
	return f
}

func (c *command) warnOfSilence(result api.SilenceResult) {
	if result.Warning != "" {
		c.warnf("%s", result.Warning)
	}
	warnUnreached(c.Env, result.Unreached)
}

// silenceSubject names what a silence covers.
func silenceSubject(match, node string) string {
	if match == "" {
		return "node " + node
	}
	return match + prefixed(" on ", node)
}

// unsilenceLine returns the command line that ends a silence.
func unsilenceLine(s api.Silence, options ...string) string {
	words := append([]string{"yacron2", "unsilence"}, options...)
	if s.Node != "" {
		words = append(words, "-node", s.Node)
	}
	if strings.HasPrefix(s.Match, "-") {
		words = append(words, "--")
	}
	if s.Match != "" {
		words = append(words, s.Match)
	}
	return shellJoin(words...)
}

func silenceRow(s api.Silence) []string {
	return []string{silenceSubject(s.Match, s.Node), instantText(s.Until), s.By, s.Note}
}
