package api

import (
	"context"
	"strconv"
)

// Drain describes a node that is out of service. It keeps its vote, and starts only the jobs that no other
// node can run.
type Drain struct {
	Node  string  `json:"node"`
	Since Instant `json:"since"`
	By    string  `json:"by,omitempty"`
	// Done is set once the node has handed its jobs over and the runs that were in progress have finished.
	Done bool `json:"done,omitempty"`
	// Running names the jobs that the node is known to run, until Done is set.
	Running []string `json:"running,omitempty"`
}

// DrainResult is the response to POST /drain and POST /undrain.
type DrainResult struct {
	Node    string  `json:"node"`              // the node that was drained or undrained
	Drained []Drain `json:"drained,omitempty"` // all drained nodes
}

// Drain takes a node out of service. An empty name means the connected agent's node. It does not wait: see
// Cluster.Drained. Unless force is set, the request fails with status 409 if a job can run only on this node.
func (c *Client) Drain(ctx context.Context, node string, force bool) (DrainResult, error) {
	return post[DrainResult](ctx, c, withQuery("/drain", "node", node, "force", strconv.FormatBool(force)), nil)
}

// Undrain puts a node back into service. An empty name means the connected agent's node.
func (c *Client) Undrain(ctx context.Context, node string) (DrainResult, error) {
	return post[DrainResult](ctx, c, withQuery("/undrain", "node", node), nil)
}
