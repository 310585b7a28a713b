package httpapi

import (
	"bytes"
	"context"
	"fmt"
	"net/http"
	"strconv"
	"sync/atomic"
	"time"

	"github.com/yacron2/yacron2/api"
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

// streamSlots limits how many event streams are open.
type streamSlots struct {
	limit int64
	open  atomic.Int64
}

func (s *streamSlots) take() bool {
	if s.open.Add(1) <= s.limit {
		return true
	}
	s.open.Add(-1)
	return false
}

func (s *streamSlots) give() { s.open.Add(-1) }

// eventStream writes server-sent events.
type eventStream struct {
	ctx   context.Context // ends with the request, with the address, or with other tokens
	close func()
	w     http.ResponseWriter
	ctrl  *http.ResponseController
	buf   bytes.Buffer
}

// stream prepares an event stream, which the caller must begin and close. It returns nil if
// the request is already answered: after a HEAD, or if too many streams are open.
func (h *handler) stream(w http.ResponseWriter, r *http.Request) *eventStream {
	if !h.streams.take() {
		w.Header().Set("Retry-After", "30")
		h.refuse(w, r, http.StatusServiceUnavailable, "too many event streams are open")
		return nil
	}
	ctx, cancel := context.WithCancel(r.Context())
	s := &eventStream{ctx: ctx, w: w, ctrl: http.NewResponseController(w)}
	var detach []func() bool
	for _, key := range []any{streamsContext{}, guardContext{}} {
		if life, ok := r.Context().Value(key).(context.Context); ok {
			detach = append(detach, context.AfterFunc(life, cancel))
		}
	}
	s.close = func() {
		for _, stop := range detach {
			stop()
		}
		cancel()
		h.streams.give()
	}
	head := w.Header()
	head.Set("Cache-Control", "no-cache")
	head.Set("X-Accel-Buffering", "no") // nginx must not buffer the lines
	// Compression would also make it buffer them.
	head.Set("Content-Encoding", "identity")
	for _, header := range h.headers() {
		head.Set(header.Name, header.Value)
	}
	head.Set("Content-Type", "text/event-stream")
	if r.Method == http.MethodHead {
		s.begin()
		s.close()
		return nil
	}
	return s
}

// begin sends the header. A client may cause events as soon as it has the header, so the
// position in the feed must be fixed before.
func (s *eventStream) begin() {
	s.w.WriteHeader(http.StatusOK)
	_ = s.ctrl.Flush()
}

// add puts an event into the buffer. Clients use the ID to resume after it; "" is none.
func (s *eventStream) add(id, name string, event any) error {
	data, err := api.Marshal(event)
	if err != nil {
		return err
	}
	s.addData(id, name, data)
	return nil
}

// addData is add for an event that is encoded already, in one line.
func (s *eventStream) addData(id, name string, data []byte) {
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
	if s.buf.Len() == 0 {
		return nil
	}
	defer s.buf.Reset()
	limitWrite(s.w)
	if _, err := s.w.Write(s.buf.Bytes()); err != nil {
		return err
	}
	return s.ctrl.Flush()
}

// limitWrite limits the time for the next write to a client.
func limitWrite(w http.ResponseWriter) {
	_ = http.NewResponseController(w).SetWriteDeadline(time.Now().Add(writeTimeout))
}

// lastOf returns the parameter last: with how many past messages a stream begins. ok is false
// if the value was refused.
func (h *handler) lastOf(w http.ResponseWriter, r *http.Request, most int) (n int, ok bool) {
	query := r.URL.Query()
	if !query.Has("last") {
		return 0, true
	}
	n, err := strconv.Atoi(query.Get("last"))
	if err != nil || n < 0 || n > most {
		h.refuse(w, r, http.StatusBadRequest, fmt.Sprintf("last must be a number from 0 to %d, not %s", most, quoteName(query.Get("last"))))
		return 0, false
	}
	return n, true
}
