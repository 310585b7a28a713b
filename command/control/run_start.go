package control

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"sync"
	"time"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/command/base"
	"github.com/yacron2/yacron2/command/lookup"
	"github.com/yacron2/yacron2/command/render"
	"github.com/yacron2/yacron2/command/view"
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
	var search startSearch
	if reachable {
		search = c.prepareSearch(ctx, node)
	}
	if err := ctx.Err(); err != nil {
		return start, err
	}

	// An interrupt must not abandon the request, because the response says whether the job has started.
	request := context.WithoutCancel(ctx)
	if len(c.set) > 0 || node != "" {
		start, err = c.Client.StartWith(request, c.Job, node, c.set)
	} else {
		start, err = c.Client.StartRun(request, c.Job)
	}
	if err == nil || !reachable || !base.MayRecover(err) {
		return start, err
	}

	place := cmp.Or(node, c.Client.Address())
	c.printWarning("the start on %s was not confirmed: looking for its run", place)
	if start, ok := c.findStart(ctx, search); ok {
		return start, nil
	}
	history := shell.Command("job history", c.Job, render.OptionWords("-node", node)...)
	return start, fmt.Errorf("%w on %s, so the result is unknown (%s shows the runs): %s",
		errStartUnknown, place, history, c.Explain(err).Text)
}

// startSearch holds what is known about a start before its request is sent.
type startSearch struct {
	node    string // "": that of the connected agent
	asked   time.Time
	earlier map[string]bool // the IDs of the runs that existed then; nil if the agent did not list them
}

// prepareSearch notes the existing runs. Start times alone cannot tell them from a new run, because clocks differ.
func (c *jobRun) prepareSearch(ctx context.Context, node string) startSearch {
	why, err := c.Client.OnNode(node).AllNodes().Why(ctx, c.Job, time.Time{})
	search := startSearch{node: node, asked: c.Now()}
	if err == nil {
		search.earlier = make(map[string]bool)
		for _, r := range runsIn(&why) {
			search.earlier[r.ID] = true
		}
	}
	return search
}

// runsIn returns the ended and the active runs. An active run has no outcome and no values.
func runsIn(why *api.Why) []api.Run {
	runs := slices.Clone(why.Runs)
	for _, r := range why.Running {
		runs = append(runs, api.Run{ID: r.ID, Node: r.Node, Trigger: r.Trigger, Firing: r.Firing, StartedAt: r.StartedAt})
	}
	return runs
}

// candidates returns the runs that the request may have started, regardless of their values.
func (s *startSearch) candidates(why *api.Why) []api.Run {
	return slices.DeleteFunc(runsIn(why), func(r api.Run) bool {
		isSameKind := r.Node == cmp.Or(s.node, why.Node) && r.Trigger == "manual" && r.Firing.IsZero()
		isEarlier := s.earlier[r.ID] || r.StartedAt.Before(s.asked.Add(-lookup.ClockMargin))
		return !isSameKind || isEarlier
	})
}

// findStart waits until a node answers, and returns the run that the node has started for a request. That run must be the
// only candidate, and must have the requested values. The API shows them only after the end of the run, so findStart
// waits for that too.
func (c *jobRun) findStart(ctx context.Context, search startSearch) (start api.Start, ok bool) {
	var pause base.RetryPause
	var announce sync.Once
	giveUp := c.Now().Add(hostPatience)
	for answered := false; c.Now().Before(giveUp) && pause.Sleep(ctx) == nil; {
		why, err := c.Client.OnNode(search.node).AllNodes().Why(ctx, c.Job, time.Time{})
		runs := search.candidates(&why)
		if search.earlier != nil && len(runs) == 1 && hasEndedWith(&runs[0], c.set) {
			return api.Start{State: api.StartStarted, Node: runs[0].Node, RunID: runs[0].ID}, true
		}

		answers := err == nil && c.ping(ctx, search.node) == nil
		active := slices.IndexFunc(runs, func(r api.Run) bool { return r.Outcome == "" })
		switch {
		case answers && active >= 0:
			run := runs[active]
			announce.Do(func() { c.printWarning("run %s on %s may be that run: waiting for its end", run.ID, run.Node) })
			giveUp = c.Now().Add(recordTimeout)
		case answers && !answered:
			giveUp = c.Now().Add(recordTimeout)
		case !answers && answered:
			giveUp = c.Now().Add(hostPatience)
		}
		answered = answers
	}
	return start, false
}

// hasEndedWith reports whether a run has ended, and is known to have had exactly the values in set. The record of a lost
// run proves neither, because a different node may have written it.
func hasEndedWith(run *api.Run, set map[string]string) bool {
	if run.Outcome == "" || run.Outcome == api.OutcomeLost {
		return false
	}
	values := view.StartValues(run)
	return len(values.Unknown) == 0 && maps.Equal(values.Set, set)
}
