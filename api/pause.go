package api

import "context"

// Pause keeps a job from firing on one node or on all nodes. Manual starts are not affected.
type Pause struct {
	Since Instant    `json:"since"`
	Until Instant    `json:"until"` // null if the pause lasts until the job is resumed
	Note  NullString `json:"note"`
	By    NullString `json:"by"`
	// Warning is set in the answer to a new pause that is in effect but was not stored.
	Warning string `json:"warning,omitempty"`
	// Everywhere is set if the pause applies to all nodes of the cluster.
	Everywhere bool `json:"everywhere,omitempty"`
	// Match is set if the pause holds for all jobs whose names match this pattern.
	Match string `json:"match,omitempty"`
	// Labels is set if the pause holds only for the matching jobs that have these labels.
	Labels Labels `json:"labels,omitzero"`
	// Node is the node on which the job is paused. It is set only in Job.PausedOn.
	Node string `json:"node,omitempty"`
}

// ClusterPause is the response to a cluster-wide pause or resume.
type ClusterPause struct {
	Pause *Pause `json:"pause,omitempty"` // absent if the job was resumed
	// Unreached names the nodes that have not received the change. They apply it when they reconnect.
	Unreached []string `json:"unreached"`
	// Warning is set if the change is in effect, but the connected node could not store it, or if no job matches yet.
	Warning string `json:"warning,omitempty"`
}

// MarshalJSON implements json.Marshaler. Lists are never null.
func (p ClusterPause) MarshalJSON() ([]byte, error) {
	p.Unreached = orEmpty(p.Unreached)
	type wire ClusterPause // without methods
	return encode(wire(p))
}

// PauseRequest is the body of POST /jobs/{name}/pause. All fields are optional.
type PauseRequest struct {
	// Seconds is the length of the pause, at most 30 days; nil means one hour.
	Seconds *float64 `json:"seconds,omitempty"`
	// Until is the exact end of the pause, instead of Seconds. A firing at that instant runs.
	Until Instant `json:"until,omitzero"`
	Note  string  `json:"note,omitempty"` // the reason, at most 500 characters
	By    string  `json:"by,omitempty"`   // who pauses, at most 100 characters; default: the token's name
}

// Pause pauses a job on the connected agent, replacing any earlier pause.
func (c *Client) Pause(ctx context.Context, job string, request PauseRequest) (Pause, error) {
	return post[Pause](ctx, c, jobPath(job, "pause"), request)
}

// Resume ends the pause of a job on the connected agent.
func (c *Client) Resume(ctx context.Context, job string) error {
	return c.act(ctx, jobPath(job, "resume"), nil)
}

// PauseAll pauses a job on all nodes of the cluster, replacing any earlier cluster-wide pause.
func (c *Client) PauseAll(ctx context.Context, job string, request PauseRequest) (ClusterPause, error) {
	return post[ClusterPause](ctx, c, jobPath(job, "pause", "scope", ScopeCluster), request)
}

// ResumeAll ends the pauses of a job on all nodes of the cluster.
func (c *Client) ResumeAll(ctx context.Context, job string) (ClusterPause, error) {
	return post[ClusterPause](ctx, c, jobPath(job, "resume", "scope", ScopeCluster), nil)
}

// PauseMatching pauses all jobs whose names match a pattern, on all nodes of the cluster. Each * in the
// pattern stands for any text, so that "*" covers all jobs.
func (c *Client) PauseMatching(ctx context.Context, pattern string, request PauseRequest) (ClusterPause, error) {
	return c.PauseLabelled(ctx, pattern, Labels{}, request)
}

// PauseLabelled is PauseMatching for the matching jobs that have all the labels, now or later. The pattern and the labels
// together identify the pause.
func (c *Client) PauseLabelled(ctx context.Context, pattern string, labels Labels, request PauseRequest) (ClusterPause, error) {
	return c.changePause(ctx, "/pause", pattern, labels, request)
}

// ResumeMatching undoes PauseMatching for the same pattern. Individually paused jobs stay paused.
func (c *Client) ResumeMatching(ctx context.Context, pattern string) (ClusterPause, error) {
	return c.ResumeLabelled(ctx, pattern, Labels{})
}

// ResumeLabelled undoes PauseLabelled for the same pattern and labels.
func (c *Client) ResumeLabelled(ctx context.Context, pattern string, labels Labels) (ClusterPause, error) {
	return c.changePause(ctx, "/resume", pattern, labels, nil)
}

func (c *Client) changePause(ctx context.Context, route, pattern string, labels Labels, body any) (ClusterPause, error) {
	s := Selection{Labels: labels}
	return post[ClusterPause](ctx, c, s.addTo(withQuery(route, "match", pattern)), body)
}
