package httpapi

import (
	"net/http"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/scheduler"
	"github.com/yacron2/yacron2/scheduler/jobspec"
)

// testReports sends a test to each receiver that a job has for its reports, and to its route.
func (h *controlRoutes) testReports(w response, r *http.Request, job scheduler.JobStatus) error {
	h.actions.record(r, api.Action{Action: "test-reports", Job: job.Job.Name}, nil)
	return h.respondTests(w, r, job.Job)
}

// testOnProblem sends a test to each receiver of onProblem.
func (h *controlRoutes) testOnProblem(w response, r *http.Request) error {
	h.actions.record(r, api.Action{Action: "test-reports"}, nil)
	return h.respondTests(w, r, nil)
}

func (h *controlRoutes) respondTests(w response, r *http.Request, job *jobspec.Job) error {
	answers, err := h.sendTests(r.Context(), job, r.URL.Query().Get("node"), tokenOf(r).jobs == "") // Teams may share a route.
	if err != nil {
		return unavailable(err.Error())
	}
	return w.json(answers)
}
