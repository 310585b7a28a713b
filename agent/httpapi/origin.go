package httpapi

import (
	"net/http"
	"path"
	"strings"

	"github.com/yacron2/yacron2/api"
)

// origin names the kind of client and the token of a request, for the log and the history.
func origin(r *http.Request) string {
	text := "HTTP API"
	switch {
	case r.Header.Get("Origin") != "" || r.Header.Get("Sec-Fetch-Site") != "": // set by browsers alone
		text = "web UI"
	case strings.HasPrefix(r.UserAgent(), api.CommandLine):
		text = "command line"
	}
	if name := tokenOf(r); name != "" {
		text += " with token " + quoteName(name)
	}
	return text
}

// logRequest logs an accepted request to start, cancel, pause or resume a job, or to reload the
// configuration (job is "" then), with its origin and address.
func (h *handler) logRequest(r *http.Request, job string) {
	pairs := []any{"action", path.Base(r.URL.Path)}
	if job != "" {
		pairs = append(pairs, "job", job)
	}
	pairs = append(pairs, "via", origin(r))
	if clusterScope(r) {
		pairs = append(pairs, "scope", api.ScopeCluster)
	}
	if client := clientOf(r); client != "" {
		pairs = append(pairs, "from", client)
	}
	h.Logger.Info("API request", pairs...)
}
