package control

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/schollz/progressbar/v3"

	"github.com/yacron2/yacron2/agent/health"
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/command/base"
	"github.com/yacron2/yacron2/command/render"
	"github.com/yacron2/yacron2/command/view"
	"github.com/yacron2/yacron2/internal/lists"
)

// orderProgress prints the progress of an order: a bar and the failures on a terminal, and otherwise a line for each firing.
type orderProgress struct {
	*base.Command
	// bar is nil without a terminal. It covers the firings after the first `before`, so that it estimates the time from the
	// firings that it has seen.
	bar       *progressbar.ProgressBar
	before    int
	firings   int // the number of results so far, without dismissals
	announced map[api.OrderWait]bool
}

func newOrderProgress(c *base.Command, o *api.Order) *orderProgress {
	p := &orderProgress{Command: c, announced: make(map[api.OrderWait]bool)}
	if c.Terminal(c.Stdout) {
		if c.Flags.Given("follow") {
			p.before = o.Ended
		}
		p.bar = progressbar.NewOptions(max(1, o.Total-p.before), progressbar.OptionSetWriter(c.Stdout), progressbar.OptionSetWidth(30),
			progressbar.OptionClearOnFinish())
		p.bar.StartWithoutRender()
	}
	return p
}

// update prints what is new in an answer of the agent.
func (p *orderProgress) update(o *api.Order) {
	for _, r := range o.Results {
		if !r.IsDismissal {
			p.firings++
		}
		switch {
		case r.Result == api.ResultNotTried, r.IsDismissal:
		case p.bar == nil:
			p.Printf("[%d/%d] %s\n", p.firings, o.Total, resultLine(&r))
		case !r.IsGood():
			p.clear()
			p.Printf("%s\n", resultLine(&r))
		}
	}
	for _, wait := range o.Waiting {
		if wait.Firing = (api.Instant{}); !p.announced[wait] {
			p.announced[wait] = true
			p.clear()
			p.Hintf("%s waits: %s", jobOnHost(wait.Job, wait.Host), wait.Reason)
		}
	}
	if p.bar != nil && o.State == api.OrderRunning {
		_ = p.bar.Set(o.Ended - p.before) // As in Printf, the reader may have left.
		p.bar.Describe(fmt.Sprintf("%d of %s", o.Ended, render.Count(o.Total, "firing")))
	}
}

// clear removes the bar until the next update. p may be nil.
func (p *orderProgress) clear() {
	if p != nil && p.bar != nil {
		_ = p.bar.Clear()
	}
}

func jobOnHost(job, host string) string { return job + render.Prefixed(" on ", host) }

func orderText(o *api.Order) string { return render.Plain(health.OrderText(o)) }

func resultLine(r *api.OrderResult) string {
	return render.Plain(jobOnHost(r.Job, r.Host)) + "  " + render.Instant(r.Firing) + "  " + render.Plain(resultText(r))
}

func resultText(r *api.OrderResult) string {
	switch {
	case r.Run != nil:
		return view.WithErrorLine(view.ExitText(r.Run.Outcome, r.Run.ExitCode)+render.Prefixed(", took ", render.Seconds(r.Run.Duration)), r.Run.ErrorLine)
	case r.Result == api.ResultHasRun:
		return "has run"
	case r.Result == api.ResultPassedOver:
		return "has run without success, and is not repeated"
	case r.Start != nil && r.Start.State == api.StartFailed:
		return "was not started: " + r.Reason
	}
	return r.Result + render.Prefixed(": ", r.Reason)
}

// printOrderSummary says what an ended order has done, and what it has left.
func printOrderSummary(c *base.Command, o *api.Order) {
	counts := make(map[string]int)
	for _, r := range o.Results {
		counts[r.Result]++
	}
	if o.Kind == api.OrderRepair {
		c.Printf("Repaired %d of %s.\n", counts[api.ResultRepaired], render.Count(o.Total, "firing"))
	} else {
		c.Printf("Backfilled %d of %s.\n", counts[api.ResultSucceeded], render.Count(o.Total, "firing"))
	}
	for _, line := range [][2]string{{"No longer needed", api.ResultNotNeeded}, {"Done before", api.ResultHasRun}} {
		if n := counts[line[1]]; n > 0 {
			c.Printf("%s: %s.\n", line[0], render.Count(n, "firing"))
		}
	}
	for _, r := range o.Results {
		if r.IsDismissal {
			printDismissal(c, &r, "earlier firings")
		}
	}

	left := slices.DeleteFunc(slices.Clone(o.Results), func(r api.OrderResult) bool { return r.IsGood() || r.IsDismissal })
	c.PrintSection([]string{"JOB", "LEFT", "FIRST", "RESULT"}, lists.Map(byJob(left), func(results []api.OrderResult) []string {
		first := &results[0]
		return []string{jobOnHost(first.Job, first.Host), render.Count(len(results), "firing"), render.Instant(first.Firing), resultText(first)}
	}))
	if o.State == api.OrderGivenUp {
		c.Errorf("the order was given up, because %s", o.Reason)
	}
	if o.Command != "" && (o.State != api.OrderFinished || counts[api.ResultNotTried] > 0 && o.Kind != api.OrderRepair) {
		c.Hintf("to finish the work: %s", c.Addressed(o.Command))
	}
}

// byJob groups results by job and host, in the order of the names.
func byJob(results []api.OrderResult) [][]api.OrderResult {
	groups := lists.Group(results, func(r api.OrderResult) [2]string { return [2]string{r.Job, r.Host} })
	slices.SortFunc(groups, func(a, b []api.OrderResult) int {
		return cmp.Or(cmp.Compare(a[0].Job, b[0].Job), cmp.Compare(a[0].Host, b[0].Host))
	})
	return groups
}

// printDismissal prints the result of a dismissal. what says what it covers.
func printDismissal(c *base.Command, r *api.OrderResult, what string) {
	switch name := render.Plain(jobOnHost(r.Job, r.Host)); r.Result {
	case api.ResultDismissed:
		c.Printf("Dismissed the %s of %s.\n", what, name)
	case api.ResultLeft:
		c.Errorf("the %s of %s were not dismissed: %s", what, name, r.Reason)
	}
}
