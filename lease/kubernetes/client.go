package kubernetes

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptrace"
	"net/url"
	"strconv"
	"sync/atomic"
	"time"

	"golang.org/x/sync/semaphore"
	coordination "k8s.io/api/coordination/v1"

	"github.com/yacron2/yacron2/lease"
)

// maxResponse limits a response body. An object has at most 1.5 MiB.
const maxResponse = 4 << 20

// maxRequests limits the concurrent requests of a client whose credentials come from a plugin, because a plugin that
// hangs cannot be interrupted.
const maxRequests = 4

// client accesses one Lease on one API server with one set of credentials.
type client struct {
	name, namespace string
	credentials     *credentials
	http            *http.Client
	transport       *http.Transport

	slots *semaphore.Weighted // limits requests that use a plugin, which may continue after their context ends
}

// server returns the address without credentials, for messages.
func (c *client) server() string {
	u := url.URL{Scheme: c.credentials.base.Scheme, Host: c.credentials.base.Host, Path: c.credentials.base.Path}
	return u.String()
}

// open sends a request. If l is not nil, it is the body.
func (c *client) open(ctx context.Context, v verb, l *coordination.Lease) (*http.Response, error) {
	method := http.MethodGet
	u := c.credentials.base.JoinPath("apis/coordination.k8s.io/v1/namespaces", url.PathEscape(c.namespace), "leases")
	switch v {
	case get:
		u = u.JoinPath(url.PathEscape(c.name))
	case update:
		method = http.MethodPut
		u = u.JoinPath(url.PathEscape(c.name))
	case create:
		method = http.MethodPost
	case watch:
		u.RawQuery = url.Values{"watch": {"true"}, "fieldSelector": {"metadata.name=" + c.name},
			"timeoutSeconds": {strconv.Itoa(int(watchTimeout / time.Second))}}.Encode()
	}
	header := http.Header{"Accept": {"application/json"}}
	var body []byte
	if l != nil {
		header.Set("Content-Type", "application/json")
		body = lease.JSON(l)
	}
	request, err := http.NewRequestWithContext(ctx, method, u.String(), bytes.NewReader(body))
	if err != nil {
		return nil, err
	}
	request.Header = header
	return c.http.Do(request)
}

// stage is how far a request got.
type stage int32

const (
	atPlugin     stage = iota // waiting for credentials
	atConnecting              // waiting for a connection
	atServer                  // possibly sent
)

// response is a response of the API server.
type response struct {
	code   int
	header http.Header
	body   []byte
	sent   time.Time           // when the request was sent
	lease  *coordination.Lease // the decoded body; nil on error
}

// do sends one request. An unsuccessful status is a *statusError.
func (c *client) do(ctx context.Context, v verb, l *coordination.Lease) (response, error) {
	var at atomic.Int32
	ctx = httptrace.WithClientTrace(ctx, &httptrace.ClientTrace{
		GetConn: func(string) { at.Store(int32(atConnecting)) },
		GotConn: func(httptrace.GotConnInfo) { at.Store(int32(atServer)) },
	})
	sent := time.Now()
	r, err := c.send(ctx, v, l)
	r.sent = sent
	if err != nil {
		return response{}, c.transportError(ctx, v, err, time.Since(sent), stage(at.Load()))
	}
	if r.code != http.StatusOK && r.code != http.StatusCreated {
		return r, c.newStatusError(v, r)
	}
	got := new(coordination.Lease)
	if err := json.Unmarshal(r.body, got); err != nil {
		return r, fmt.Errorf("the response of the API server %s is not a Lease: %w", c.server(), err)
	}
	if got.Name != c.name || !exists(got) {
		return r, fmt.Errorf("the response of the API server %s is not the Lease %s/%s", c.server(), c.namespace, c.name)
	}
	r.lease = got
	return r, nil
}

func (c *client) send(ctx context.Context, v verb, l *coordination.Lease) (response, error) {
	if !c.credentials.plugin {
		return readResponse(c.open(ctx, v, l))
	}
	// A credential plugin cannot be cancelled, so the request runs in a goroutine that is abandoned
	// when ctx ends. slots limits these goroutines, and Close waits for them.
	if err := c.slots.Acquire(ctx, 1); err != nil {
		return response{}, err
	}
	var r response
	done := make(chan error, 1)
	go func() {
		defer c.slots.Release(1)
		var err error
		r, err = readResponse(c.open(ctx, v, l))
		done <- err
	}()
	select {
	case err := <-done:
		return r, err
	case <-ctx.Done():
		return response{}, ctx.Err()
	}
}

// readResponse reads and closes the result of open.
func readResponse(resp *http.Response, err error) (response, error) {
	if err != nil {
		return response{}, err
	}
	defer resp.Body.Close()
	body, err := io.ReadAll(io.LimitReader(resp.Body, maxResponse+1))
	if err == nil && len(body) > maxResponse {
		err = errors.New("response too large")
	}
	return response{code: resp.StatusCode, header: resp.Header, body: body}, err
}

// close waits up to limit for requests that use a plugin, and then closes the connections.
func (c *client) close(limit time.Duration) {
	ctx, cancel := context.WithTimeout(context.Background(), limit)
	defer cancel()
	_ = c.slots.Acquire(ctx, maxRequests) // never released, which blocks further requests
	c.transport.CloseIdleConnections()
}
