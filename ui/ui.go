// Package ui embeds and serves the dashboard.
//
// The files contain no data or secrets, so they need no token. The page fetches its data from the
// API of the agent that served it.
package ui

import (
	"bytes"
	"compress/gzip"
	"crypto/sha256"
	"embed"
	"encoding/hex"
	"fmt"
	"maps"
	"net/http"
	"path"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"
)

// files are what browsers load. "make bundle" writes the bundle from the modules and style
// sheets in this folder.
//
//go:embed index.html early.js icon.svg bundle
var files embed.FS

// Index is the name of the page itself.
const Index = "index.html"

// contentTypes maps file extensions to media types. With nosniff, browsers reject modules and
// style sheets of any other type.
var contentTypes = map[string]string{
	".html": "text/html; charset=utf-8",
	".js":   "text/javascript; charset=utf-8",
	".css":  "text/css; charset=utf-8",
	".svg":  "image/svg+xml; charset=utf-8",
}

// policy is the Content-Security-Policy: resources only from this agent, no inline code, no markup
// from strings, and no framing.
const policy = "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self' data:; " +
	"connect-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'; " +
	"require-trusted-types-for 'script'; trusted-types 'none'"

// paths maps the name under which a file is served to its path in files.
var paths = map[string]string{
	Index:      Index,
	"app.css":  "bundle/app.css",
	"app.js":   "bundle/app.js",
	"early.js": "early.js",
	"icon.svg": "icon.svg",
}

// Names lists the files of the dashboard, sorted.
func Names() []string { return slices.Sorted(maps.Keys(paths)) }

// Site serves the files of the dashboard.
type Site struct {
	files map[string]func() file
}

// file is one file, ready to be sent.
type file struct {
	contentType string
	digest      string // of plain, in hex
	plain       []byte
	packed      []byte // plain in gzip
}

// New returns the dashboard. A file is read and packed at its first request: most agents never
// get one.
func New() (*Site, error) {
	s := &Site{files: make(map[string]func() file)}
	for _, name := range Names() {
		contentType, known := contentTypes[path.Ext(name)]
		if !known {
			return nil, fmt.Errorf("dashboard: %s has no content type", name)
		}
		s.files[name] = sync.OnceValue(func() file {
			plain, _ := files.ReadFile(paths[name]) // embedded, so it is there
			return prepare(contentType, plain)
		})
	}
	return s, nil
}

func prepare(contentType string, plain []byte) file {
	sum := sha256.Sum256(plain)
	var packed bytes.Buffer
	w := gzip.NewWriter(&packed)
	_, _ = w.Write(plain) // writing to a buffer cannot fail
	_ = w.Close()
	return file{contentType: contentType, digest: hex.EncodeToString(sum[:16]), plain: plain, packed: packed.Bytes()}
}

// Has reports whether there is a file of that name.
func (s *Site) Has(name string) bool { return s.files[name] != nil }

// Serve answers a GET or HEAD request with a file; there must be one of that name. Before
// anything is sent, override may change the headers, except those that describe the body.
func (s *Site) Serve(w http.ResponseWriter, r *http.Request, name string, override func(http.Header)) {
	f := s.files[name]()
	h := w.Header()
	h.Set("Content-Security-Policy", policy)
	h.Set("X-Content-Type-Options", "nosniff")
	h.Set("X-Frame-Options", "DENY")
	h.Set("Referrer-Policy", "no-referrer")
	// Browsers must revalidate cached files, so that versions are not mixed after an upgrade.
	h.Set("Cache-Control", "no-cache")
	override(h)

	body, tag := f.plain, `"`+f.digest+`"`
	h.Del("Content-Encoding")
	h.Add("Vary", "Accept-Encoding")
	if AcceptsGzip(r.Header) {
		body, tag = f.packed, `"`+f.digest+`-gzip"`
		h.Set("Content-Encoding", "gzip")
	}
	h.Set("ETag", tag)
	h.Set("Content-Type", f.contentType)
	h.Set("Content-Length", strconv.Itoa(len(body))) // which ServeContent leaves out with an encoding
	http.ServeContent(w, r, name, time.Time{}, bytes.NewReader(body))
}

// AcceptsGzip reports whether a request allows an answer in gzip.
func AcceptsGzip(h http.Header) bool {
	for coding := range strings.SplitSeq(strings.Join(h.Values("Accept-Encoding"), ","), ",") {
		name, quality, _ := strings.Cut(coding, ";")
		if !strings.EqualFold(strings.TrimSpace(name), "gzip") {
			continue
		}
		q, has := strings.CutPrefix(strings.ReplaceAll(quality, " ", ""), "q=")
		value, err := strconv.ParseFloat(q, 64)
		return !has || err == nil && value > 0
	}
	return false
}
