package httpapi

import (
	"context"
	"net/http"
	"strings"
	"testing"

	"github.com/yacron2/yacron2/agent/peer"
)

// A route that any reader may use must say what it shows to a token that is limited to some jobs.
func TestRoutesConsiderLimitedTokens(t *testing.T) {
	for _, r := range routes(Config{}) {
		if r.method == http.MethodGet && r.scope == scopeRead && r.limited == byPath && !r.namesJob() {
			t.Errorf("GET %s: set limited to filters, noJobs or refused", r.pattern)
		}
	}
}

func TestLimitedTokenReadsNoTroubles(t *testing.T) {
	for jobs, want := range map[peer.JobPatterns]bool{"": true, "mine*": false} {
		r := new(http.Request).WithContext(context.WithValue(t.Context(), tokenContext{}, &token{jobs: jobs}))
		got := visibleTroubles(r, []string{"job merger: env_file is missing"})
		if len(got) != 1 || strings.Contains(got[0], "merger") != want || visibleTroubles(r, nil) != nil {
			t.Errorf("a token for %q reads %q", jobs, got)
		}
	}
}
