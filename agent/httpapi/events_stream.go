package httpapi

import (
	"context"
	"errors"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/yacron2/yacron2/agent/feed"
	"github.com/yacron2/yacron2/api"
)

// eventPause is the least time between two writes to one client. Events in between are sent
// together, because a thousand clients would otherwise cost a thousand writes per event.
const eventPause = 100 * time.Millisecond

// events streams the events of this node. The parameter last adds past events, the header
// Last-Event-ID resumes after an event, and the parameters job and kind filter.
func (h *handler) events(w http.ResponseWriter, r *http.Request) {
	query := r.URL.Query()
	cluster, ok := h.scope(w, r)
	if !ok {
		return
	}
	filter := eventFilter{job: query.Get("job"), cluster: cluster}
	for _, kinds := range query["kind"] {
		for kind := range strings.SplitSeq(kinds, ",") {
			if !slices.Contains(api.EventKinds(), kind) {
				h.refuse(w, r, http.StatusBadRequest, "there is no kind of event "+quoteName(kind)+": the kinds are "+strings.Join(api.EventKinds(), ", "))
				return
			}
			if !slices.Contains(filter.kinds, kind) {
				filter.kinds = append(filter.kinds, kind)
			}
		}
	}
	last, ok := h.lastOf(w, r, eventsKept)
	if !ok {
		return
	}
	s := h.stream(w, r)
	if s == nil {
		return
	}
	defer s.close()
	reader, known := h.Events.feed.Reader(filter.wants, r.Header.Get("Last-Event-ID"), last)
	err := s.follow(reader, known, func(lost int) feed.Message {
		e := api.Event{Kind: api.EventLost, At: api.At(time.Now()), Node: h.Node(), Lost: &lost}
		return feed.Message{Kind: e.Kind, JSON: feed.JSON(e)}
	})
	h.Logger.Trace("event stream ended", "error", err)
}

type eventFilter struct {
	job   string   // "": all
	kinds []string // nil: all

	cluster bool // the runs of other nodes too
}

func (f eventFilter) wants(m *feed.Message) bool {
	return (f.cluster || !m.Elsewhere) && (f.job == "" || f.job == m.Job) && (f.kinds == nil || slices.Contains(f.kinds, m.Kind))
}

// follow sends the messages of a feed until the stream ends. placeholder returns a placeholder for lost
// messages; lost is 0 if their number is unknown. If known is false, the stream starts with a
// placeholder.
func (s *eventStream) follow(reader *feed.Reader, known bool, placeholder func(lost int) feed.Message) error {
	s.begin()
	pause := time.NewTimer(0)
	defer pause.Stop()
	sent := time.Now()
	gap, lost := !known, 0
	var list []feed.Message
	for {
		if gap {
			list = slices.Insert(list, 0, placeholder(lost))
		}
		for _, m := range list {
			data, err := m.JSON()
			if err != nil {
				return err
			}
			s.addData(m.ID, m.Kind, data)
		}
		silence := time.Since(sent)
		if s.buf.Len() == 0 && silence >= pingInterval {
			s.comment("ping")
		}
		if s.buf.Len() > 0 {
			if err := s.flush(); err != nil {
				return err
			}
			sent, silence = time.Now(), 0
		}
		select {
		case <-pause.C:
		case <-s.ctx.Done():
			return s.ctx.Err()
		}
		wait, cancel := context.WithTimeout(s.ctx, pingInterval-silence)
		var err error
		list, lost, err = reader.Wait(wait)
		gap = lost > 0
		cancel()
		if err != nil && !errors.Is(err, context.DeadlineExceeded) {
			return err
		}
		pause.Reset(eventPause)
	}
}
