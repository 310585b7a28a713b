package httpapi

import (
	"compress/gzip"
	"fmt"
	"net/http"
	"runtime"
	"strconv"

	"golang.org/x/sync/singleflight"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/ui"
)

// largeResponses builds the answers that take time and memory with thousands of jobs. It uses
// at most half of the processors, so that clients cannot delay the jobs. Requests that arrive
// before a build starts share its result, so that no answer is older than its request.
//
// The README's p99 of GET /jobs with ten clients depends on the sharing: without it, 23 ms instead
// of 12 ms (BenchmarkAPIClients).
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

// share answers 200 with the result of get.
func (l *largeResponses) share(w response, contentType, what string, build func() ([]byte, error)) error {
	data, err := l.get(what, build)
	if err != nil {
		return err
	}
	return w.send(http.StatusOK, contentType, data)
}

// send answers 200 with the result of build, which may be shared with requests for the same
// path, scope, content type, encoding and job patterns.
func (l *largeResponses) send(w response, r *http.Request, contentType string, build func() ([]byte, error)) error {
	what := r.URL.Path + " " + r.URL.Query().Get("scope") + " " + contentType
	compress := contentType == contentTypeJSON && ui.AcceptsGzip(r.Header)
	data, err := l.get(sharingKey(r, what, strconv.FormatBool(compress)), func() ([]byte, error) {
		data, err := build()
		if compress {
			data = ui.Gzip(data, gzip.BestSpeed) // job entries are repetitive: this reduces them to a tenth
		}
		return data, err
	})
	if err != nil {
		return err
	}
	if contentType == contentTypeJSON {
		w.Header().Add("Vary", "Accept-Encoding")
	}
	if compress {
		w.Header().Set("Content-Encoding", "gzip")
	}
	return w.send(http.StatusOK, contentType, data)
}

// sharingKey is equal for requests that may share an answer.
func sharingKey(r *http.Request, parts ...string) string {
	return fmt.Sprintf("%q %q", tokenOf(r).jobs, parts)
}

// json is send for a JSON value.
func (l *largeResponses) json(w response, r *http.Request, value func() any) error {
	return l.send(w, r, contentTypeJSON, func() ([]byte, error) { return api.Marshal(value()) })
}
