package httpapi

import (
	"net/http"

	"github.com/yacron2/yacron2/ui"
)

const (
	pathPage = "/"
	// pathFiles is the URL prefix of the dashboard's files.
	pathFiles = "/ui/"
)

// dashboardPaths are the paths that need no token: the browser has none before the page can ask
// for it, and the files hold no data.
func dashboardPaths() []string {
	paths := []string{pathPage}
	for _, name := range ui.Names() {
		paths = append(paths, pathFiles+name)
	}
	return paths
}

func (h *handler) dashboardOn() bool { return h.web().UI }

func (h *handler) dashboard(w http.ResponseWriter, r *http.Request) error {
	return h.serveFile(w, r, ui.Index)
}

func (h *handler) dashboardFile(w http.ResponseWriter, r *http.Request) error {
	name := r.PathValue("file")
	if !h.site.Has(name) {
		return errNotFound
	}
	return h.serveFile(w, r, name)
}

// serveFile answers with a file of the dashboard. The configured extra headers may replace its
// security headers, since a proxy in front may need others.
func (h *handler) serveFile(w http.ResponseWriter, r *http.Request, name string) error {
	limitWrite(w)
	h.site.Serve(w, r, name, func(head http.Header) { setHeaders(head, h.web().Headers) })
	return nil
}
