package httpapi

import (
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

// text answers 200 in plain text.
func (h *handler) text(w http.ResponseWriter, body string) error {
	return h.send(w, http.StatusOK, contentTypeText, []byte(body))
}

// json answers 200 in JSON.
func (h *handler) json(w http.ResponseWriter, v any) error { return h.jsonStatus(w, http.StatusOK, v) }

// jsonStatus answers in JSON.
func (h *handler) jsonStatus(w http.ResponseWriter, status int, v any) error {
	body, err := api.Marshal(v)
	if err != nil {
		return err
	}
	return h.send(w, status, contentTypeJSON, body)
}

// send writes a response with the configured extra headers. It always returns nil: a write error
// cannot be reported to the client.
func (h *handler) send(w http.ResponseWriter, status int, contentType string, body []byte) error {
	write(w, status, contentType, body, h.web().Headers)
	return nil
}

// write writes an answer. An extra header cannot replace the content type.
func write(w http.ResponseWriter, status int, contentType string, body []byte, extra []config.Header) {
	head := w.Header()
	head.Set("X-Content-Type-Options", "nosniff")
	setHeaders(head, extra)
	head.Set("Content-Type", contentType)
	head.Set("Content-Length", strconv.Itoa(len(body)))
	limitWrite(w)
	w.WriteHeader(status)
	_, _ = w.Write(body) //nolint:gosec,nolintlint // plain text or JSON, with nosniff; gosec reports it only in some runs
}

// limitWrite limits the time for the next write to a client.
func limitWrite(w http.ResponseWriter) {
	_ = http.NewResponseController(w).SetWriteDeadline(time.Now().Add(writeTimeout))
}

func setHeaders(head http.Header, extra []config.Header) {
	for _, header := range extra {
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
