package api

import (
	"errors"
	"strings"
)

// ScopeCluster is the value of the scope parameter in requests that cover all nodes. The response
// repeats it in the header HeaderScope.
const (
	ScopeCluster = "cluster"
	HeaderScope  = "Yacron2-Scope"
)

// ErrNodeOnly means that the agent's version does not support cluster scope.
var ErrNodeOnly = errors.New("the agent is too old to answer for all nodes of the cluster")

// AllNodes returns a client whose Jobs, Job, Runs, Why, Logs and Events cover all nodes of the cluster
// and not only that of the agent asked. Without a cluster there is no difference. They return
// ErrNodeOnly if the agent is too old.
func (c *Client) AllNodes() *Client {
	all := *c
	all.allNodes = true
	return &all
}

// scoped adds the parameter scope to a path if the client asks about all nodes.
func (c *Client) scoped(path string) string {
	if !c.allNodes {
		return path
	}
	separator := "?"
	if strings.Contains(path, "?") {
		separator = "&"
	}
	return path + separator + "scope=" + ScopeCluster
}

// RunningRun is a run in progress.
type RunningRun struct {
	ID        string  `json:"run_id"`
	Node      string  `json:"node"`
	StartedAt Instant `json:"started_at"`
	Trigger   string  `json:"trigger"`         // as in Run
	Attempt   int     `json:"attempt"`         // from 1
	By        string  `json:"by,omitempty"`    // as in Run
	Firing    Instant `json:"firing,omitzero"` // scheduled instant; absent if there is none
	// Unreachable is set if the node cannot be reached. The run may have ended.
	Unreachable bool `json:"unreachable,omitempty"`
}
