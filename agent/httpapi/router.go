package httpapi

import (
	"net/http"
	"net/url"
	"strconv"
	"strings"

	"github.com/yacron2/yacron2/api"
)

// route is one entry of the API. http.ServeMux is not used because it words the answers to
// unknown paths and wrong methods differently, which scripts depend on, and redirects paths
// that it would clean.
type route struct {
	method  string // GET (HEAD follows) or POST
	pattern string // segments; {name} matches one segment and is percent-decoded
	handler http.HandlerFunc
	on      func() bool // nil: always there
	scope   scope       // that a token needs; by default read for GET, and operate for POST
}

// router matches a request against its routes in order.
type router []route

// ServeHTTP calls the matching route, or answers 404 or 405.
func (rt router) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	path := strings.Split(r.URL.EscapedPath(), "/")
	for i, segment := range path {
		text, err := url.PathUnescape(segment)
		if err != nil {
			plainStatus(w, r, http.StatusNotFound)
			return
		}
		path[i] = text
	}
	method := r.Method
	if method == http.MethodHead {
		method = http.MethodGet
	}
	allow := ""
	for _, route := range rt {
		if !route.matches(path) || route.on != nil && !route.on() {
			continue
		}
		if method != route.method {
			allow = strings.Replace(route.method, "GET", "GET,HEAD", 1)
			continue
		}
		if route.method == http.MethodPost && route.scope == scopeRead {
			route.scope = scopeOperate
		}
		if has := scopeOf(r); route.scope > has {
			reason := mayOnlyRead
			if has == scopeApprove {
				reason += " and approve"
			}
			plainText(w, r, http.StatusForbidden, reason)
			return
		}
		for i, segment := range strings.Split(route.pattern, "/") {
			if name, ok := strings.CutPrefix(segment, "{"); ok {
				r.SetPathValue(strings.TrimSuffix(name, "}"), path[i])
			}
		}
		route.handler(w, r)
		return
	}
	if allow != "" {
		w.Header().Set("Allow", allow)
		plainStatus(w, r, http.StatusMethodNotAllowed)
		return
	}
	plainStatus(w, r, http.StatusNotFound)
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

// plainStatus answers with a status and its standard words, such as "404: Not Found".
func plainStatus(w http.ResponseWriter, r *http.Request, status int) {
	plainText(w, r, status, http.StatusText(status))
}

// plainText answers an error without the configured headers: as text that begins with the
// status code, or as JSON if the client asked for that.
func plainText(w http.ResponseWriter, r *http.Request, status int, text string) {
	contentType, body := contentTypeText, []byte(strconv.Itoa(status)+": "+text)
	if wantsJSON(r) {
		if data, err := api.Marshal(api.ErrorBody{Error: text}); err == nil {
			contentType, body = contentTypeJSON, data
		}
	}
	write(w, status, contentType, body, nil)
}
