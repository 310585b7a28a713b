package httpapi

import (
	"net/http"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/gossip"
)

// fleet serves the jobs of all nodes as last reported, without contacting peers.
func (h *handler) fleet(w http.ResponseWriter, r *http.Request) error {
	return h.largeJSON(w, r, func() any { return h.apiFleet() })
}

func (h *handler) apiFleet() api.Fleet {
	nodes, ok := h.Cluster.Fleet()
	view, cluster := h.view(), h.Current().Cluster
	if !ok || view == nil || cluster == nil || cluster.Gossip == nil {
		return api.Fleet{}
	}
	answer := api.Fleet{
		Enabled:      true,
		Backend:      view.Backend(),
		NodeName:     view.NodeName(),
		Distribution: string(view.Distribution()),
		ElectLeader:  view.ElectLeader(),
		Interval:     int(cluster.Gossip.Interval.Seconds()),
	}
	for _, n := range nodes {
		answer.Nodes = append(answer.Nodes, apiFleetNode(n))
	}
	return answer
}

func apiFleetNode(n gossip.FleetNode) api.FleetNode {
	out := api.FleetNode{
		NodeName: api.NullString(n.NodeName), Host: api.NullString(n.Host), Self: n.Self,
		Status: string(n.Status), AsOf: api.At(n.AsOf), Truncated: n.Truncated,
	}
	if n.Jobs != nil {
		out.Jobs = make(map[string]api.JobSummary, len(n.Jobs))
	}
	for name, j := range n.Jobs {
		summary := api.JobSummary{Running: j.Running, Enabled: j.Enabled, ScheduledIn: j.ScheduledIn}
		if last := j.Last; last != nil {
			summary.Last = &api.LastSummary{
				Outcome: api.NullString(last.Outcome), FinishedAt: api.NullString(last.FinishedAt),
				Duration: last.Duration, ExitCode: last.ExitCode,
			}
		}
		out.Jobs[name] = summary
	}
	return out
}
