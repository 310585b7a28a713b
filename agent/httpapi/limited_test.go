package httpapi

import (
	"context"
	"net/http"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/agent/peer"
)

// A route that any reader may use must say what it shows to a token that is limited to some jobs.
func TestRoutesConsiderLimitedTokens(t *testing.T) {
	for _, r := range routes(Config{}) {
		onlyReads := r.method == http.MethodGet && r.scope == scopeRead
		if onlyReads && !r.namesJob() {
			assert.NotEqual(t, byPath, r.limited, "GET %s: set limited to filters, noJobs or refused", r.pattern)
		}
	}
}

func TestLimitedTokenReadsNoTroubles(t *testing.T) {
	for jobs, want := range map[peer.JobPatterns]bool{"": true, "mine*": false} {
		r := new(http.Request).WithContext(context.WithValue(t.Context(), tokenContext{}, &token{jobs: jobs}))
		got := visibleTroubles(r, []string{"job merger: env_file is missing"})
		require.Len(t, got, 1, "troubles that a token for %q reads", jobs)
		assert.Equal(t, want, strings.Contains(got[0], "merger"), "whether a token for %q sees the job's name in %q", jobs, got[0])
		assert.Nil(t, visibleTroubles(r, nil), "troubles of a healthy node with a token for %q", jobs)
	}
}
