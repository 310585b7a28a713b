package httpapi

import (
	"cmp"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"strings"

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
	return func(w response, r *http.Request) error {
		if text := r.URL.Query().Get("scope"); text == api.ScopeCluster {
			w.Header().Set(api.HeaderScope, text)
		} else if text != "" {
			return badRequest("scope must be cluster, not " + quoteName(text))
		}
		return next(w, r)
	}
}

// clusterScope reports whether a request covers all nodes instead of only this one.
func clusterScope(r *http.Request) bool { return r.URL.Query().Get("scope") == api.ScopeCluster }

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

// requesterOf names the kind of client and the token or user of a request, for the log and the history.
func requesterOf(r *http.Request) string {
	t := tokenOf(r)
	switch {
	case t.user != nil:
		return clientKind(r) + " as " + quoteName(t.name)
	case t.name != "":
		return clientKind(r) + " with token " + quoteName(t.name)
	}
	return clientKind(r)
}
