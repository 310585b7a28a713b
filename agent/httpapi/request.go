package httpapi

import (
	"cmp"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"path"
	"strconv"
	"strings"
	"time"

	"github.com/yacron2/yacron2/api"
)

// jobName returns the segment {name} of the path, or the parameter name if the segment is
// "-". Jobs named "." or ".." need the parameter: clients and proxies remove such segments.
func jobName(r *http.Request) string {
	name := r.PathValue("name")
	if name == "-" {
		name = cmp.Or(r.URL.Query().Get("name"), name)
	}
	return name
}

// wantsJSON reports whether the client asks for JSON by name. Wildcards get plain text, as
// curl users expect.
func wantsJSON(r *http.Request) bool {
	for _, header := range r.Header.Values("Accept") {
		for media := range strings.SplitSeq(header, ",") {
			name, _, _ := strings.Cut(media, ";")
			if strings.EqualFold(strings.TrimSpace(name), "application/json") {
				return true
			}
		}
	}
	return false
}

// scoped validates the parameter scope, for the routes that support it.
func scoped(next handlerFunc) handlerFunc {
	return func(w http.ResponseWriter, r *http.Request) error {
		if text := r.URL.Query().Get("scope"); text == api.ScopeCluster {
			w.Header().Set(api.HeaderScope, text) // agents of version 0.1 ignore the parameter
		} else if text != "" {
			return badRequest("scope must be cluster, not " + quoteName(text))
		}
		return next(w, r)
	}
}

// clusterScope reports whether a request covers all nodes instead of only this one.
func clusterScope(r *http.Request) bool { return r.URL.Query().Get("scope") == api.ScopeCluster }

// timeParam returns a query parameter in RFC 3339 form, or fallback if it is empty.
func timeParam(r *http.Request, name string, fallback time.Time) (time.Time, error) {
	text := r.URL.Query().Get(name)
	if text == "" {
		return fallback, nil
	}
	at, err := time.Parse(time.RFC3339, text)
	if err != nil {
		return at, badRequest(name + " must be a timestamp such as 2026-01-31T06:00:00Z")
	}
	if at.IsZero() && fallback.IsZero() {
		return at, zeroTime(name)
	}
	return at, nil
}

// zeroTime refuses Go's zero time where it would be taken for a missing value.
func zeroTime(name string) error {
	return badRequest(name + " must be after 0001-01-01T00:00:00Z: leave it out for the default")
}

// countParam returns a query parameter from 1 to limit, or fallback if it is empty.
func countParam(r *http.Request, name string, fallback, limit int) (int, error) {
	n, err := strconv.Atoi(cmp.Or(r.URL.Query().Get(name), strconv.Itoa(fallback)))
	if err != nil || n < 1 || n > limit {
		return 0, badRequest(name + " must be a number from 1 to " + strconv.Itoa(limit))
	}
	return n, nil
}

// boolParam returns a query parameter that is true or false, or fallback if it is empty.
func boolParam(r *http.Request, name string, fallback bool) (bool, error) {
	text := cmp.Or(r.URL.Query().Get(name), strconv.FormatBool(fallback))
	if text != "true" && text != "false" {
		return false, badRequest(name + " must be true or false, not " + quoteName(text))
	}
	return text == "true", nil
}

// readBody decodes an optional JSON object. keys lists the allowed fields for the error message.
func readBody[T any](body io.Reader, keys string) (request T, err error) {
	d := json.NewDecoder(body)
	d.DisallowUnknownFields()
	if err = d.Decode(&request); err == nil {
		if _, err = d.Token(); !errors.Is(err, io.EOF) {
			err = errors.New("unexpected data after the object")
		}
	}
	if errors.Is(err, io.EOF) {
		return request, nil
	}
	return request, badRequest("the body must be JSON with " + keys + ": " + err.Error())
}

// clientKind names the kind of client of a request.
func clientKind(r *http.Request) string {
	switch {
	case r.Header.Get("Origin") != "" || r.Header.Get("Sec-Fetch-Site") != "": // set by browsers alone
		return "web UI"
	case strings.HasPrefix(r.UserAgent(), api.CommandLine):
		return "command line"
	}
	return "HTTP API"
}

// origin names the kind of client and the token of a request, for the log and the history.
func origin(r *http.Request) string {
	text := clientKind(r)
	if name := tokenOf(r).name; name != "" {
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
