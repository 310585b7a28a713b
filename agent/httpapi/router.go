package httpapi

import (
	"cmp"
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

	wholeCluster bool // a confined worker refuses it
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
		for i, segment := range strings.Split(route.pattern, "/") {
			if name, ok := strings.CutPrefix(segment, "{"); ok {
				r.SetPathValue(strings.TrimSuffix(name, "}"), path[i])
			}
		}
		return route.serve(w, r)
	}
	if allow != nil {
		w.Header().Set("Allow", strings.Join(allow, ","))
		return bareStatus(http.StatusMethodNotAllowed)
	}
	return errNotFound
}

// serve calls the handler, if the token or the groups of the request allow that.
func (rt route) serve(w response, r *http.Request) error {
	if rt.method == http.MethodPost && rt.scope == scopeRead {
		rt.scope = scopeOperate
	}
	r, err := rt.admitUser(r)
	if err != nil {
		return err
	}
	if err := cmp.Or(rt.admitScope(tokenOf(r).scope), rt.admitLimited(r)); err != nil {
		return err
	}
	return rt.handler(w, r)
}

// admitScope refuses a scope that does not include that of the route.
func (rt route) admitScope(has scope) error {
	switch {
	case has.includes(rt.scope):
		return nil
	case has == scopeOperate:
		return bareError(http.StatusForbidden, needsAdmin)
	case has == scopeRun:
		return bareError(http.StatusForbidden, mayOnlyRead+", and start jobs now")
	case has == scopeApprove:
		return bareError(http.StatusForbidden, mayOnlyRead+" and approve")
	}
	return bareError(http.StatusForbidden, mayOnlyRead)
}

// needsAdmin reports whether a request is for a route of scope admin.
func (rt router) needsAdmin(r *http.Request) bool {
	path := strings.Split(r.URL.EscapedPath(), "/")
	i := slices.IndexFunc(rt, func(route route) bool { return route.takes(r.Method) && route.matches(path) })
	return i >= 0 && rt[i].scope == scopeAdmin
}

// takes reports whether the route is for a method.
func (rt route) takes(method string) bool {
	return method == rt.method || method == http.MethodHead && rt.method == http.MethodGet
}

// matches compares the segments of a path with the pattern.
func (rt route) matches(path []string) bool {
	n := 0
	for want := range strings.SplitSeq(rt.pattern, "/") {
		if n == len(path) || path[n] != want && (path[n] == "" || !strings.HasPrefix(want, "{")) {
			return false
		}
		n++
	}
	return n == len(path)
}
