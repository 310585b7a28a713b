package api

import "context"

// Overview sums up the jobs of all nodes. It is much smaller than the list of all jobs.
type Overview struct {
	Jobs    int `json:"jobs"`
	Running int `json:"running"`
	// Notable lists the jobs with a condition, such as a failure or a pause. Their History is empty.
	Notable []Job `json:"notable,omitempty"`
	// Chained names the notable jobs that are part of a chain.
	Chained []string `json:"chained,omitempty"`
}

// Overview returns the number of jobs, and the jobs that need attention.
func (c *Client) Overview(ctx context.Context) (Overview, error) {
	return get[Overview](ctx, c, "/overview")
}

// RemovedRun is a run in progress whose job is no longer configured.
type RemovedRun struct {
	Job string `json:"job"`
	RunningRun
}

// RemovedRuns returns the runs on all nodes that have outlived their jobs.
func (c *Client) RemovedRuns(ctx context.Context) ([]RemovedRun, error) {
	return get[[]RemovedRun](ctx, c, "/removed-runs")
}
