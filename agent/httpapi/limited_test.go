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

func TestJobPatterns(t *testing.T) {
	const patterns JobPatterns = "backup-*\nreport"
	for name, want := range map[string]bool{
		"backup-db": true, "report": true, "reports": false, "": false, "backup": false,
		"backup-*": true, "backup-*-eu": true, "backup*": false, "*": false, "report*": false, // patterns within these
	} {
		if patterns.Match(name) != want || !JobPatterns("").Match(name) {
			t.Errorf("%q: want %v", name, want)
		}
	}
}
