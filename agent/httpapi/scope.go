package httpapi

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"

	"github.com/yacron2/yacron2/agent/config"
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/scheduler"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/run"
)

// Records gives access to the runs and jobs of other nodes.
type Records interface {
	// Output returns the tail of the output of a run on any node.
	Output(ctx context.Context, run history.Run) ([]history.Line, error)
	// Pause pauses a job on all nodes, or resumes it there if over is true. unreached names
	// the nodes that do not know of it yet.
	Pause(ctx context.Context, pause history.Pause, over bool) (unreached []string, err error)
	// Differences returns how the jobs of another node differ from those of this one.
	Differences(ctx context.Context, node string) (config.JobDifferences, error)
	// Order lets another node start or cancel a job.
	Order(ctx context.Context, node string, o Order) (api.Start, error)
	// Tail returns the next lines of a run on a node, which may be this one.
	Tail(ctx context.Context, node string, t Tail) (TailLines, error)
	// Search returns runs of all nodes whose output has a text, with the first such line.
	Search(ctx context.Context, text string) []Found
}

// Found is a line of output that matches a search.
type Found struct {
	Job  string       `json:"job"`
	Run  string       `json:"run"`
	Node string       `json:"node"`
	Line history.Line `json:"line"`
}

// recorded returns the ended runs of a job and what was missed, on this node or on all.
func (h *handler) recorded(job string, cluster bool) (runs []api.Run, missed []api.Missed) {
	ended, skipped := h.History.Runs(job), h.History.Missed(job, shownMissed)
	if cluster {
		ended, skipped = h.History.ClusterRuns(job, shownRuns), h.History.ClusterMissed(job, shownMissed)
	}
	for _, r := range ended {
		runs = append(runs, apiRun(r))
	}
	for _, m := range skipped {
		out := apiMissed(m)
		if cluster {
			out.Node = m.Node
		}
		missed = append(missed, out)
	}
	return runs, missed
}

// jobRuns has the runs that the entries of jobs show: those of this node, or of all.
type jobRuns struct {
	History
	cluster   bool
	reachable func(node string) bool // nil with node scope
}

// recent returns the last n finished runs of a job, oldest first.
func (c jobRuns) recent(job string, n int) []history.Run {
	if c.cluster {
		return c.ClusterRuns(job, n)
	}
	return c.RecentRuns(job, n)
}

// addProblems adds missed firings and failures on any node to a job's entry. everywhere is true if
// the job runs on every node.
func (c jobRuns) addProblems(out *api.Job, everywhere bool) {
	out.Missed = c.lastMissed(out)
	var failed history.Run
	for _, r := range c.ClusterRuns(out.Name, 1) {
		failed = r
	}
	if everywhere {
		newest := make(map[string]history.Run)
		for _, r := range c.ClusterRuns(out.Name, shownRuns) {
			newest[r.Node] = r
		}
		for _, node := range slices.Sorted(maps.Keys(newest)) {
			if r := newest[node]; r.Outcome == history.Failure {
				out.FailingOn = append(out.FailingOn, node)
				failed = r
			}
		}
	}
	if failed.Outcome == history.Failure {
		lines, _ := c.Output(out.Name, failed.ID) // what cannot be read is left out
		out.LastError = lastError(lines)
	}
}

// lastMissed returns the newest missed firing of a job, nil if the job has run since.
func (c jobRuns) lastMissed(job *api.Job) *api.Missed {
	for _, m := range slices.Backward(c.ClusterMissed(job.Name, shownHistory)) {
		since := func(at api.Instant) bool { return at.After(m.Firing) }
		switch {
		case job.LastRun != nil && since(job.LastRun.StartedAt),
			slices.ContainsFunc(job.RunningOn, func(r api.RunningRun) bool { return since(r.StartedAt) }):
			return nil
		case m.Code == scheduler.CodeRunning || m.Code == scheduler.CodeCovered || m.Code == scheduler.CodeRemoved:
			continue // nothing is lost
		}
		missed := apiMissed(m)
		missed.Node = m.Node
		return &missed
	}
	return nil
}

// maxError is how many characters of the last line of a failed run are shown.
const maxError = 300

// lastError returns the last line that a run has printed, if possible on the standard error output.
func lastError(lines []history.Line) (text string) {
	for _, line := range slices.Backward(lines) {
		trimmed := strings.TrimSpace(line.Text)
		if trimmed == "" {
			continue
		}
		if line.Stream == run.StderrName {
			text = trimmed
			break
		}
		text = cmp.Or(text, trimmed)
	}
	if runes := []rune(text); len(runes) > maxError {
		return string(runes[:maxError]) + " …"
	}
	return text
}

// runsOf returns the runs of this node or of the cluster.
func (h *handler) runsOf(cluster bool) jobRuns {
	if !cluster {
		return jobRuns{History: h.History}
	}
	view, reached := h.view(), map[string]bool{h.Node(): true}
	if view != nil {
		for _, p := range view.Peers() {
			if p.Status.Fresh() {
				reached[p.NodeName] = true
			}
		}
	}
	unknown := view != nil && view.Lease() != nil // the nodes of a lease do not ask each other
	return jobRuns{History: h.History, cluster: true, reachable: func(node string) bool { return unknown || reached[node] }}
}

// runningOn returns the active runs of a job on all nodes; nil with node scope.
func (c jobRuns) runningOn(job string) (list []api.RunningRun) {
	if !c.cluster {
		return nil
	}
	for _, r := range c.Running(job) {
		list = append(list, api.RunningRun{
			ID: r.ID, Node: r.Node, StartedAt: api.At(r.StartedAt), Trigger: r.Trigger, Attempt: r.Attempt, By: r.By, Firing: api.At(r.Firing),
			Unreachable: !c.reachable(r.Node),
		})
	}
	return list
}
