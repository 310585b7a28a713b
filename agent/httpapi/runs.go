package httpapi

import (
	"net/http"
	"slices"
	"strings"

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
	reachable := func(node string) bool { return reached[node] }
	if view != nil && view.Lease() != nil { // the nodes of a lease do not ask each other
		reachable = func(node string) bool { return !view.Lease().IsSilent(node) }
	}
	return jobRuns{
		History: records, cluster: true, node: local.name(), alone: local.config().Cluster == nil, outsiders: outsiders,
		heartbeatLost: local.cluster.HeartbeatLost, reachable: reachable,
	}
}

// recent returns the last n finished runs of a job, oldest first. They must not be changed.
func (c jobRuns) recent(job string, n int) []*history.Run {
	if c.cluster {
		return history.LatestLast(c.ClusterRunRefs(job, n))
	}
	return history.LatestLast(c.RecentRunRefs(job, n))
}

// recorded returns the finished runs and the missed firings of a job.
func (c jobRuns) recorded(job string) ([]api.Run, []api.Missed) {
	if c.cluster {
		runs := each(c.recent(job, shownRuns), func(r *history.Run) api.Run { return apiRun(*r) })
		return runs, each(c.ClusterMissed(job, shownMissed), apiClusterMissed)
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

// isRemoved reports whether a view, which may be nil, shows that another node is no longer a member.
func (c jobRuns) isRemoved(view *election.View, node string) bool {
	if !scheduler.Removed(view, node) || node == view.NodeName() {
		return false
	}
	return view.Lease() != nil || !c.reachable(node)
}

// leftOut reports whether a view, which may be nil, shows that a node no longer runs a job.
func (c jobRuns) leftOut(view *election.View, node string, job *scheduler.Job) bool {
	refuses := func(tags []string) bool { return !job.Matches(node, tags, view.IsConfined(node)) }
	switch {
	case view == nil:
		return false
	case node == view.NodeName():
		return refuses(view.State().Tags)
	case c.isRemoved(view, node):
		return true
	case view.Lease() != nil:
		return slices.ContainsFunc(view.Lease().Others, func(other election.Candidate) bool {
			return other.NodeName == node && refuses(other.Tags)
		})
	}
	return slices.ContainsFunc(view.Peers(), func(p election.Peer) bool {
		tagsAreCurrent := p.Status.Fresh() || p.Confined
		return p.NodeName == node && tagsAreCurrent && refuses(p.Tags)
	})
}

// How many of the last lines of a failed run are shown, and how many characters of each.
const (
	shownErrors = 5
	maxError    = 300
)

// lastErrors returns the last lines that a run has printed, if possible on the standard error output.
func (c catalog) lastErrors(job, id string) []string {
	lines, _ := c.history.Output(job, id) // what cannot be read is left out
	var errors, others []string
	for _, line := range lines {
		switch text := strings.TrimSpace(line.Text); {
		case text == "":
		case line.Stream == run.StderrName:
			errors = append(errors, text)
		default:
			others = append(others, text)
		}
	}
	if len(errors) == 0 {
		errors = others
	}
	return each(errors[max(0, len(errors)-shownErrors):], func(text string) string {
		if runes := []rune(text); len(runes) > maxError {
			return string(runes[:maxError]) + " …"
		}
		return text
	})
}

// duration returns how long a run took in seconds, nil if that is unknown.
func duration(r *history.Run) *float64 {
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
		Duration:   duration(&r),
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
		OutOfMemory: r.FailedOutOfMemory(),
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
	scope := scopedRuns(h.local, h.history, clusterScope(r) || job.Host != "").of(job)
	answer.Runs, answer.Missed = scope.recorded(answer.Name)
	if len(answer.Runs) == 0 {
		answer.Runs = h.archivedRuns(job, scope)
	}
	if scope.cluster && len(answer.Runs)+len(answer.Missed) == 0 {
		answer.RecordsFrom = h.recordsFrom(answer.Name)
	}
	answer.Stats = answer.Sum()
	return w.json(answer)
}
