package kubernetes

import (
	"context"
	"crypto/tls"
	"errors"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/lease"
)

// Unexpected responses give clear errors and are not treated as a lost hold.
func TestUnexpectedResponses(t *testing.T) {
	const status = `{"kind":"Status","apiVersion":"v1","status":"Failure","message":"because\n of  this","reason":"X"}`
	answers := map[string]struct {
		code int
		body string
		want string
	}{
		"gone":              {410, status, "no longer has the requested version of the Lease jobs/yacron2-leader: because of this"},
		"not valid":         {422, status, "rejected the Lease jobs/yacron2-leader as invalid: because of this"},
		"bad request":       {400, status, "as invalid: because of this"},
		"too big":           {413, "no Status at all", "rejected the Lease jobs/yacron2-leader as too large"},
		"too many":          {429, status, "is rate limiting requests"},
		"error":             {500, status, "returned 500 Internal Server Error for the request to get the Lease jobs/yacron2-leader: because of this"},
		"unavailable":       {503, "<html>", "returned 503 Service Unavailable for the request to get the Lease jobs/yacron2-leader"},
		"gateway":           {504, status, "returned 504 Gateway Timeout"},
		"not authorized":    {401, status, "does not accept the credentials of this node"},
		"forbidden":         {403, "", "does not allow this node to get the Lease jobs/yacron2-leader: its account needs a Role in the namespace jobs"},
		"elsewhere":         {302, "", "returned 302 Found"},
		"no JSON":           {200, "hello", "is not a Lease: invalid character"},
		"nothing":           {200, "", "is not a Lease: unexpected end"},
		"another object":    {200, `{"kind":"Pod","metadata":{"name":"p","resourceVersion":"1"}}`, "is not the Lease jobs/yacron2-leader"},
		"without a version": {200, `{"metadata":{"name":"yacron2-leader"}}`, "is not the Lease"},
		"no end":            {200, strings.Repeat(" ", maxResponse+1), "response too large"},
	}
	for name, row := range answers {
		t.Run(name, func(t *testing.T) {
			server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
				if row.code == http.StatusFound {
					w.Header().Set("Location", "/elsewhere")
				}
				w.WriteHeader(row.code)
				_, _ = io.WriteString(w, row.body) // the client may have gone
			}))
			defer server.Close()
			n := openBare(t, server.URL, io.Discard, longTimes)
			_, err := n.Read(n.ctx())
			require.ErrorContains(t, err, row.want, "reading the Lease")
			assert.NotContains(t, err.Error(), "\n", "the error should be one line")
			if errors.Is(err, lease.ErrLost) || errors.Is(err, lease.ErrHeld) {
				t.Errorf("%v counts as the end of a hold", err)
			}
		})
	}
}

func TestNamespaceWithoutRole(t *testing.T) {
	r := newRecord(t, kube.Get(t))
	r.Name = "default" // where the account has no rights
	n := r.connect(t, "node-a", nil)
	if _, err := n.Read(n.ctx()); err == nil || !strings.Contains(err.Error(), "needs a Role in the namespace default") {
		t.Errorf("a namespace without a Role: %v", err)
	}
}

func TestUserAgentAndProtocol(t *testing.T) {
	var agent, proto string
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, q *http.Request) {
		agent, proto = q.UserAgent(), q.Proto
		http.NotFound(w, q)
	}))
	defer server.Close()
	n := openBare(t, server.URL, io.Discard)
	seen, err := n.Read(n.ctx())
	require.NoError(t, err, "reading a missing Lease")
	assert.Empty(t, seen.Record.Holder, "holder of a missing Lease")
	assert.Empty(t, seen.Record.Version, "version of a missing Lease")
	if !strings.HasPrefix(agent, "yacron2/") || proto != "HTTP/1.1" {
		t.Errorf("the server is asked by %q in %s", agent, proto)
	}
}

func TestRetryAfter(t *testing.T) {
	now := time.Date(2026, 11, 30, 4, 0, 0, 0, time.UTC)
	for text, want := range map[string]time.Duration{"": -1, "7": 7 * time.Second, "0": 0, "-1": -1, "x": -1, "99999999999": -1, "1.5": -1, "2x": -1,
		"Mon, 30 Nov 2026 04:00:09 GMT": 9 * time.Second, "Mon, 30 Nov 2026 03:00:00 GMT": 0} {
		got, ok := retryAfter(text, now)
		if !ok {
			got = -1
		}
		if got != want {
			t.Errorf("%q means %v, want %v", text, got, want)
		}
	}
}

// A server that wants no requests for an hour is asked again after one lease duration.
func TestRetryAfterIsBounded(t *testing.T) {
	asked := 0
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		asked++
		w.Header().Set("Retry-After", "3600")
		w.WriteHeader(http.StatusServiceUnavailable)
	}))
	defer server.Close()
	n := openBare(t, server.URL, io.Discard)
	if _, err := n.Read(n.ctx()); err == nil || !strings.Contains(err.Error(), "(retry after 1h0m0s)") {
		t.Errorf("the first read: %v", err)
	}
	if _, err := n.Read(limited(t, time.Second)); err == nil || asked != 1 {
		t.Errorf("a read within the pause: %v, asked %d times", err, asked)
	}
	n.mu.Lock()
	pause := time.Until(n.resume)
	n.mu.Unlock()
	if pause > shortDuration {
		t.Errorf("nothing is asked for %s, want at most %s", pause, shortDuration)
	}
}

func TestAmbiguousErrors(t *testing.T) {
	for name, row := range map[string]struct {
		err  error
		want bool
	}{
		"none":            {nil, false},
		"cut off":         {io.ErrUnexpectedEOF, true},
		"no answer":       {context.DeadlineExceeded, true},
		"not sent":        {unsent{context.DeadlineExceeded}, false},
		"conflict":        {&statusError{code: 409}, false},
		"too many":        {&statusError{code: 429}, false},
		"gateway timeout": {&statusError{code: 504}, true},
	} {
		if got := ambiguous(row.err); got != row.want {
			t.Errorf("%s: %t, want %t", name, got, row.want)
		}
	}
	if err := (unsent{context.DeadlineExceeded}); !errors.Is(err, context.DeadlineExceeded) || !errors.Is(err, errNotSent) {
		t.Error("an unsent error hides its cause")
	}
}

// A server that rejects the client certificate during the handshake causes a reload of the credentials.
func TestRejectedCertificateIsATLSError(t *testing.T) {
	server := httptest.NewUnstartedServer(http.NotFoundHandler())
	server.Config.ErrorLog = log.New(io.Discard, "", 0)
	server.TLS = &tls.Config{ClientAuth: tls.RequireAnyClientCert, MaxVersion: tls.VersionTLS12}
	server.StartTLS()
	defer server.Close()
	resp, err := server.Client().Get(server.URL)
	if err == nil {
		resp.Body.Close()
	}
	if !isTLSError(err) {
		t.Errorf("%v is not recognised", err)
	}
}
