package api

import (
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"
)

// impatientClient returns a client of a handler, with a short timeout for responses.
func impatientClient(t *testing.T, handler http.HandlerFunc) *Client {
	t.Helper()
	server := httptest.NewServer(handler)
	t.Cleanup(server.Close)
	client, err := NewClient(ClientConfig{Address: server.URL})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(client.Close)
	client.http.Transport.(*http.Transport).ResponseHeaderTimeout = 400 * time.Millisecond
	return client
}

func TestAuditWaitsWhileAnOldAgentWorks(t *testing.T) {
	t.Parallel()
	probes := make(chan struct{}, 100)
	client := impatientClient(t, func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/version" {
			probes <- struct{}{}
			return
		}
		for range 3 { // longer than the timeout
			select {
			case <-probes:
			case <-r.Context().Done():
			}
		}
		_, _ = io.WriteString(w, `{"node": "a"}`)
	})
	if result, err := client.Audit(t.Context(), "", time.Time{}, time.Time{}); result.Node != "a" {
		t.Errorf("got %+v and the error %v, want the audit of node a", result, err)
	}
}

func TestAuditGivesUpOnAFrozenAgent(t *testing.T) {
	t.Parallel()
	client := impatientClient(t, func(_ http.ResponseWriter, r *http.Request) { <-r.Context().Done() })
	if _, err := client.Audit(t.Context(), "", time.Time{}, time.Time{}); !errors.As(err, new(*UnreachableError)) {
		t.Errorf("got the error %v, want an UnreachableError", err)
	}
}

func TestAuditReturnsTheErrorOfItsStream(t *testing.T) {
	for stream, want := range map[string]string{
		"event: end\ndata: {\"error\": \"damaged record\"}\n\n": "damaged record",
		"event: progress\ndata: {}\n\n":                         "unexpected EOF",
	} {
		client := impatientClient(t, func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set("Content-Type", eventStreamType)
			_, _ = io.WriteString(w, stream)
		})
		if _, err := client.Audit(t.Context(), "", time.Time{}, time.Time{}); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got the error %v, want %q", err, want)
		}
	}
}
