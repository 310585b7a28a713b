package api

import (
	"context"
	"fmt"
	"net/http"
	"regexp"
	"strings"
	"sync/atomic"
)

// HeaderVersion is the response header that contains the agent's version. A request that the agent has not authorized
// does not get it.
const HeaderVersion = "Yacron2-Version"

// Version returns the agent's version.
func (c *Client) Version(ctx context.Context) (string, error) {
	body, err := c.do(ctx, http.MethodGet, "/version", "text/plain", nil)
	return strings.TrimSpace(string(body)), err
}

// WithVersionCheck returns a client that passes the agent's version to check before it returns a result or asks for a
// change. If check returns an error, so do all requests of that client.
func (c *Client) WithVersionCheck(check func(version string) error) *Client {
	checked := *c
	checked.version = &versionCheck{check: check}
	return &checked
}

// versionCheck applies a check to the first version that a client learns. Derived clients share it.
type versionCheck struct {
	check  func(version string) error
	result atomic.Pointer[error] // nil until the version is known
}

func (v *versionCheck) isPending() bool { return v != nil && v.result.Load() == nil }

// err returns the result of the check, or nil if there is none. v may be nil.
func (v *versionCheck) err() error {
	if v == nil || v.isPending() {
		return nil
	}
	return *v.result.Load()
}

func (v *versionCheck) learn(version string) error {
	v.result.CompareAndSwap(nil, new(v.check(version)))
	return v.err()
}

// checkBefore returns an error if a request must not be sent. A GET request changes nothing, so it may be sent before
// the version is known.
func (c *Client) checkBefore(ctx context.Context, method string) error {
	if c.version.isPending() && method != http.MethodGet {
		return c.askVersion(ctx)
	}
	return c.version.err()
}

// checkResponse returns an error if a response comes from an agent whose version is refused.
func (c *Client) checkResponse(ctx context.Context, resp *http.Response) error {
	switch version := resp.Header.Get(HeaderVersion); {
	case !c.version.isPending():
		return c.version.err()
	case version != "":
		return c.version.learn(version)
	case resp.StatusCode >= http.StatusBadRequest && resp.StatusCode != http.StatusNotFound:
		return nil // Such an error does not depend on the version, and may come from a proxy.
	default: // The server is too old to send the header, or is not an agent.
		return c.askVersion(ctx)
	}
}

// askVersion checks the version with a request of its own.
func (c *Client) askVersion(ctx context.Context) error {
	unchecked := *c
	unchecked.version = nil
	version, err := unchecked.Version(ctx)
	if isVersion, _ := regexp.MatchString(`^[\w.+~-]+$`, version); StatusOf(err) == http.StatusNotFound || err == nil && !isVersion {
		return fmt.Errorf("%s/version: %w", c.address, ErrNotAgent)
	} else if err != nil {
		return err
	}
	return c.version.learn(version)
}
