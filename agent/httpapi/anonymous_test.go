package httpapi

import (
	"net"
	"net/http/httptest"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/yacron2/yacron2/agent/config"
)

// withAnonymous returns a server of the handler served, on which requests without a token have a scope.
func withAnonymous(scope config.Scope, tokens []token) *Server {
	s := guarded(nil)
	_ = s.Apply(Settings{tokens: tokens, anonymous: scope, open: []string{pathHealth}, hosts: newHostNames(&config.Web{}, "")})
	return s
}

// TestAnonymous: with anonymousScopes, requests without a token may read, and those with a
// wrong one may not.
func TestAnonymous(t *testing.T) {
	g := withAnonymous(config.ScopeRead, someTokens)
	for _, tt := range []struct {
		method, authorization string
		want                  int
	}{
		{"GET", "", 204}, {"HEAD", "", 204}, {"POST", "", 401},
		{"GET", "Bearer wrong", 401}, {"GET", "Bearer ", 401}, {"POST", "Bearer schlüssel", 204},
	} {
		header := map[string]string{}
		if tt.authorization != "" {
			header["Authorization"] = tt.authorization
		}
		if code := ask(g, tt.method, "/jobs", header).StatusCode; code != tt.want {
			t.Errorf("%s with %q: got %d, want %d", tt.method, tt.authorization, code, tt.want)
		}
	}
}

// Otherwise any web page could read the API through DNS rebinding.
func TestAnonymousReadNeedsAKnownHostName(t *testing.T) {
	s := withAnonymous(config.ScopeRead, someTokens)
	for host, want := range map[string]int{"localhost": 204, "evil.example": 401} {
		w := httptest.NewRecorder()
		s.ServeHTTP(w, asked(host, &net.TCPAddr{IP: net.IPv6loopback}))
		assert.Equal(t, want, w.Code, "status for the host %s", host)
	}
}
