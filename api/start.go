package api

import (
	"context"
	"net/url"
	"time"
)

// The results of a manual start.
const (
	StartStarted = "started"
	StartWaiting = "waiting" // accepted; it starts later, for the reason given
	StartFailed  = "failed"  // nothing runs, for the reason given
)

// The values of Start.Code.
const (
	StartForbidden   = "running"   // concurrencyPolicy Forbid prevents it until another run has ended
	StartUnconfirmed = "unsettled" // the cluster may have stored the request, so the other jobs of RepeatJobs may start
	StartExcluded    = "excluded"  // the job may not run on that node
	StartRefused     = "refused"   // that node does not accept requests from other nodes
)

// Start is the response to POST /jobs/{name}/start.
type Start struct {
	State string `json:"state"` // started, waiting or failed
	// RunID identifies the run in the history. It is empty if concurrencyPolicy prevented the run.
	RunID  string `json:"run_id,omitempty"`
	Reason string `json:"reason,omitempty"` // in words; "" if it started
	// Code classifies some failures; absent for others.
	Code string `json:"code,omitempty"`
	// Node is where the job runs.
	Node string `json:"node,omitempty"`
	// Firing is the instant of the firing or round; absent for a plain start.
	Firing Instant `json:"firing,omitzero"`
	// Together is set if the other jobs of Client.RepeatJobs are repeated too.
	Together bool `json:"together,omitempty"`
}

// StartRun runs a job now on the agent and returns the result. A run that did not start is not an error.
func (c *Client) StartRun(ctx context.Context, job string) (Start, error) {
	return c.start(ctx, jobPath(job, "start"), nil)
}

// StartRequest is the body of the routes that start a job. Jobs without parameters ignore it.
type StartRequest struct {
	Parameters map[string]string `json:"parameters,omitempty"`
}

// OwnerNode can be passed as a node name to select the node that would run the job on schedule.
const OwnerNode = "owner"

// StartWith is like StartRun, but sets parameter values and starts the job on the given node. An empty node
// means the connected agent.
func (c *Client) StartWith(ctx context.Context, job, node string, parameters map[string]string) (Start, error) {
	return post[Start](ctx, c, jobPath(job, "start", "node", node), StartRequest{parameters})
}

// StartWithKey is like StartWith, but the agent stores key with the run. If the response is lost, a random key identifies the
// run; see Run.Key. A key has up to 64 letters, digits and hyphens. Version 0.12 ignores it.
func (c *Client) StartWithKey(ctx context.Context, job, node, key string, parameters map[string]string) (Start, error) {
	return c.start(ctx, jobPath(job, "start", "node", node, "key", key), parameters)
}

// CancelOn is Cancel on another node. A failure on that node is returned as a failed Start, not an
// error.
func (c *Client) CancelOn(ctx context.Context, job, node string) (Start, error) {
	return post[Start](ctx, c, jobPath(job, "cancel", "node", node), nil)
}

// CancelRun is like CancelOn, but ends only one run. An empty node selects the connected agent.
func (c *Client) CancelRun(ctx context.Context, job, id, node string) (Start, error) {
	return post[Start](ctx, c, jobPath(job, "runs/"+url.PathEscape(id)+"/cancel", "node", node), nil)
}

// StartFiring runs a past firing on the agent. A firing that has already run is repeated only if again is set.
func (c *Client) StartFiring(ctx context.Context, job string, at time.Time, again bool) (Start, error) {
	return c.StartFiringWith(ctx, job, at, again, nil)
}

// StartFiringWith is like StartFiring, but sets parameter values.
func (c *Client) StartFiringWith(ctx context.Context, job string, at time.Time, again bool, parameters map[string]string) (Start, error) {
	var params []string
	if again {
		params = []string{"again", "true"}
	}
	return c.start(ctx, firingPath(job, at, params), parameters)
}

// RepeatJobs runs several jobs of a round again, and then runs each dependent step once. The result describes
// the first job. The other jobs are repeated only if Start.Together is set.
func (c *Client) RepeatJobs(ctx context.Context, at time.Time, job string, others ...string) (Start, error) {
	params := []string{"again", "true"}
	for _, name := range others {
		params = append(params, "with", name)
	}
	return c.start(ctx, firingPath(job, at, params), nil)
}

func firingPath(job string, at time.Time, params []string) string {
	return jobPath(job, "firings/"+at.UTC().Format(time.RFC3339)+"/start", params...)
}

// CancelRetries drops the pending retries of a job. The status is 409 if there are none.
func (c *Client) CancelRetries(ctx context.Context, job string) error {
	return c.act(ctx, jobPath(job, "retries/cancel"), nil)
}

// CancelLost gives up the runs of a job on nodes that do not answer, and returns the node of each such run.
func (c *Client) CancelLost(ctx context.Context, job string) (nodes []string, err error) {
	return post[[]string](ctx, c, jobPath(job, "lost/cancel"), nil)
}

func (c *Client) start(ctx context.Context, path string, parameters map[string]string) (Start, error) {
	var content any
	if len(parameters) > 0 {
		content = StartRequest{parameters}
	}
	return post[Start](ctx, c, path, content)
}

// ReportAnswer is the result of sending a test report.
type ReportAnswer struct {
	Hook      string `json:"hook"`      // as in the configuration, such as onFailure
	Reporter  string `json:"reporter"`  // as in the configuration, such as mail
	Delivered bool   `json:"delivered"` // the receiver has accepted it
	Answer    string `json:"answer"`    // the receiver's response, or why the report did not arrive

	// Route is the route of onProblem that contains the receiver. It is absent for all other receivers.
	Route string `json:"route,omitempty"`
	// Node is the node that sent the test. It is absent without a cluster.
	Node string `json:"node,omitempty"`
	// Untested says in words which nodes would send the real report, but could not be asked.
	Untested string `json:"untested,omitempty"`
}

// TestReports makes the agent send a test report to each of a job's receivers, and returns the
// results. Unless the token is limited to some jobs, the receivers include those of the job's route. It takes up to a minute.
func (c *Client) TestReports(ctx context.Context, job string) ([]ReportAnswer, error) {
	return post[[]ReportAnswer](ctx, c, jobPath(job, "test-reports"), nil)
}

// TestOnProblem is like TestReports, but for the receivers of onProblem. If node is empty, the test comes from
// the node that sends the real reports.
func (c *Client) TestOnProblem(ctx context.Context, node string) ([]ReportAnswer, error) {
	return post[[]ReportAnswer](ctx, c, withQuery("/test-reports", "node", node), nil)
}
