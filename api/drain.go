package api

import (
	"context"
	"strconv"
)

// Drain describes a node that is out of service. It keeps its vote, and starts only what no other node can run.
type Drain struct {
	Node  string  `json:"node"`
	Since Instant `json:"since"`
	By    string  `json:"by,omitempty"`
	// Done is set once the node has handed over, and the runs that it had then have ended.
	Done bool `json:"done,omitempty"`
	// Running names the jobs that the node is known to run, until Done is set.
	Running []string `json:"running,omitempty"`
}

// DrainResult is the response to POST /drain and POST /undrain.
type DrainResult struct {
	Node    string  `json:"node"`              // that the request was about
	Drained []Drain `json:"drained,omitempty"` // all drained nodes
}

// Drain takes a node out of service; "" is the agent's own. It does not wait: see Cluster.Drained. Without force, the
// last node that can run some job is refused with status 409.
func (c *Client) Drain(ctx context.Context, node string, force bool) (DrainResult, error) {
	return post[DrainResult](ctx, c, withQuery("/drain", "node", node, "force", strconv.FormatBool(force)), nil)
}

// Undrain puts a node back into service; "" is the agent's own.
func (c *Client) Undrain(ctx context.Context, node string) (DrainResult, error) {
	return post[DrainResult](ctx, c, withQuery("/undrain", "node", node), nil)
}
