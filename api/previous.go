package api

import (
	"context"
	"net/http"
)

// This file contains what only agents of version 0.10 need.

// checkWithoutHeader checks the version of an agent that does not send HeaderVersion. Other errors than 404 do not
// depend on the version, and may come from a proxy, so they are left to the caller.
func (c *Client) checkWithoutHeader(ctx context.Context, resp *http.Response) error {
	if resp.StatusCode >= http.StatusBadRequest && resp.StatusCode != http.StatusNotFound {
		return nil
	}
	return c.askVersion(ctx)
}
