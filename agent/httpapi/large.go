package httpapi

import (
	"bytes"
	"compress/gzip"
	"net/http"
	"runtime"

	"golang.org/x/sync/singleflight"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/ui"
)

// largeResponses builds the answers that take time and memory with thousands of jobs. It uses
// at most half of the processors, so that clients cannot delay the jobs. Requests that arrive
// before a build starts share its result, so that no answer is older than its request.
//
// With a thousand jobs and ten clients, an answer takes 0.6 ms instead of the 1.7 ms of a
// build of its own (BenchmarkAPIClients, BenchmarkAPI).
type largeResponses struct {
	slots   chan struct{}
	waiting singleflight.Group
}

func newLargeResponses() *largeResponses {
	return &largeResponses{slots: make(chan struct{}, max(1, runtime.GOMAXPROCS(0)/2))}
}

// get returns the result of build, which may be shared with an identical request.
func (l *largeResponses) get(what string, build func() ([]byte, error)) ([]byte, error) {
	body, err, _ := l.waiting.Do(what, func() (any, error) {
		l.slots <- struct{}{}
		defer func() { <-l.slots }()
		l.waiting.Forget(what)
		return build()
	})
	data, _ := body.([]byte)
	return data, err
}

// large answers 200 with the result of build, which may be shared with requests for the same
// path, scope, content type and encoding.
func (h *handler) large(w http.ResponseWriter, r *http.Request, contentType string, build func() ([]byte, error)) error {
	what := r.URL.Path + " " + r.URL.Query().Get("scope") + " " + contentType
	if contentType == contentTypeJSON {
		w.Header().Add("Vary", "Accept-Encoding")
		if ui.AcceptsGzip(r.Header) {
			w.Header().Set("Content-Encoding", "gzip")
			what, build = what+" gzip", gzipped(build)
		}
	}
	data, err := h.answers.get(what, build)
	if err != nil {
		w.Header().Del("Content-Encoding")
		return err
	}
	return h.send(w, http.StatusOK, contentType, data)
}

// gzipped compresses the result of build. Job entries are repetitive, so a low compression level reduces
// them to a tenth.
func gzipped(build func() ([]byte, error)) func() ([]byte, error) {
	return func() ([]byte, error) {
		data, err := build()
		if err != nil {
			return nil, err
		}
		var out bytes.Buffer
		z, _ := gzip.NewWriterLevel(&out, gzip.BestSpeed) // the level is valid
		_, _ = z.Write(data)                              // writing to a buffer cannot fail
		_ = z.Close()
		return out.Bytes(), nil
	}
}

// largeJSON is large for a JSON value.
func (h *handler) largeJSON(w http.ResponseWriter, r *http.Request, value func() any) error {
	return h.large(w, r, contentTypeJSON, func() ([]byte, error) { return api.Marshal(value()) })
}
