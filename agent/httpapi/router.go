package httpapi

import (
	"net/http"
	"net/url"
	"slices"
	"strings"
)

// handlerFunc serves a request. It returns an error only if it has written nothing.
type handlerFunc func(response, *http.Request) error

// route is one entry of the API. http.ServeMux is not used because it words the answers to
// unknown paths and wrong methods differently, which scripts depend on, and redirects paths
// that it would clean.
type route struct {
	method  string // GET (HEAD follows) or POST
	pattern string // segments; {name} matches one segment and is percent-decoded
	handler handlerFunc
	on      func() bool // nil: always there
	scope   scope       // that a token needs; by default read for GET, and operate for POST
	limited limitedUse  // what a token with tokens[].jobs may do
}

// router matches a request against its routes in order.
type router []route

// serve calls the matching route, or returns 404 or 405.
func (rt router) serve(w response, r *http.Request) error {
	path := strings.Split(r.URL.EscapedPath(), "/")
	for i, segment := range path {
		text, err := url.PathUnescape(segment)
		if err != nil {
			return errNotFound
		}
		path[i] = text
	}
	var allow []string
	for _, route := range rt {
		if !route.matches(path) || route.on != nil && !route.on() {
			continue
		}
		if !route.takes(r.Method) {
			allow = append(allow, strings.Replace(route.method, "GET", "GET,HEAD", 1))
			continue
		}
		if route.method == http.MethodPost && route.scope == scopeRead {
			route.scope = scopeOperate
		}
		if has := tokenOf(r).scope; route.scope > has {
			reason := mayOnlyRead
			if has == scopeOperate {
				reason = needsAdmin
			} else if has == scopeApprove {
				reason += " and approve"
			}
			return bareError(http.StatusForbidden, reason)
		}
		for i, segment := range strings.Split(route.pattern, "/") {
			if name, ok := strings.CutPrefix(segment, "{"); ok {
				r.SetPathValue(strings.TrimSuffix(name, "}"), path[i])
			}
		}
		if err := route.admitLimited(r); err != nil {
			return err
		}
		return route.handler(w, r)
	}
	if allow != nil {
		w.Header().Set("Allow", strings.Join(allow, ","))
		return bareStatus(http.StatusMethodNotAllowed)
	}
	return errNotFound
}

// needsAdmin reports whether a request is for a route of scope admin.
func (rt router) needsAdmin(r *http.Request) bool {
	path := strings.Split(r.URL.EscapedPath(), "/")
	i := slices.IndexFunc(rt, func(route route) bool { return route.takes(r.Method) && route.matches(path) })
	return i >= 0 && rt[i].scope == scopeAdmin
}

// takes reports whether the route is for a method.
func (r route) takes(method string) bool {
	return method == r.method || method == http.MethodHead && r.method == http.MethodGet
}

// matches compares the segments of a path with the pattern.
func (r route) matches(path []string) bool {
	n := 0
	for want := range strings.SplitSeq(r.pattern, "/") {
		if n == len(path) || path[n] != want && (path[n] == "" || !strings.HasPrefix(want, "{")) {
			return false
		}
		n++
	}
	return n == len(path)
}
