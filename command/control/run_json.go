package control

import (
	"cmp"
	"context"
	"io"
	"slices"
	"time"

	"github.com/yacron2/yacron2/api"
)

// StartResult is the JSON output of "run" for one node or firing.
type StartResult struct {
	Job string `json:"job,omitempty"` // unless a single job is named
	api.Start
	Run    *api.Run `json:"run,omitempty"`    // if the command has waited for the end
	Result string   `json:"result,omitempty"` // only with -batch
}

// executeAsJSON is executeSelection with -format=json. It prints a list if the options can start several runs.
func (c *jobRun) executeAsJSON(ctx context.Context) error {
	stdout := c.Stdout
	backfills := !c.from.IsZero()
	c.Stdout = io.Discard
	if c.wait || backfills || c.batch > 0 {
		c.Stdout = c.Stderr // for the job's output and the progress
	}
	c.results = []StartResult{} // never null in JSON
	err := c.executeSelection(ctx)
	c.Stdout = stdout
	switch {
	case c.detach && c.order.ID != "":
		return cmp.Or(c.JSON(c.order, "  "), err)
	case len(c.results) == 0 && err != nil:
		return err
	case c.several || backfills || !c.namesOneJob():
		return cmp.Or(c.JSON(c.results, "  "), err)
	}
	return cmp.Or(c.JSON(c.results[0], "  "), err)
}

// recordStart adds the response to a request for a node or a firing to the results. err is the error of the request.
func (c *jobRun) recordStart(node string, firing time.Time, start api.Start, err error) {
	if err != nil {
		start = api.Start{State: api.StartFailed, Node: node, Code: api.CodeOf(err), Reason: err.Error()}
	}
	if start.Firing.IsZero() {
		start.Firing = api.At(firing)
	}
	c.results = append(c.results, StartResult{Start: start})
}

// recordEnd adds the record of a run to the result of its start.
func (c *jobRun) recordEnd(run *api.Run) {
	c.output.Lock()
	defer c.output.Unlock()
	if i := slices.IndexFunc(c.results, func(r StartResult) bool { return r.RunID == run.ID }); i >= 0 {
		c.results[i].Run = run
	}
}
