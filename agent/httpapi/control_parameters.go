package httpapi

import (
	"maps"
	"slices"

	"github.com/yacron2/yacron2/agent/peer"
)

// divideParameters leaves each start with the values for its own job. It checks them before any job starts, because
// the refusal of one job would not stop the others.
func (h *controlRoutes) divideParameters(starts []peer.RunRequest) error {
	unknown := make(map[string]string)
	for _, q := range starts {
		maps.Copy(unknown, q.Parameters)
	}
	for i, q := range starts {
		job, ok := h.dispatcher.Job(q.Job)
		if !ok {
			return errNotFound
		}
		starts[i].Parameters = make(map[string]string)
		for _, p := range job.Job.Parameters {
			if value, set := q.Parameters[p.Name]; set {
				if err := p.Check(value); err != nil {
					return badRequest(err.Error())
				}
				starts[i].Parameters[p.Name] = value
				delete(unknown, p.Name)
			}
		}
		if err := job.Job.CheckRequired(starts[i].Parameters, false); err != nil {
			return badRequest(q.Job + ": " + err.Error())
		}
	}
	if len(unknown) > 0 {
		return badRequest("none of the jobs that start the chain has the parameter " + slices.Sorted(maps.Keys(unknown))[0])
	}
	return nil
}
