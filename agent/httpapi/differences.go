package httpapi

import (
	"maps"
	"net/http"
	"slices"
	"sync"

	"github.com/yacron2/yacron2/agent/config"
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/scheduler"
)

// maxCompared limits how many nodes are compared. Further nodes usually differ for the same reason.
const maxCompared = 10

// differences serves the differing jobs of each node whose job set is not the same as this node's.
func (h *handler) differences(w http.ResponseWriter, r *http.Request) error {
	var nodes []string
	if view := h.view(); view != nil {
		for _, p := range view.Peers() {
			if p.Status.Fresh() && p.JobSetID != "" && p.JobSetID != view.JobSetID() && len(nodes) < maxCompared {
				nodes = append(nodes, p.NodeName)
			}
		}
	}
	answer := make([]api.Differences, len(nodes))
	var asked sync.WaitGroup
	for i, node := range nodes {
		asked.Go(func() {
			d, err := h.Records.Differences(r.Context(), node)
			answer[i] = apiDifferences(node, &d, h.Current().Jobs)
			answer[i].Error = errorText(err)
		})
	}
	asked.Wait()
	return h.json(w, answer)
}

func apiDifferences(node string, d *config.JobDifferences, jobs []*scheduler.Job) api.Differences {
	out := api.Differences{Node: node, Missing: d.Missing, Extra: d.Extra}
	for _, name := range slices.Sorted(maps.Keys(d.Changed)) {
		if i := slices.IndexFunc(jobs, func(j *scheduler.Job) bool { return j.Name == name }); i >= 0 {
			out.Changed = append(out.Changed, api.ChangedJob{Job: name, Keys: config.ChangedKeys(jobs[i], d.Changed[name])})
		}
	}
	return out
}
