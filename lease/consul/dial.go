package consul

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"strconv"
	"strings"

	"github.com/hashicorp/consul/api"

	"github.com/yacron2/yacron2/lease"
)

// client is an API client with one version of the credentials.
type client struct {
	*api.Client
	transport *http.Transport
	used      lease.Material
}

// Reload replaces the client if the credentials have changed. It sends nothing. Invalid credentials
// are an error, and the current client stays.
func (s *Store) Reload() error {
	m, err := s.cfg.credentials().Load()
	if err != nil {
		return fmt.Errorf("consul: %w", err)
	}
	if c := s.client.Load(); c != nil && m.Equal(c.used) {
		return nil
	}
	transport := &http.Transport{
		DialContext:         (&net.Dialer{Timeout: s.cfg.ConnectTimeout}).DialContext,
		TLSClientConfig:     m.TLS,
		TLSHandshakeTimeout: s.cfg.ConnectTimeout,
		MaxIdleConnsPerHost: 4,
	}
	scheme, _, _ := strings.Cut(s.cfg.Address, "://")
	c, err := api.NewClient(&api.Config{
		Address:    strings.TrimSuffix(s.cfg.Address, "/"),
		Scheme:     scheme, // overrides CONSUL_HTTP_SSL
		Datacenter: s.cfg.Datacenter,
		Token:      "-", // keeps the library from reading a token file named in the environment
		HttpClient: &http.Client{Transport: &configTransport{cfg: &s.cfg, token: m.Secret, next: transport}, CheckRedirect: noRedirect},
	})
	if err != nil {
		return fmt.Errorf("consul: %w", err)
	}
	if old := s.client.Swap(&client{Client: c, transport: transport, used: m}); old != nil {
		old.transport.CloseIdleConnections()
	}
	return nil
}

// Close implements lease.Store.
func (s *Store) Close() error {
	s.client.Load().transport.CloseIdleConnections()
	return nil
}

// configTransport sets token, namespace and partition from the configuration only. The library
// would fill empty values from environment variables, which may be meant for other programs.
type configTransport struct {
	cfg   *Config
	token string
	next  http.RoundTripper
}

func (e *configTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	r = r.Clone(lease.Request(r.Context()))
	r.Header.Del("X-Consul-Token")
	if e.token != "" {
		r.Header.Set("X-Consul-Token", e.token)
	}
	query := r.URL.Query()
	for name, value := range map[string]string{"ns": e.cfg.Namespace, "partition": e.cfg.Partition} {
		query.Del(name)
		if value != "" {
			query.Set(name, value)
		}
	}
	r.URL.RawQuery = query.Encode()
	resp, err := e.next.RoundTrip(r)
	if err == nil && resp.StatusCode == http.StatusOK && !strings.HasPrefix(resp.Header.Get("Content-Type"), "application/json") {
		_ = resp.Body.Close()
		return nil, errNotConsul
	}
	return resp, err
}

// errNotConsul rejects responses that are not JSON. The library treats any body that contains
// "true" as success.
var errNotConsul = errors.New("the response is not JSON: the address is not a Consul agent")

// noRedirect keeps the token from being sent to another address.
func noRedirect(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }

// The library reports some responses only as text with these prefixes: failed transactions without
// the status, and failed session calls without the body.
const (
	failedRequest  = "Failed request:"
	unexpectedCode = "Unexpected response code: "
)

// statusOf reports whether an error is a response from the server, and its HTTP status if known.
func statusOf(err error) (code int, answered bool) {
	if status, ok := errors.AsType[api.StatusError](err); ok {
		return status.Code, true
	}
	text := err.Error()
	if digits, ok := strings.CutPrefix(text, unexpectedCode); ok {
		code, _ = strconv.Atoi(strings.TrimSpace(digits)) // 0 if unknown
		return code, true
	}
	return 0, strings.HasPrefix(text, failedRequest)
}

// failure adds the address and a remedy to an error, which may be nil.
func (s *Store) failure(err error) error {
	if err == nil {
		return nil
	}
	code, answered := statusOf(err)
	const maxMessage = 300
	text := lease.OneLine(strings.TrimPrefix(err.Error(), failedRequest), maxMessage)
	at := "consul at " + s.cfg.Address
	switch {
	case errors.Is(err, context.DeadlineExceeded):
		return fmt.Errorf("timeout waiting for %s: %w", at, context.DeadlineExceeded)
	case errors.Is(err, errNotConsul):
		return fmt.Errorf("%s: %w", at, errNotConsul)
	case !answered:
		if u, ok := errors.AsType[*url.Error](err); ok {
			err = u.Err // its text repeats the address
		}
		return fmt.Errorf("%s cannot be reached: %w", at, err)
	case code == http.StatusForbidden, strings.Contains(text, "Permission denied"), strings.Contains(text, "ACL not found"):
		return fmt.Errorf("%s rejected this node's token: its policy needs key_prefix %q and session_prefix \"\" with write: %s", at, s.key, text)
	case strings.Contains(text, "No cluster leader"):
		return fmt.Errorf("%s has no cluster leader: %s", at, text)
	case code == http.StatusTooManyRequests, strings.Contains(text, "rate limit exceeded"):
		return fmt.Errorf("%s is rate limiting requests: %s", at, text)
	}
	return fmt.Errorf("%s refused a request: %s", at, text)
}
