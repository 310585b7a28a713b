package httpapi

import (
	"testing"
)

// TestAnonymous: with anonymousScopes, requests without a token may read, and those with a
// wrong one may not.
func TestAnonymous(t *testing.T) {
	g := guarded(append([]token{anonymous}, someTokens...))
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
