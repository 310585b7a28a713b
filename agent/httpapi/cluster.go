package httpapi

import (
	"context"
	"maps"
	"net/http"
	"slices"

	"github.com/yacron2/yacron2/agent/config"
	"github.com/yacron2/yacron2/agent/drain"
	"github.com/yacron2/yacron2/agent/health"
	"github.com/yacron2/yacron2/agent/inspect"
	"github.com/yacron2/yacron2/agent/peer"
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/gossip"
	"github.com/yacron2/yacron2/internal/lists"
	"github.com/yacron2/yacron2/scheduler"
	"github.com/yacron2/yacron2/scheduler/jobspec"
)

// clusterRoutes show the cluster and drain its nodes.
type clusterRoutes struct {
	local        localNode
	dispatcher   *scheduler.Dispatcher
	drains       *drain.List
	history      inspect.History
	peers        *peer.Client
	answers      throttle
	actions      actionLog
	certificates func() []api.Certificate
	loaded       func() inspect.LoadStatus
}

func (h *clusterRoutes) cluster(w response, r *http.Request) error {
	c := inspect.APICluster(h.local.Cluster.State())
	if c.Enabled {
		c.Certificates, c.Troubles = h.certificates(), h.local.Cluster.Troubles()
		h.addDriftAge(c.Peers)
		h.local.MarkAway(c.Peers)
		c.Drained = h.apiDrains(r)
		c.OwnedJobs = h.dispatcher.OwnedJobs(tokenOf(r).sees)
		inspect.AddRoster(&c, h.local.Members.Status())
		if loaded := h.loaded(); loaded.Failure != nil {
			c.Troubles = append(c.Troubles, "the last reload failed, and "+health.AfterFailedReload(loaded.SettingsLoaded)+": run yacron2 reload to see the errors")
		}
	}
	c.Troubles = visibleTroubles(r, c.Troubles)
	return w.json(c)
}

// addDriftAge converts the number of exchanges in which each peer had other jobs to a time.
func (h *clusterRoutes) addDriftAge(peers []api.Peer) {
	cluster := h.local.Config().Cluster
	if cluster == nil || cluster.Gossip == nil {
		return
	}
	for i := range peers {
		peers[i].DiffersFor = int(float64(peers[i].MismatchStreak) * cluster.Gossip.Interval.Seconds())
	}
}

// fleet serves the jobs of all nodes as last reported.
func (h *clusterRoutes) fleet(w response, r *http.Request) error {
	return h.answers.json(w, r, func() any { return h.apiFleet(tokenOf(r)) })
}

func (h *clusterRoutes) apiFleet(t *token) api.Fleet {
	nodes, ok := h.local.Cluster.Fleet()
	view, cluster := h.local.View(), h.local.Config().Cluster
	if !ok || view == nil || cluster == nil || cluster.Gossip == nil {
		return api.Fleet{}
	}
	return api.Fleet{
		Enabled:      true,
		Backend:      view.State().Backend,
		NodeName:     view.NodeName(),
		Distribution: string(view.Distribution()),
		ElectLeader:  view.ElectLeader(),
		Interval:     int(cluster.Gossip.Interval.Seconds()),
		Nodes:        each(nodes, func(n gossip.FleetNode) api.FleetNode { return apiFleetNode(n, t) }),
	}
}

func apiFleetNode(n gossip.FleetNode, t *token) api.FleetNode {
	jobs := maps.Clone(n.Jobs)
	maps.DeleteFunc(jobs, func(name string, _ api.JobSummary) bool { return !t.sees(name) })
	return api.FleetNode{
		NodeName: api.NullString(n.NodeName), Host: api.NullString(n.Host), Self: n.Self,
		Status: string(n.Status), AsOf: api.At(n.AsOf), Jobs: jobs, Truncated: n.Truncated,
	}
}

// maxCompared limits how many nodes are compared. Further nodes usually differ for the same reason.
const maxCompared = 10

// differences serves the differing jobs of each node whose job set is not the same as this node's.
func (h *clusterRoutes) differences(w response, r *http.Request) error {
	answer := []api.Differences{}
	if view := h.local.View(); view != nil {
		for _, p := range view.Peers() {
			if p.Status.Fresh() && !p.Indirect && p.JobSetID != "" && p.JobSetID != view.JobSetID() {
				answer = append(answer, api.Differences{Node: p.NodeName})
			}
		}
	}
	status := h.local.Members.Status()
	for _, m := range status.Members {
		// A node that waits for its vote needs all jobs, although it agrees with the others if it has none.
		itWaits, thisNodeWaits := !m.Vote && !m.Worker, m.Vote && status.NoVote != ""
		differs := m.JobSet != "" && m.JobSet != h.local.Config().JobSetID
		listed := slices.ContainsFunc(answer, func(d api.Differences) bool { return d.Node == m.Name })
		if (itWaits || thisNodeWaits) && differs && !listed {
			answer = append(answer, api.Differences{Node: m.Name})
		}
	}
	answer = answer[:min(len(answer), maxCompared)]
	lists.Parallel(answer, func(i int, d api.Differences) { answer[i] = h.compare(r, d.Node) })
	return w.json(answer)
}

// compare asks a node how its jobs differ from those of this one.
func (h *clusterRoutes) compare(r *http.Request, node string) api.Differences {
	ctx := r.Context()
	if view := h.local.View(); view != nil && view.IsConfined(node) { // It must not hold up plan and apply.
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, inspect.CompareWait)
		defer cancel()
	}
	d, err := h.peers.Differences(ctx, node)
	d.Missing, d.Extra = visibleNames(r, d.Missing), visibleNames(r, d.Extra)
	out := Differences(h.local.visibleJobs(r), d)
	out.Node, out.Error = node, errorText(err)
	return out
}

// Differences converts what another node has answered about the jobs of this one.
func Differences(jobs []*jobspec.Job, d config.JobDifferences) api.Differences {
	out := api.Differences{Missing: d.Missing, Extra: d.Extra}
	for _, name := range slices.Sorted(maps.Keys(d.Changed)) {
		if i := slices.IndexFunc(jobs, func(j *jobspec.Job) bool { return j.Name == name }); i >= 0 {
			out.Changed = append(out.Changed, changedJob(jobs[i], d.Changed[name]))
		}
	}
	return out
}

// changedJob compares a job with the fingerprints of its keys on another node.
func changedJob(job *jobspec.Job, theirs map[string]string) api.ChangedJob {
	changed := api.ChangedJob{Job: job.Name, Keys: config.ChangedKeys(job, theirs)}
	if slices.Contains(changed.Keys, "environment") {
		changed.EnvFile = job.EnvFile
	}
	return changed
}
