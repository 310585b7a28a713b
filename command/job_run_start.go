package command

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"time"

	"github.com/yacron2/yacron2/api"
)

// This file finds the run of a start whose answer was lost. The start is never sent again, because the job may be running.

// errStartUnknown means that a job may or may not have started.
var errStartUnknown = errors.New("it is not known whether the job has started")

// ping returns nil if the connected agent can reach a node, which may be "" for the agent itself. It asks for the output of
// a run that does not exist, because that request takes the same path as a start and changes nothing.
func (c *jobRun) ping(ctx context.Context, node string) error {
	_, err := c.client.RunLogs(ctx, c.job, "none", node, func(api.LogLine) error { return nil })
	if node == "" && api.StatusOf(err) == http.StatusNotFound {
		return nil
	}
	return err
}

// startNow starts the job on a node, outside of any firing. reachable says that ping has just succeeded, so that a failed
// request may have arrived there. In that case, startNow looks for the run.
func (c *jobRun) startNow(ctx context.Context, node string, reachable bool) (start api.Start, err error) {
	asked := c.Now()
	// An interrupt must not abandon the request, because the response says whether the job has started.
	request := context.WithoutCancel(ctx)
	if len(c.set) > 0 || node != "" {
		start, err = c.client.StartWith(request, c.job, node, c.set)
	} else {
		start, err = c.client.StartRun(request, c.job)
	}
	if err == nil || !reachable || !mayRecover(err) {
		return start, err
	}

	place := cmp.Or(node, c.client.Address())
	c.printWarning("the start on %s was not confirmed: looking for its run", place)
	if start, ok := c.findStart(ctx, node, asked); ok {
		return start, nil
	}
	return start, fmt.Errorf("%w on %s: %s", errStartUnknown, place, c.explain(err).text)
}

// findStart waits until a node answers, and returns the run that the node has started for a request.
func (c *jobRun) findStart(ctx context.Context, node string, asked time.Time) (start api.Start, ok bool) {
	var pause retryPause
	giveUp := c.Now().Add(hostPatience)
	for answered := false; c.Now().Before(giveUp) && pause.sleep(ctx) == nil; {
		why, err := c.client.OnNode(node).AllNodes().Why(ctx, c.job, time.Time{})
		if start, ok := manualStartIn(&why, cmp.Or(node, why.Node), asked); ok {
			return start, true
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

// manualStartIn returns the newest run that was started manually on a node since a time, outside of any firing.
func manualStartIn(why *api.Why, node string, since time.Time) (start api.Start, ok bool) {
	var newest time.Time
	consider := func(r api.RunningRun, earliest time.Time) {
		matches := r.Node == node && r.Trigger == "manual" && r.Firing.IsZero()
		if matches && !r.StartedAt.Before(earliest) && r.StartedAt.After(newest) {
			start = api.Start{State: api.StartStarted, Node: node, RunID: r.ID}
			newest = r.StartedAt.Time
		}
	}
	for _, r := range why.Running {
		consider(r, since.Add(-clockMargin))
	}
	for _, r := range why.Runs { // Allowing for clockMargin could report the result of an earlier start.
		consider(api.RunningRun{ID: r.ID, Node: r.Node, Trigger: r.Trigger, Firing: r.Firing, StartedAt: r.StartedAt}, since)
	}
	return start, !newest.IsZero()
}
