package control

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"time"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/command/base"
	"github.com/yacron2/yacron2/command/render"
	"github.com/yacron2/yacron2/internal/shell"
)

// This file finds the run of a start whose answer was lost. The start is never sent again, because the job may be running.

// errStartUnknown means that a job may or may not have started.
var errStartUnknown = errors.New("it is not known whether the job has started")

// ping returns nil if the connected agent can reach a node, which may be "" for the agent itself. It asks for the output of
// a run that does not exist, because that request takes the same path as a start and changes nothing.
func (c *jobRun) ping(ctx context.Context, node string) error {
	_, err := untilSilent(ctx, func(api.LogLine) error { return nil }, func(ctx context.Context, take lineTaker) (api.LogEnd, error) {
		return c.Client.RunLogs(ctx, c.Job, "none", node, take)
	})
	if node == "" && api.StatusOf(err) == http.StatusNotFound {
		return nil
	}
	return err
}

// startNow starts the job on a node, outside of any firing. reachable says that ping has just succeeded, so that a failed
// request may have arrived there. In that case, startNow looks for the run.
func (c *jobRun) startNow(ctx context.Context, node string, reachable bool) (start api.Start, err error) {
	if err := ctx.Err(); err != nil {
		return start, err
	}

	// An interrupt must not abandon the request, because the response says whether the job has started.
	key := newKey()
	start, err = c.Client.StartWithKey(context.WithoutCancel(ctx), c.Job, node, key, c.set)
	if err == nil || !reachable || !base.MayRecover(err) {
		return start, err
	}

	place := cmp.Or(node, c.Client.Address())
	c.printWarning("the start on %s was not confirmed: looking for its run", place)
	if start, ok := c.findStart(ctx, node, key); ok {
		return start, nil
	}
	history := shell.Command("job history", c.Job, render.OptionWords("-node", node)...)
	return start, fmt.Errorf("%w on %s, so the result is unknown (%s shows the runs): %s",
		errStartUnknown, place, history, c.Explain(err).Text)
}

// findStart waits until a node answers, and returns the run that has a key. A node of version 0.12 does not store keys.
func (c *jobRun) findStart(ctx context.Context, node, key string) (start api.Start, ok bool) {
	var pause base.RetryPause
	giveUp := c.Now().Add(hostPatience)
	for answered := false; c.Now().Before(giveUp) && pause.Sleep(ctx) == nil; {
		why, err := c.Client.OnNode(node).AllNodes().Why(ctx, c.Job, time.Time{})
		for _, r := range why.Running {
			why.Runs = append(why.Runs, api.Run{ID: r.ID, Node: r.Node, Key: r.Key})
		}
		if i := slices.IndexFunc(why.Runs, func(r api.Run) bool { return r.Key == key }); i >= 0 {
			return api.Start{State: api.StartStarted, Node: why.Runs[i].Node, RunID: why.Runs[i].ID}, true
		}

		answers := err == nil && c.ping(ctx, node) == nil
		switch {
		case answers && !answered:
			giveUp = c.Now().Add(recordTimeout)
		case !answers && answered:
			giveUp = c.Now().Add(hostPatience)
		}
		answered = answers
	}
	return start, false
}
