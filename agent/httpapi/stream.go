package httpapi

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/yacron2/yacron2/agent/feed"
	"github.com/yacron2/yacron2/agent/logging"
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

// eventStream writes server-sent events.
type eventStream struct {
	ctx     context.Context // ends with the request, with the address, or with other tokens
	w       http.ResponseWriter
	buf     bytes.Buffer
	started bool  // the header is sent
	err     error // the first encoding error; flush returns it
}

// streams limits how many streams are open.
type streams struct {
	slots chan struct{} // one element per open stream
	log   hclog.Logger
}

// events responds with an event stream that send writes. The first flush sends the header. An error
// from send only ends the stream.
func (s streams) events(w response, r *http.Request, send func(*eventStream) error) error {
	return s.open(w, r, "text/event-stream", send)
}

// open is events for any type of content.
func (s streams) open(w response, r *http.Request, contentType string, send func(*eventStream) error) error {
	select {
	case s.slots <- struct{}{}:
		defer func() { <-s.slots }()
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
	w.setExtra(head)
	head.Set("Content-Type", contentType)
	if r.Method == http.MethodHead {
		send = (*eventStream).flush
	}
	if err := send(&eventStream{ctx: ctx, w: w}); err != nil {
		s.log.Trace("stream ended", "path", r.URL.Path, "error", err)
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

// eventPause is the time between two writes to a client without a backlog. Events in between are sent
// together, because a thousand clients would otherwise cost a thousand writes per event.
const eventPause = 100 * time.Millisecond

// feedRoutes stream the events and the log of this agent.
type feedRoutes struct {
	local    localNode
	streams  streams
	events   *Events
	agentLog *logging.Log
}

// follow streams the events of this node. The parameter last adds past events, the header
// Last-Event-ID resumes after an event, and the parameters job and kind filter.
func (h *feedRoutes) follow(w response, r *http.Request) error {
	p, t := paramsOf(r), tokenOf(r)
	job, cluster, kinds := p.Get("job"), clusterScope(r), map[string]bool{}
	for _, list := range p.Values["kind"] {
		for kind := range strings.SplitSeq(list, ",") {
			if !slices.Contains(api.EventKinds(), kind) {
				return badRequest("unknown event kind " + quoteName(kind) + ": must be one of " + strings.Join(api.EventKinds(), ", "))
			}
			kinds[kind] = true
		}
	}
	wants := func(m *feed.Message) bool {
		aboutNoJob := m.Job == "" && m.Kind != api.EventPaused && m.Kind != api.EventResumed // these have a pattern
		return (cluster || !m.Remote) && (job == "" || job == m.Job) && (len(kinds) == 0 || kinds[m.Kind]) && (aboutNoJob || t.sees(m.Job))
	}
	last := p.last(eventsKept)
	if p.err != nil {
		return p.err
	}
	return h.streams.events(w, r, func(s *eventStream) error {
		reader, known := h.events.feed.Reader(wants, r.Header.Get("Last-Event-ID"), last)
		return s.followFeed(reader, known, func(lost int) any {
			return api.Event{Kind: api.EventLost, At: api.At(time.Now()), Node: h.local.Name(), Lost: &lost}
		})
	})
}

// monitor streams the agent's own log: the lines of a level and above. The parameter last adds
// past lines, and the header Last-Event-ID resumes after a line. The log has addresses and file
// names, so it needs a token that may operate.
func (h *feedRoutes) monitor(w response, r *http.Request) error {
	p := paramsOf(r)
	level, err := logging.ParseLevel(p.Get("level"))
	p.require(err == nil && slices.Contains(api.LogLevels(), level.String()),
		"unknown log level "+quoteName(p.Get("level"))+": must be one of "+strings.Join(api.LogLevels(), ", "))
	last := p.last(logging.LinesKept)
	if p.err != nil {
		return p.err
	}
	return h.streams.events(w, r, func(s *eventStream) error {
		reader, known, release := h.agentLog.Follow(level, r.Header.Get("Last-Event-ID"), last)
		defer release()
		// Do not log why the stream ended: the line would appear in other clients' streams.
		_ = s.followFeed(reader, known, linesMissing)
		return nil
	})
}

// linesMissing replaces lost lines; lost is 0 if their number is unknown.
func linesMissing(lost int) any {
	line := api.AgentLine{At: api.At(time.Now()), Level: hclog.Warn.String(), Component: "monitor", Message: "lines may be missing here", Lost: &lost}
	if lost > 0 {
		line.Message = fmt.Sprintf("%d lines are missing here: the client is too slow or was disconnected for too long", lost)
	}
	return line
}

// followFeed sends the messages of a feed until the stream ends. gap returns the event that replaces
// lost messages; lost is 0 if their number is unknown. If known is false, the stream starts with one.
//
// The header is sent only now that the reader exists, because a client may cause events as soon as it
// has the header.
func (s *eventStream) followFeed(reader *feed.Reader, known bool, gap func(lost int) any) error {
	if !known {
		s.add("", api.EventLost, feed.JSON(gap(0)))
	}
	pause := time.NewTimer(0)
	defer pause.Stop()
	for {
		if err := s.flush(); err != nil {
			return err
		}
		for pingAt := time.Now().Add(pingInterval); s.buf.Len() == 0; {
			select {
			case <-pause.C:
			case <-s.ctx.Done():
				return s.ctx.Err()
			}
			wait, cancel := context.WithDeadline(s.ctx, pingAt)
			list, lost, err := reader.Wait(wait)
			cancel()
			switch {
			case errors.Is(err, context.DeadlineExceeded):
				s.comment("ping")
			case err != nil:
				return err
			case lost > 0:
				s.add("", api.EventLost, feed.JSON(gap(lost)))
			}
			for _, m := range list {
				s.add(m.ID, m.Kind, m.JSON)
			}
			if len(list) == feed.Batch { // more are probably waiting
				pause.Reset(0)
			} else {
				pause.Reset(eventPause)
			}
		}
	}
}
