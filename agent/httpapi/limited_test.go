package httpapi

import (
	"net/http"
	"testing"
)

// A route that any reader may use must say what it shows to a token that is limited to some jobs.
func TestRoutesConsiderLimitedTokens(t *testing.T) {
	for _, r := range routes(Config{}) {
		if r.method == http.MethodGet && r.scope == scopeRead && r.limited == byPath && !r.namesJob() {
			t.Errorf("GET %s: set limited to filters, noJobs or refused", r.pattern)
		}
	}
}
