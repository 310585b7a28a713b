package consul

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"net"
	"net/http"
	"net/url"
	"strconv"
	"strings"

	"github.com/yacron2/yacron2/lease"
)

// maxMessage limits a server's message in errors, in bytes.
const maxMessage = 300

// client sends requests to Consul's HTTP API with one set of credentials. It follows no redirects,
// so the token never reaches another address, and it ignores the CONSUL_ environment variables.
type client struct {
	*http.Transport
	credentials lease.Material
}

// Reload replaces the client if the credentials have changed.
func (s *Store) Reload() error {
	m, err := s.cfg.credentials().Load()
	if err != nil {
		return fmt.Errorf("consul: %w", err)
	}
	if old := s.client.Load(); old != nil && m.Equal(old.credentials) {
		return nil
	}
	old := s.client.Swap(&client{credentials: m, Transport: &http.Transport{
		DialContext:         (&net.Dialer{Timeout: s.cfg.ConnectTimeout}).DialContext,
		TLSClientConfig:     m.TLS,
		TLSHandshakeTimeout: s.cfg.ConnectTimeout,
		MaxIdleConnsPerHost: 4,
	}})
	if old != nil {
		old.CloseIdleConnections()
	}
	return nil
}

// Close closes the idle connections.
func (s *Store) Close() error {
	s.client.Load().CloseIdleConnections()
	return nil
}

// request is one call of the HTTP API.
type request struct {
	method string // "" is PUT
	path   string // below /v1/, not escaped
	query  url.Values
	body   any // sent as JSON; nil: none
	// accept is a status besides 200 that is not an error. After 404, the result is left unchanged.
	accept int
}

type response struct {
	status int
	index  uint64 // for the next blocking query
}

// do sends a request and decodes the response body into result.
func (s *Store) do(ctx context.Context, r request, result any) (response, error) {
	resp, err := s.send(ctx, r)
	var body []byte
	if err == nil {
		defer resp.Body.Close()
		body, err = io.ReadAll(resp.Body)
	}
	switch {
	case errors.Is(err, context.DeadlineExceeded):
		return response{}, fmt.Errorf("timeout waiting for consul at %s: %w", s.cfg.Address, context.DeadlineExceeded)
	case err != nil:
		return response{}, fmt.Errorf("consul at %s cannot be reached: %w", s.cfg.Address, err)
	case resp.StatusCode != http.StatusOK && resp.StatusCode != r.accept:
		return response{}, s.statusError(resp.StatusCode, string(body))
	case resp.StatusCode == http.StatusNotFound:
	case !strings.HasPrefix(resp.Header.Get("Content-Type"), "application/json") || json.Unmarshal(body, result) != nil:
		return response{}, fmt.Errorf("consul at %s: unexpected response: the address is not a Consul agent", s.cfg.Address)
	}
	index, _ := strconv.ParseUint(resp.Header.Get("X-Consul-Index"), 10, 64) // only reads have one
	return response{status: resp.StatusCode, index: index}, nil
}

func (s *Store) send(ctx context.Context, r request) (*http.Response, error) {
	var body []byte
	if r.body != nil {
		body = lease.JSON(r.body)
	}
	req, err := http.NewRequestWithContext(ctx, cmp.Or(r.method, http.MethodPut), s.cfg.Address, bytes.NewReader(body))
	if err != nil {
		return nil, err
	}
	query := url.Values{}
	maps.Copy(query, r.query)
	for name, value := range map[string]string{"dc": s.cfg.Datacenter, "ns": s.cfg.Namespace, "partition": s.cfg.Partition} {
		if value != "" {
			query.Set(name, value)
		}
	}
	if r.method == http.MethodGet {
		query.Set("consistent", "") // every read is linearizable
	} else {
		req.Header.Set("Content-Type", "application/json")
	}
	req.URL.Path = strings.TrimSuffix(req.URL.Path, "/") + "/v1/" + r.path
	req.URL.RawQuery = query.Encode()
	c := s.client.Load()
	if token := c.credentials.Secret; token != "" {
		req.Header.Set("X-Consul-Token", token)
	}
	return c.RoundTrip(req)
}

// statusError describes an unsuccessful response and its remedy.
func (s *Store) statusError(code int, body string) error {
	problem := "refused a request"
	switch {
	case code == http.StatusForbidden, strings.Contains(body, "Permission denied"), strings.Contains(body, "ACL not found"):
		problem = fmt.Sprintf(`rejected this node's token: its policy needs key_prefix %q and session_prefix "" with write`, s.key)
	case strings.Contains(body, "No cluster leader"):
		problem = "has no cluster leader"
	case code == http.StatusTooManyRequests, strings.Contains(body, "rate limit exceeded"):
		problem = "is rate limiting requests"
	}
	return fmt.Errorf("consul at %s %s: status %d (%s)", s.cfg.Address, problem, code, lease.OneLine(body, maxMessage))
}
