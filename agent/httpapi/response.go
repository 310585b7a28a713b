package httpapi

import (
	"bytes"
	"net/http"
	"slices"
	"strconv"
	"time"

	"github.com/yacron2/yacron2/agent/config"
	"github.com/yacron2/yacron2/api"
)

// The content types of most answers.
const (
	contentTypeJSON = "application/json; charset=utf-8"
	contentTypeText = "text/plain; charset=utf-8"
)

// response answers one request.
type response struct {
	http.ResponseWriter
	extra []config.Header // of web.headers
}

// Unwrap lets an http.ResponseController reach the connection.
func (w response) Unwrap() http.ResponseWriter { return w.ResponseWriter }

// text answers 200 in plain text.
func (w response) text(body string) error {
	return w.send(http.StatusOK, contentTypeText, []byte(body))
}

// json answers 200 in JSON.
func (w response) json(v any) error { return w.jsonStatus(http.StatusOK, v) }

// result is json, but only returns err if that is not nil.
func (w response) result(v any, err error) error {
	if err != nil {
		return err
	}
	return w.json(v)
}

// jsonStatus answers in JSON.
func (w response) jsonStatus(status int, v any) error {
	body, err := api.Marshal(v)
	if err != nil {
		return err
	}
	return w.send(status, contentTypeJSON, body)
}

// send writes a whole answer. An extra header cannot replace the content type. It always returns nil: a write
// error cannot be reported to the client.
func (w response) send(status int, contentType string, body []byte) error {
	head := w.Header()
	head.Set("X-Content-Type-Options", "nosniff")
	w.setExtra(head)
	head.Set("Content-Type", contentType)
	head.Set("Content-Length", strconv.Itoa(len(body)))
	limitWrite(w)
	w.WriteHeader(status)
	_, _ = bytes.NewReader(body).WriteTo(w)
	return nil
}

// limitWrite limits the time for the next write to a client.
func limitWrite(w http.ResponseWriter) {
	_ = http.NewResponseController(w).SetWriteDeadline(time.Now().Add(writeTimeout))
}

func (w response) setExtra(head http.Header) {
	for _, header := range w.extra {
		head.Set(header.Name, header.Value)
	}
}

// each converts the elements of a list for a response. It returns nil for an empty list.
func each[T, U any](list []T, convert func(T) U) []U {
	out := slices.Grow([]U(nil), len(list))
	for _, element := range list {
		out = append(out, convert(element))
	}
	return out
}
