package httpapi

import (
	"bytes"
	"cmp"
	"context"
	"net/http"
	"time"
)

// How event streams are kept alive.
const (
	// pingInterval is the longest time without data: proxies close idle streams.
	pingInterval = 15 * time.Second
	// writeTimeout ends an answer if the client has stopped reading.
	writeTimeout = 30 * time.Second
)

// streamsContext is the context key of a context that ends when the address is closed, since
// open streams must not delay that.
type streamsContext struct{}

// eventStream writes server-sent events.
type eventStream struct {
	ctx     context.Context // ends with the request, with the address, or with other tokens
	w       http.ResponseWriter
	buf     bytes.Buffer
	started bool  // the header is sent
	err     error // the first encoding error; flush returns it
}

// stream responds with an event stream that send writes. The first flush sends the header. An error
// from send only ends the stream.
func (h *handler) stream(w http.ResponseWriter, r *http.Request, send func(*eventStream) error) error {
	select {
	case h.streams <- struct{}{}:
		defer func() { <-h.streams }()
	default:
		w.Header().Set("Retry-After", "30")
		return unavailable("too many event streams are open")
	}
	ctx, cancel := context.WithCancel(r.Context())
	defer cancel()
	for _, key := range []any{streamsContext{}, guardContext{}} {
		if parent, ok := ctx.Value(key).(context.Context); ok {
			stop := context.AfterFunc(parent, cancel)
			defer stop()
		}
	}
	head := w.Header()
	head.Set("Cache-Control", "no-cache")
	head.Set("X-Accel-Buffering", "no") // nginx must not buffer the lines
	// Compression would also make it buffer them.
	head.Set("Content-Encoding", "identity")
	setHeaders(head, h.web().Headers)
	head.Set("Content-Type", "text/event-stream")
	if r.Method == http.MethodHead {
		send = (*eventStream).flush
	}
	if err := send(&eventStream{ctx: ctx, w: w}); err != nil {
		h.Logger.Trace("stream ended", "path", r.URL.Path, "error", err)
	}
	return nil
}

// add buffers an event whose data is one line. Clients use the ID to resume after it; "" is none.
func (s *eventStream) add(id, name string, encode func() ([]byte, error)) {
	data, err := encode()
	s.err = cmp.Or(s.err, err)
	if id != "" {
		s.buf.WriteString("id: " + id + "\n")
	}
	s.buf.WriteString("event: " + name + "\ndata: ")
	s.buf.Write(data)
	s.buf.WriteString("\n\n")
}

// comment puts a comment into the buffer.
func (s *eventStream) comment(text string) { s.buf.WriteString(": " + text + "\n\n") }

// flush sends what is in the buffer.
func (s *eventStream) flush() error {
	if !s.started {
		s.started = true
		s.w.WriteHeader(http.StatusOK)
	}
	if s.err != nil {
		return s.err
	}
	limitWrite(s.w)
	if _, err := s.buf.WriteTo(s.w); err != nil {
		return err
	}
	return http.NewResponseController(s.w).Flush()
}
