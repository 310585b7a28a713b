package httpapi

import (
	"cmp"
	"maps"
	"net/http"
	"slices"
	"strings"

	"github.com/yacron2/yacron2/agent/health"
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/scheduler"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/run"
)

// jobRuns reads the history of this node or, with cluster scope, of all nodes.
type jobRuns struct {
	History
	cluster bool
	node    string // the name of this one
	alone   bool   // no cluster is configured

	// The rest is set only with cluster scope.
	outsiders     []string // see roster.Node.Outsiders
	reachable     func(node string) bool
	heartbeatLost func(history.Run) bool // see Cluster
	dispute       *health.Dispute        // see judgedRuns
	cutOff        string                 // see judgedRuns
}

// scopedRuns returns the runs of this node or of the cluster.
func scopedRuns(local localNode, records History, cluster bool) jobRuns {
	if !cluster {
		return jobRuns{History: records, node: local.name(), alone: local.config().Cluster == nil}
	}
	view, reached := local.view(), map[string]bool{local.name(): true}
	if view != nil {
		for _, p := range view.Peers() {
			if p.Status.Fresh() {
				reached[p.NodeName] = true
			}
		}
	}
	outsiders := local.members.Outsiders()
	for _, node := range outsiders {
		reached[node] = true
	}
	unknown := view != nil && view.Lease() != nil // the nodes of a lease do not ask each other
	return jobRuns{
		History: records, cluster: true, node: local.name(), alone: local.config().Cluster == nil, outsiders: outsiders,
		heartbeatLost: local.cluster.HeartbeatLost, reachable: func(node string) bool { return unknown || reached[node] },
	}
}

// recent returns the last n finished runs of a job, oldest first.
func (c jobRuns) recent(job string, n int) []history.Run {
	if c.cluster {
		return history.LatestLast(c.ClusterRuns(job, n))
	}
	return history.LatestLast(c.RecentRuns(job, n))
}

// recorded returns the finished runs and the missed firings of a job.
func (c jobRuns) recorded(job string) ([]api.Run, []api.Missed) {
	if c.cluster {
		return each(c.recent(job, shownRuns), apiRun), each(c.ClusterMissed(job, shownMissed), apiClusterMissed)
	}
	return each(c.Runs(job), apiRun), each(c.Missed(job, shownMissed), apiMissed)
}

// runningOn returns the active runs of a job on all nodes; nil with node scope.
func (c jobRuns) runningOn(job string) []api.RunningRun {
	if !c.cluster {
		return nil
	}
	return each(c.Running(job), c.apiRunning)
}

func (c jobRuns) apiRunning(r history.Run) api.RunningRun {
	return api.RunningRun{
		ID: r.ID, Node: r.Node, StartedAt: api.At(r.StartedAt), Trigger: r.Trigger, Attempt: r.Attempt, By: r.By, Firing: api.At(r.Firing),
		Unreachable: !c.reachable(r.Node) || c.heartbeatLost(r),
	}
}

// addProblems adds missed firings and failures on any node to a job's entry. everywhere is true if
// the job runs on every node.
func (c jobRuns) addProblems(out *api.Job, everywhere bool, view *election.View) {
	out.Missed = c.lastMissed(out)
	var failed string // the ID of a run
	if out.LastRun != nil && out.LastRun.Outcome == api.OutcomeFailure {
		failed = out.LastRun.ID
	}
	if everywhere {
		recent := c.recent(out.Name, shownRuns)
		nodes := each(recent, func(r history.Run) string { return r.Node })
		slices.Sort(nodes)
		out.RanOn = slices.Compact(nodes)
		failing := c.failingNodes(recent, out.Nodes, view)
		out.FailingOn = slices.Sorted(maps.Keys(failing))
		for _, node := range out.FailingOn {
			failed = failing[node].ID
		}
	}
	if failed != "" {
		lines, _ := c.Output(out.Name, failed) // what cannot be read is left out
		out.LastError = lastError(lines)
	}
}

// leftOut reports whether a view, which may be nil, shows that a node no longer runs a job.
func (c jobRuns) leftOut(view *election.View, node string, nodes election.Selector) bool {
	switch {
	case view == nil:
		return false
	case node == view.NodeName():
		return !nodes.Matches(node, view.State().Tags)
	case scheduler.Removed(view, node) && !c.reachable(node):
		return true
	}
	return slices.ContainsFunc(view.Peers(), func(p election.Peer) bool {
		return p.NodeName == node && p.Status.Fresh() && !nodes.Matches(node, p.Tags)
	})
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
		return new(apiClusterMissed(m))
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

// duration returns how long a run took in seconds, nil if that is unknown.
func duration(r history.Run) *float64 {
	if took, ok := r.Duration(); ok {
		return new(took.Seconds())
	}
	return nil
}

func apiRun(r history.Run) api.Run {
	out := api.Run{
		Outcome:    string(r.Outcome),
		ExitCode:   r.ExitCode,
		StartedAt:  api.At(r.StartedAt),
		FinishedAt: api.At(r.FinishedAt),
		Duration:   duration(r),
		FailReason: api.NullString(r.FailReason),
		Cause:      r.Cause(),
		ID:         r.ID,
		Firing:     api.At(r.Firing),
		Trigger:    r.Trigger,
		Attempt:    r.Attempt,
		Node:       r.Node,
		By:         r.By,
		Notes:      r.Notes,
		Version:    r.Version,

		RetryAt:     api.At(r.RetryAt),
		MaxRSSBytes: r.MaxRSS,
	}
	out.OutputLines, _ = r.Printed()
	if cpu := r.UserCPU + r.SystemCPU; cpu > 0 {
		out.CPUSeconds = new(cpu.Seconds())
	}
	return out
}

func apiMissed(m history.Missed) api.Missed {
	return api.Missed{Firing: api.At(m.Firing), At: api.At(m.At), Code: m.Code, Reason: m.Reason, First: api.At(m.First), Count: m.Count}
}

// apiClusterMissed is apiMissed with the node that recorded it.
func apiClusterMissed(m history.Missed) api.Missed {
	out := apiMissed(m)
	out.Node = m.Node
	return out
}

func (h *jobRoutes) runs(w response, r *http.Request, job scheduler.JobStatus) error {
	answer := api.Runs{Name: job.Job.Name}
	answer.Runs, answer.Missed = scopedRuns(h.local, h.history, clusterScope(r) || job.Host != "").of(job).recorded(answer.Name)
	answer.Stats = answer.Sum()
	return w.json(answer)
}
