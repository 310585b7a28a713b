package agent

import (
	"bytes"
	"compress/gzip"
	"io"
	"net/http"
	"sync"
	"testing"

	"github.com/yacron2/yacron2/test/lib/openapi"
)

var described = sync.OnceValues(func() (*openapi.Description, error) { return openapi.Load("httpapi/openapi.yaml") })

func description(t testing.TB) *openapi.Description {
	t.Helper()
	d, err := described()
	if err != nil {
		t.Fatal(err)
	}
	return d
}

// conforming compares every answer of the API with its description, and counts the streams.
func (a *testAgent) conforming(next http.Handler) http.Handler {
	d := description(a.t)
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		watched := &watchedAnswer{ResponseWriter: w, status: http.StatusOK, agent: a}
		method, path := r.Method, r.URL.EscapedPath()
		next.ServeHTTP(watched, r)
		if watched.stream() {
			a.streams.Add(-1)
		}
		if r.Context().Err() != nil && len(w.Header()) == 0 {
			return // who asked has left, so that there is no answer
		}
		body := watched.body.Bytes()
		if w.Header().Get("Content-Encoding") == "gzip" {
			z, err := gzip.NewReader(&watched.body)
			if err == nil {
				body, err = io.ReadAll(z)
			}
			if err != nil {
				a.t.Errorf("decompressing the response to %s %s: %v", method, path, err)
			}
		}
		if err := d.Check(method, path, watched.status, w.Header(), body); err != nil {
			a.t.Errorf("the response to %s %s does not match openapi.yaml: %v", method, path, err)
		}
	})
}

// watchedAnswer remembers an answer while it is given.
type watchedAnswer struct {
	http.ResponseWriter
	status int
	body   bytes.Buffer
	agent  *testAgent
}

func (w *watchedAnswer) Unwrap() http.ResponseWriter { return w.ResponseWriter }

func (w *watchedAnswer) stream() bool { return w.Header().Get("Content-Type") == "text/event-stream" }

func (w *watchedAnswer) WriteHeader(status int) {
	w.status = status
	w.ResponseWriter.WriteHeader(status)
	if w.stream() {
		w.agent.streams.Add(1)
		w.agent.begun.Add(1)
	}
}

func (w *watchedAnswer) Write(p []byte) (int, error) {
	// Streams are written event by event, so checking the beginning is enough.
	if w.body.Len() < 64<<10 || !w.stream() {
		w.body.Write(p)
	}
	return w.ResponseWriter.Write(p)
}
