package httpapi

import (
	"net/http"
	"time"

	"github.com/yacron2/yacron2/scheduler"
	"github.com/yacron2/yacron2/scheduler/jobspec"
)

// withSplayOfNode returns a shared job with the delay and the next firing on the node that the parameter node names,
// and that name. The name is "" if the job is unchanged, because this node's own delay applies.
func (h *jobRoutes) withSplayOfNode(r *http.Request, job scheduler.JobStatus, now time.Time) (scheduler.JobStatus, string) {
	node := h.local.otherNode(r)
	if node == "" || job.Host != "" || job.Job.Local {
		return job, ""
	}
	delay := jobspec.Delays(h.local.Config().Jobs, node)[job.Job.Name]
	if delay == 0 && job.Delay == 0 {
		return job, ""
	}
	job.Delay = delay
	if !job.NextAt.IsZero() { // The latest firing may still be in its delay.
		job.NextAt = job.Job.Schedule.Next(now.Add(-delay), job.Job.Location)
	}
	return job, node
}
