package query

import (
	"bufio"
	"context"
	"fmt"
	"net/http"
	"slices"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/command/base"
	"github.com/yacron2/yacron2/command/render"
	"github.com/yacron2/yacron2/internal/jobset"
	"github.com/yacron2/yacron2/internal/version"
)

// This file has the part of logs that lists lines from many runs.

// The default and the largest value of -n.
const defaultHits, maxHits = 100, 1000

func (c *jobLogs) searchFlags() {
	c.AddSelection()
	c.Flags.StringVar(&c.query.Text, "grep", "", "List only the lines that contain this `TEXT`, ignoring case. It is not a regular expression.")
	periodFilter(c.Flags, &c.query.From, &c.query.To, c.Now, "List the lines that were printed from this `TIME` on, such as 2h (ago) or yesterday.",
		"List the lines that were printed before this `TIME`.")
	c.Flags.IntVar(&c.query.Limit, "n", defaultHits, "List the newest `COUNT` lines: 100 by default, and 1,000 at most.")
}

// searches reports whether the command line asks for lines of many runs, instead of the output of one run.
func (c *jobLogs) searches(ctx context.Context) bool {
	if slices.ContainsFunc([]string{"grep", "from", "to", "n", "label"}, c.Flags.Given) || len(c.Args) > 1 {
		return true
	}
	if len(c.Args) == 0 || !jobset.IsPattern(c.Args[0]) {
		return false
	}
	named, _ := c.Client.AllNodes().QueryJobs(ctx, api.JobQuery{Name: c.Args[0], Brief: true}) // The next request reports an error.
	return len(named) == 0                                                                     // The name of a job can contain *.
}

// search prints the newest lines that the options select, oldest first.
func (c *jobLogs) search(ctx context.Context) error {
	q := c.query
	switch {
	case c.follow || c.Flags.Given("run"):
		return base.Usagef("-f and -run need one job, and cannot be combined with -grep, -from, -to, -n or -label")
	case c.NodeOnly:
		return base.Usagef("a search covers all nodes: select one with -node instead of -cluster=false")
	case q.Limit < 1 || q.Limit > maxHits:
		return base.Usagef("-n=%d: must be 1 to %d", q.Limit, maxHits)
	case c.failed:
		q.Status = []string{api.OutcomeFailure, api.OutcomeLost}
	}
	q.Selection, q.Node = c.APISelection(), c.node
	result, err := c.Client.SearchLines(ctx, q)
	if err != nil {
		return c.explainSearchError(ctx, err)
	}
	if err := c.printHits(result.Found); err != nil {
		return err
	}
	for _, omission := range result.Omissions {
		c.Warnf("the result is incomplete: %s", omission)
	}
	switch {
	case len(result.Found) == 0 && len(result.Omissions) > 0:
		c.Hintf("no lines were found in the output that could be searched, but the rest may have some")
	case len(result.Found) == 0:
		warnIfNoJobMatches(ctx, c.Command)
		c.Hintf("no lines were found")
	case result.More && !c.Flags.Given("n"):
		c.Hintf("these are the newest %d lines; for older ones, raise -n or add -to", q.Limit)
	}
	return nil
}

// explainSearchError recognises an agent of 0.12, which refuses the request because it lacks the parameter text.
func (c *jobLogs) explainSearchError(ctx context.Context, err error) error {
	if api.StatusOf(err) != http.StatusBadRequest {
		return err
	}
	if agent, _ := c.Client.Version(ctx); version.Before(agent, "0.13") {
		return base.Failf("the agent has version %s, and a search needs 0.13", agent)
	}
	return base.QueryError(err)
}

// printHits prints each line after its time, job, node and run.
func (c *jobLogs) printHits(newestFirst []api.FoundLine) error {
	style := c.Style()
	var jobWidth, nodeWidth int
	for _, hit := range newestFirst {
		jobWidth, nodeWidth = max(jobWidth, len(hit.Job)), max(nodeWidth, len(hit.Node))
	}
	escapes := !c.raw && c.Terminal(c.Stdout)
	out := bufio.NewWriter(c.Stdout)
	for _, hit := range slices.Backward(newestFirst) {
		text := hit.Line + render.If(hit.Shortened, " [shortened]")
		if escapes {
			text = render.EscapeControls(text)
		}
		_, _ = fmt.Fprintf(out, "%s  %-*s  %-*s  %s  %s\n", render.Instant(hit.At), jobWidth, render.Plain(hit.Job), nodeWidth, render.Plain(hit.Node), render.Plain(style.RunID(hit.RunID)), text)
	}
	return out.Flush()
}
