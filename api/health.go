package api

import (
	"context"
	"net/http"
)

// Health is the JSON response to GET /health and GET /ready.
type Health struct {
	OK     bool   `json:"ok"`
	Reason string `json:"reason,omitempty"` // why not
}

// Ready returns the agent's readiness. An agent that is not ready does not cause an error.
func (c *Client) Ready(ctx context.Context) (Health, error) {
	return call[Health](ctx, c, http.MethodGet, "/ready", nil, http.StatusServiceUnavailable)
}
