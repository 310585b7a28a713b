package httpapi

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/yacron2/yacron2/agent/audit/trail"
	"github.com/yacron2/yacron2/agent/drain"
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/scheduler/history"
)

// drainTimeout is how long a change of the drained nodes waits for the cluster's store. At a round trip of 100 ms,
// five changes at once can take five seconds.
const drainTimeout = 15 * time.Second

// drain takes a node out of service.
func (h *clusterRoutes) drain(w response, r *http.Request) error {
	view, node, err := h.drainTarget(r, false)
	if err != nil {
		return err
	}
	if jobs := h.jobsThatNeed(view, node); len(jobs) > 0 && !view.Drained(node) && r.URL.Query().Get("force") != "true" {
		if len(jobs) > 5 {
			jobs = append(jobs[:5], fmt.Sprintf("and %d more", len(jobs)-5))
		}
		return conflict(fmt.Sprintf("%s is the last node that can run %s: use -force to drain it anyway; it then keeps starting these jobs while it is up",
			node, strings.Join(jobs, ", ")))
	}
	return h.changeDrains(w, r, trail.ActionDrain, node, func(ctx context.Context) error { return h.drains.Drain(ctx, node, tokenOf(r).name) })
}

// undrain puts a node back into service.
func (h *clusterRoutes) undrain(w response, r *http.Request) error {
	_, node, err := h.drainTarget(r, true)
	if err != nil {
		return err
	}
	return h.changeDrains(w, r, trail.ActionUndrain, node, func(ctx context.Context) error { return h.drains.Undrain(ctx, node) })
}

// drainTarget returns the node that a request names, by default this one. To undo a drain, it need not be known.
func (h *clusterRoutes) drainTarget(r *http.Request, undo bool) (*election.View, string, error) {
	view := h.local.View()
	switch {
	case !h.local.Elects():
		return nil, "", conflict("a node cannot be drained without leader election, because no other node would take over: use yacron2 pause -all")
	case view == nil:
		return nil, "", unavailable("this agent's cluster is not running")
	}
	node := cmp.Or(r.URL.Query().Get("node"), view.NodeName())
	if view.State().Barred != "" && h.local.Members.Status().NoVote != "" {
		return nil, "", conflict("a node without a vote cannot be drained or drain other nodes: it runs only EveryNode jobs")
	}
	if !view.Knows(node) && !(undo && view.Drained(node)) {
		return nil, "", bareError(http.StatusNotFound, "no node "+quoteName(node)+" is known: see yacron2 members")
	}
	return view, node, nil
}

// jobsThatNeed returns the jobs that only one node can take.
func (h *clusterRoutes) jobsThatNeed(view *election.View, node string) (names []string) {
	for _, job := range h.local.Config().Jobs {
		if job.Enabled && job.ClusterPolicy != election.EveryNode && job.Admitted(view).NeedsNode(node, job.Name, job.Nodes) {
			names = append(names, job.Name)
		}
	}
	return names
}

func (h *clusterRoutes) changeDrains(w response, r *http.Request, action, node string, change func(context.Context) error) error {
	ctx, cancel := context.WithTimeout(r.Context(), drainTimeout)
	defer cancel()
	err := change(ctx)
	if errors.Is(err, drain.ErrTooMany) {
		return conflict(err.Error())
	} else if err != nil {
		err = unconfirmed("the cluster has not confirmed the change, which may still take effect: " + err.Error())
	}
	if h.actions.record(r, api.Action{Action: action, Target: node}, err); err != nil {
		return err
	}
	return w.json(api.DrainResult{Node: node, Drained: h.apiDrains(r)})
}

// apiDrains returns the drained nodes.
func (h *clusterRoutes) apiDrains(r *http.Request) []api.Drain {
	return each(h.drains.Entries(), func(e drain.Entry) api.Drain {
		d := api.Drain{Node: e.Node, Since: api.At(e.Since), By: e.By, Done: e.Done}
		if !e.Done {
			d.Running = slices.DeleteFunc(h.jobsDelaying(e), func(job string) bool { return !tokenOf(r).sees(job) })
		}
		return d
	})
}

// jobsDelaying returns the sorted names of the jobs that a drain waits for, including the node's own jobs. A drained
// node still starts some jobs, and rarely waits for those runs, so they are named only if no earlier run is left.
func (h *clusterRoutes) jobsDelaying(e drain.Entry) []string {
	runs := slices.DeleteFunc(h.history.ClusterStarted(), func(run history.Run) bool { return run.Node != e.Node })
	earlier := slices.DeleteFunc(slices.Clone(runs), func(run history.Run) bool { return run.StartedAt.After(e.Since) })
	if len(earlier) > 0 {
		runs = earlier
	}
	names := each(runs, func(run history.Run) string { return run.Job })
	slices.Sort(names)
	return slices.Compact(names)
}
