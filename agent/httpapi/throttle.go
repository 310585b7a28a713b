package httpapi

import (
	"compress/gzip"
	"net/http"
	"runtime"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/ui"
)

// throttle is a semaphore for building the answers that take time and memory with thousands of jobs. They get at
// most half of the processors, so that clients cannot delay the jobs.
type throttle chan struct{}

func newThrottle() throttle { return make(throttle, max(1, runtime.GOMAXPROCS(0)/2)) }

// send answers 200 with the result of build. It compresses JSON if the client accepts that.
func (t throttle) send(w response, r *http.Request, contentType string, build func() ([]byte, error)) error {
	compress := contentType == contentTypeJSON && ui.AcceptsGzip(r.Header)
	body, err := t.body(build, compress)
	if err != nil {
		return err
	}
	if contentType == contentTypeJSON {
		w.Header().Add("Vary", "Accept-Encoding")
	}
	if compress {
		w.Header().Set("Content-Encoding", "gzip")
	}
	return w.send(http.StatusOK, contentType, body)
}

// json is send for a JSON value.
func (t throttle) json(w response, r *http.Request, value func() any) error {
	return t.send(w, r, contentTypeJSON, func() ([]byte, error) { return api.Marshal(value()) })
}

// body calls build when a slot is free. It frees the slot before the answer is sent, so a slow client holds none.
func (t throttle) body(build func() ([]byte, error), compress bool) ([]byte, error) {
	t <- struct{}{}
	defer func() { <-t }()
	body, err := build()
	if err == nil && compress {
		body = ui.Gzip(body, gzip.BestSpeed)
	}
	return body, err
}
