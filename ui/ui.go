// Package ui embeds and serves the dashboard. Start with [Serve]. The dashboard's source is the JavaScript
// modules in src, which README.md describes.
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
	"maps"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"
)

// files are what browsers load. "make bundle" writes the bundle from the modules and style
// sheets in src.
//
//go:embed index.html early.js icon.svg bundle
var files embed.FS

// Index is the name of the page itself.
const Index = "index.html"

// onDemand is the script that app.js loads at the first visit to one of its views.
const onDemand = "on-demand.js"

// policy is the Content-Security-Policy: resources only from this agent, no inline code, no markup
// from strings, and no framing.
const policy = "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self' data:; " +
	"connect-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'; " +
	"require-trusted-types-for 'script'; trusted-types 'none'"

// site has the files of the dashboard by the name under which they are served.
var site = map[string]func() file{
	Index:      load(Index, "text/html"),
	"app.css":  load("bundle/app.css", "text/css"),
	"app.js":   load("bundle/app.js", "text/javascript"),
	onDemand:   load("bundle/"+onDemand, "text/javascript"),
	"early.js": load("early.js", "text/javascript"),
	"icon.svg": load("icon.svg", "image/svg+xml"),
}

// Names lists the files of the dashboard, sorted.
func Names() []string { return slices.Sorted(maps.Keys(site)) }

// file is one file, ready to be sent.
type file struct {
	contentType string // with nosniff, browsers reject modules and style sheets of a wrong type
	digest      string // of plain, in hex
	plain       []byte
	packed      []byte // plain in gzip
}

// load returns a function that reads and compresses a file at its first request: most agents
// never get one.
func load(path, mediaType string) func() file {
	return sync.OnceValue(func() file {
		plain, _ := files.ReadFile(path) // embedded, so it is there
		sum := sha256.Sum256(plain)
		return file{mediaType + "; charset=utf-8", hex.EncodeToString(sum[:16]), plain, Gzip(plain, gzip.BestCompression)}
	})
}

// Gzip compresses data at one of the levels of package gzip.
func Gzip(data []byte, level int) []byte {
	var packed bytes.Buffer
	w, _ := gzip.NewWriterLevel(&packed, level)
	_, _ = w.Write(data) // writing to a buffer cannot fail
	_ = w.Close()
	return packed.Bytes()
}

// Serve answers a GET or HEAD request with a file, or returns false if there is none of that name.
// Before anything is sent, override may change the headers, except those that describe the body.
func Serve(w http.ResponseWriter, r *http.Request, name string, override func(http.Header)) bool {
	if site[name] == nil {
		return false
	}
	f := site[name]()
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
	return true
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
