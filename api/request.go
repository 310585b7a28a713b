package api

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"
)

// jobPath returns the path of one job, or of one of its resources, with a query. Proxies remove the path
// segments "." and "..", so these job names are sent in the query instead.
func jobPath(job, resource string, params ...string) string {
	if job == "." || job == ".." {
		job, params = "-", append(params, "name", job)
	}
	path := "/jobs/" + url.PathEscape(job)
	if resource != "" {
		path += "/" + resource
	}
	return withQuery(path, params...)
}

// withQuery appends pairs of name and value to a path. Empty values are omitted.
func withQuery(path string, params ...string) string {
	query := url.Values{}
	for pair := range slices.Chunk(params, 2) {
		if pair[1] != "" {
			query.Add(pair[0], pair[1])
		}
	}
	return strings.TrimSuffix(path+"?"+query.Encode(), "?")
}

// timeParam formats a time as a query parameter; "" for the zero time.
func timeParam(t time.Time) string {
	if t.IsZero() {
		return ""
	}
	return t.UTC().Format(time.RFC3339Nano)
}

// countParam formats a count as a query parameter; "" unless it is positive.
func countParam(n int) string {
	if n <= 0 {
		return ""
	}
	return strconv.Itoa(n)
}

// flagParam formats a flag as a query parameter; "" for false.
func flagParam(isSet bool) string {
	if !isSet {
		return ""
	}
	return "true"
}

func get[T any](ctx context.Context, c *Client, path string) (T, error) {
	return call[T](ctx, c, http.MethodGet, path, nil)
}

func post[T any](ctx context.Context, c *Client, path string, content any) (T, error) {
	return call[T](ctx, c, http.MethodPost, path, content)
}

// act sends a POST request whose response is empty. A newer agent may respond with JSON. Any other body means
// that the server is not an agent.
func (c *Client) act(ctx context.Context, path string, content any) error {
	return c.actAccepting(ctx, path, "", content)
}

// actAccepting is act with an Accept header.
func (c *Client) actAccepting(ctx context.Context, path, accept string, content any) error {
	body, err := c.do(ctx, http.MethodPost, path, accept, content)
	if len(body) > 0 {
		_, err = decode[any](c.address+path, body)
	}
	return err
}

// call sends a request and decodes its JSON response. expected lists the error statuses whose body is
// also a T.
func call[T any](ctx context.Context, c *Client, method, path string, content any, expected ...int) (result T, err error) {
	body, err := c.do(ctx, method, path, "application/json", content, expected...)
	if err != nil {
		return result, err
	}
	return decode[T](c.address+path, body)
}

// decode parses JSON that was received from source.
func decode[T any](source string, data []byte) (result T, err error) {
	if err := json.Unmarshal(data, &result); err != nil {
		return result, fmt.Errorf("%s: %w: %w", source, ErrNotAgent, err)
	}
	return result, nil
}

// do sends a request and returns the response body.
func (c *Client) do(ctx context.Context, method, path, accept string, content any, expected ...int) ([]byte, error) {
	resp, err := c.open(ctx, method, path, map[string]string{"Accept": accept}, content, expected...)
	if err != nil {
		return nil, err
	}
	defer resp.Body.Close()
	return c.readBody(ctx, path, resp)
}

func (c *Client) readBody(ctx context.Context, path string, resp *http.Response) ([]byte, error) {
	var body bytes.Buffer
	body.Grow(int(min(resp.ContentLength, maxResponseSize)) + bytes.MinRead) // An unknown length is -1.
	_, err := body.ReadFrom(io.LimitReader(resp.Body, maxResponseSize+1))
	switch {
	case err != nil:
		return nil, c.unreachable(ctx, err)
	case body.Len() > maxResponseSize:
		return nil, fmt.Errorf("%s%s: %w: longer than %d bytes", c.address, path, ErrNotAgent, maxResponseSize)
	}
	return body.Bytes(), nil
}

// open sends a request, omitting empty headers. The content, if any, is encoded as JSON unless it is an
// upload. An unsuccessful response is an *Error unless its status is expected, and a connection failure an
// *UnreachableError.
func (c *Client) open(ctx context.Context, method, path string, headers map[string]string, content any, expected ...int) (resp *http.Response, err error) {
	if err := c.checkBefore(ctx, method); err != nil {
		return nil, err
	}
	var body []byte
	var sent io.Reader
	if file, ok := content.(upload); ok {
		headers["Content-Type"], sent = snapshotType, file
	} else if content != nil {
		headers["Content-Type"] = "application/json"
		if body, err = json.Marshal(content); err != nil {
			return nil, err
		}
		sent = bytes.NewReader(body)
	}
	req, err := http.NewRequestWithContext(ctx, method, c.base+path, sent)
	if err != nil {
		return nil, fmt.Errorf("%s %s: %w", method, path, err)
	}
	c.addNode(req.URL, path)
	headers["User-Agent"] = c.program
	if c.token != "" {
		headers["Authorization"] = "Bearer " + c.token
	}
	for name, value := range headers {
		if value != "" {
			req.Header.Set(name, value)
		}
	}
	if resp, err = c.http.Do(req); err != nil {
		return nil, c.unreachable(ctx, err)
	}
	if err := c.checkResponse(ctx, resp); err != nil {
		_ = resp.Body.Close()
		return nil, err
	}
	if failed := resp.StatusCode < 200 || resp.StatusCode > 299; failed && !slices.Contains(expected, resp.StatusCode) {
		defer resp.Body.Close()
		if body, err = io.ReadAll(io.LimitReader(resp.Body, maxErrorSize)); err != nil {
			return nil, c.unreachable(ctx, err)
		}
		return nil, &Error{Method: method, Path: path, StatusCode: resp.StatusCode, Body: string(body)}
	}
	return resp, nil
}

// unreachable strips the request from err: the address is enough.
func (c *Client) unreachable(ctx context.Context, err error) error {
	if ctx.Err() != nil {
		return fmt.Errorf("%s: %w", c.address, context.Cause(ctx))
	}
	if wrapped, ok := errors.AsType[*url.Error](err); ok {
		err = wrapped.Err
	}
	return &UnreachableError{Address: c.address, Err: err}
}
