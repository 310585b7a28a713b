package httpapi

import (
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestRouter(t *testing.T) {
	named := func(w response, r *http.Request) error {
		_, err := w.Write([]byte("name=" + r.PathValue("name")))
		return err
	}
	rt := router{
		{method: http.MethodGet, pattern: "/version", handler: func(w response, _ *http.Request) error {
			_, err := w.Write([]byte("v"))
			return err
		}},
		{method: http.MethodGet, pattern: "/jobs/{name}/runs", handler: named},
		{method: http.MethodPost, pattern: "/jobs/{name}/start", handler: named},
		{method: http.MethodGet, pattern: "/both", handler: named},
		{method: http.MethodPost, pattern: "/both", handler: named},
		{method: http.MethodGet, pattern: "/off", handler: named, on: func() bool { return false }},
	}
	tests := []struct {
		method, target string
		status         int
		body, allow    string
	}{
		{"GET", "/version", 200, "v", ""},
		{"HEAD", "/version", 200, "v", ""}, // the server drops the body
		{"GET", "/version?x=1", 200, "v", ""},
		{"POST", "/version", 405, "405: Method Not Allowed", "GET,HEAD"},
		{"DELETE", "/both", 405, "405: Method Not Allowed", "GET,HEAD,POST"},
		{"GET", "/off", 404, "404: Not Found", ""},
		{"POST", "/off", 404, "404: Not Found", ""},
		{"GET", "/version/", 404, "404: Not Found", ""},
		{"GET", "/", 404, "404: Not Found", ""},
		{"GET", "//version", 404, "404: Not Found", ""},
		{"GET", "/jobs/a%2Fb%20c/runs", 200, "name=a/b c", ""},
		{"GET", "/jobs/%C3%A4/runs", 200, "name=ä", ""},
		{"GET", "/jobs/../runs", 200, "name=..", ""},
		{"GET", "/jobs//runs", 404, "404: Not Found", ""},
		{"GET", "/jobs/a/b/runs", 404, "404: Not Found", ""},
		{"GET", "/jobs/a/start", 405, "405: Method Not Allowed", "POST"},
		{"POST", "/jobs/a/start", 200, "name=a", ""},
		{"DELETE", "/jobs/a/start", 405, "405: Method Not Allowed", "POST"},
	}
	for _, tt := range tests {
		t.Run(tt.method+" "+tt.target, func(t *testing.T) {
			w := httptest.NewRecorder()
			r := httptest.NewRequest(tt.method, tt.target, nil)
			if err := rt.serve(response{ResponseWriter: w}, r); err != nil {
				response{ResponseWriter: w}.fail(r, err)
			}
			assert.Equal(t, tt.status, w.Code, "status")
			assert.Equal(t, tt.body, w.Body.String(), "body")
			assert.Equal(t, tt.allow, w.Header().Get("Allow"), "Allow header")
		})
	}
}

func TestHeadNeedsAdminLikeGet(t *testing.T) {
	for _, method := range []string{http.MethodGet, http.MethodHead} {
		if !routes(Config{}).needsAdmin(httptest.NewRequest(method, "/cluster/invitations", nil)) {
			t.Errorf("root may not use %s", method)
		}
	}
}
