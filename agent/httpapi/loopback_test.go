package httpapi

import (
	"context"
	"net"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/yacron2/yacron2/agent/config"
	"github.com/yacron2/yacron2/api"
)

func TestUntrustedTCPClient(t *testing.T) {
	for _, tt := range []struct {
		tokens       []token
		anonymous    config.Scope
		method, path string
		want         int
	}{
		{nil, "", "GET", "/jobs", 401},
		{nil, "", "POST", "/reload", 401},
		{nil, "", "GET", pathHealth, 204},
		{nil, config.ScopeRead, "GET", "/jobs", 204},
		{nil, config.ScopeRead, "POST", "/reload", 401},
		{nil, config.ScopeOperate, "POST", "/reload", 204},
		{someTokens, config.ScopeOperate, "POST", "/reload", 204},
	} {
		ctx := context.WithValue(t.Context(), http.LocalAddrContextKey, &net.TCPAddr{IP: net.IPv6loopback})
		w := httptest.NewRecorder()
		withAnonymous(tt.anonymous, tt.tokens).ServeHTTP(w, httptest.NewRequestWithContext(ctx, tt.method, "http://localhost"+tt.path, nil))
		assert.Equal(t, tt.want, w.Code, "status of %s %s with %d tokens and the anonymous scope %q", tt.method, tt.path, len(tt.tokens), tt.anonymous)
		if tt.anonymous == "" {
			assert.Empty(t, w.Header().Get(api.HeaderVersion), "version in the response to %s", tt.path)
		}
		if tt.want == http.StatusUnauthorized {
			assert.Contains(t, w.Body.String(), "yacron2 token create", "the refusal should name the fix")
			assert.Equal(t, api.CodeLocalOnly, api.CodeOf(&api.Error{Body: w.Body.String()}), "code of the refusal")
		}
	}
}

func TestForwardedRequestIsNotLocal(t *testing.T) {
	for header, want := range map[string]int{"Accept": 204, "Forwarded": 401, "X-Forwarded-For": 401} {
		r, w := asked("localhost", &net.TCPAddr{IP: net.IPv6loopback}), httptest.NewRecorder()
		r.Header.Set(header, "192.0.2.1")
		guarded(nil).ServeHTTP(w, r)
		assert.Equal(t, want, w.Code, "status with the header %s", header)
	}
}

func TestRemovingAnonymousScopesEndsStreams(t *testing.T) {
	s := withAnonymous(config.ScopeRead, nil)
	streams := s.guard.Load().streams
	assert.NoError(t, s.Apply(Settings{}))
	assert.Error(t, streams.Err(), "the streams of anonymous clients should have ended")
}
