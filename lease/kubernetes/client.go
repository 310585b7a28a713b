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
	"sync"
	"sync/atomic"
	"time"

	coordination "k8s.io/api/coordination/v1"
)

// maxResponse limits a response body. An object has at most 1.5 MiB.
const maxResponse = 4 << 20

// maxRequests bounds the requests of a client whose credentials come from a plugin. One
// that hangs cannot be interrupted.
const maxRequests = 4

// client accesses one Lease on one API server with one set of credentials.
type client struct {
	name, namespace string
	credentials     *credentials
	http            *http.Client
	transport       *http.Transport

	slots chan struct{} // of requests through a plugin
	// requests are those through a plugin, which may outlast their context.
	requests sync.WaitGroup
}

// server returns the address without credentials, for messages.
func (c *client) server() string {
	u := url.URL{Scheme: c.credentials.base.Scheme, Host: c.credentials.base.Host, Path: c.credentials.base.Path}
	return u.String()
}

func (c *client) url(v verb) string {
	path := []string{"apis/coordination.k8s.io/v1/namespaces", c.namespace, "leases"}
	if v != create && v != watch { // these address the collection
		path = append(path, c.name)
	}
	return c.credentials.base.JoinPath(path...).String()
}

// stage is how far a request got.
type stage int32

const (
	atPlugin     stage = iota // waiting for credentials
	atConnecting              // waiting for a connection
	atServer                  // possibly sent
)

// response is a decoded response of the API server.
type response struct {
	lease *coordination.Lease // nil on error
	// date is the Date header, or zero. sent is when the request was sent.
	date, sent time.Time
}

// do sends one request. An unsuccessful status is a *statusError.
func (c *client) do(ctx context.Context, v verb, l *coordination.Lease) (response, error) {
	var body []byte
	if l != nil {
		var err error
		if body, err = json.Marshal(l); err != nil {
			return response{}, unsent{fmt.Errorf("encoding the Lease: %w", err)}
		}
	}
	var at atomic.Int32
	trace := &httptrace.ClientTrace{
		GetConn: func(string) { at.Store(int32(atConnecting)) },
		GotConn: func(httptrace.GotConnInfo) { at.Store(int32(atServer)) },
	}
	request, err := http.NewRequestWithContext(httptrace.WithClientTrace(ctx, trace), v.method(), c.url(v), bytes.NewReader(body))
	if err != nil {
		return response{}, unsent{err}
	}
	request.Header.Set("Accept", "application/json")
	if body != nil {
		request.Header.Set("Content-Type", "application/json")
	}
	sent := time.Now()
	r, err := c.send(ctx, request)
	if err != nil {
		return response{}, c.transportError(ctx, v, err, time.Since(sent), stage(at.Load()))
	}
	a := response{sent: sent}
	a.date, _ = http.ParseTime(r.header.Get("Date"))
	if r.code != http.StatusOK && r.code != http.StatusCreated {
		return a, c.newStatusError(v, r)
	}
	lease := new(coordination.Lease)
	if err := json.Unmarshal(r.body, lease); err != nil {
		return a, fmt.Errorf("the response of the API server %s is not a Lease: %w", c.server(), err)
	}
	if lease.Name != c.name || lease.ResourceVersion == "" {
		return a, fmt.Errorf("the response of the API server %s is not the Lease %s/%s", c.server(), c.namespace, c.name)
	}
	a.lease = lease
	return a, nil
}

type reply struct {
	code   int
	header http.Header
	body   []byte
}

func (c *client) send(ctx context.Context, request *http.Request) (reply, error) {
	if !c.credentials.plugin {
		return c.exchange(request)
	}
	// A credential plugin cannot be cancelled, so the request runs in a goroutine that is abandoned
	// when ctx ends. slots limits these goroutines, and Close waits for them.
	select {
	case c.slots <- struct{}{}:
	case <-ctx.Done():
		return reply{}, ctx.Err()
	}
	type result struct {
		reply reply
		err   error
	}
	done := make(chan result, 1)
	c.requests.Go(func() {
		defer func() { <-c.slots }()
		r, err := c.exchange(request)
		done <- result{r, err}
	})
	select {
	case r := <-done:
		return r.reply, r.err
	case <-ctx.Done():
		return reply{}, ctx.Err()
	}
}

func (c *client) exchange(request *http.Request) (reply, error) {
	resp, err := c.http.Do(request)
	if err != nil {
		return reply{}, err
	}
	defer resp.Body.Close()
	body, err := io.ReadAll(io.LimitReader(resp.Body, maxResponse+1))
	if err == nil && len(body) > maxResponse {
		err = errors.New("response too large")
	}
	return reply{code: resp.StatusCode, header: resp.Header, body: body}, err
}

// close waits up to limit for requests that use a plugin, and then closes the connections.
func (c *client) close(limit time.Duration) {
	timer := time.NewTimer(limit)
	defer timer.Stop()
	for range maxRequests {
		select {
		case c.slots <- struct{}{}: // never released, which blocks further requests
		case <-timer.C:
			return
		}
	}
	c.requests.Wait()
	c.transport.CloseIdleConnections()
}
