// Package webhooktest provides an HTTP server that records the webhooks of a test.
package webhooktest

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/yacron2/yacron2/test/lib/testutil"
)

// Request is a request that a Server has received completely.
type Request struct {
	Method, Host, Path, Query string
	Header                    http.Header
	Body                      string
}

// Server records requests in the order of their arrival.
type Server struct {
	URL string

	respond  func(w http.ResponseWriter, n int)
	mu       sync.Mutex
	requests []Request
}

// New starts a server on loopback, which stops when the test ends. After recording a request, the server calls respond
// with the request's number, starting at 1. If respond is nil, each request gets status 200.
func New(tb testing.TB, respond func(w http.ResponseWriter, n int)) *Server {
	s := &Server{respond: respond}
	server := httptest.NewServer(http.HandlerFunc(s.serve))
	tb.Cleanup(server.Close)
	s.URL = server.URL
	return s
}

// NewNtfy starts a server that accepts messages as ntfy does, and returns the URL of a topic for the key notify.
func NewNtfy(tb testing.TB) (s *Server, url string) {
	s = New(tb, func(w http.ResponseWriter, _ int) { _, _ = io.WriteString(w, "{}") })
	return s, "ntfy://" + strings.TrimPrefix(s.URL, "http://") + "/jobs?disabletls=yes"
}

func (s *Server) serve(w http.ResponseWriter, r *http.Request) {
	body, err := io.ReadAll(r.Body)
	if err != nil {
		w.WriteHeader(http.StatusBadRequest) // the test may have killed the sender
		return
	}
	s.mu.Lock()
	s.requests = append(s.requests, Request{
		Method: r.Method, Host: r.Host, Path: r.URL.Path, Query: r.URL.RawQuery, Header: r.Header, Body: string(body),
	})
	n := len(s.requests)
	s.mu.Unlock()
	if s.respond != nil {
		s.respond(w, n)
	}
}

// RoundTrip serves a request without a connection, so that it works in a synctest bubble.
func (s *Server) RoundTrip(r *http.Request) (*http.Response, error) {
	w := httptest.NewRecorder()
	s.serve(w, r)
	return w.Result(), nil
}

// Requests returns the requests so far.
func (s *Server) Requests() []Request {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Clone(s.requests)
}

// Count returns the number of requests so far.
func (s *Server) Count() int { return len(s.Requests()) }

// Bodies returns the bodies of the requests so far.
func (s *Server) Bodies() []string {
	var bodies []string
	for _, r := range s.Requests() {
		bodies = append(bodies, r.Body)
	}
	return bodies
}

// Await waits up to 30 seconds for at least n requests, and returns the bodies of all requests.
func (s *Server) Await(tb testing.TB, n int) []string {
	tb.Helper()
	poller := testutil.Within(30*time.Second, testutil.Every(100*time.Millisecond))
	poller.Eventually(tb, fmt.Sprintf("%d webhooks", n), func() error {
		if got := s.Bodies(); len(got) < n {
			return fmt.Errorf("received %d: %q", len(got), got)
		}
		return nil
	})
	return s.Bodies()
}
