package httpapi

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"strings"
	"sync"
	"time"

	"github.com/yacron2/yacron2/agent/audit/trail"
	"github.com/yacron2/yacron2/agent/feed"
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/internal/timing"
)

const (
	// auditedByDefault is the period of an audit without the parameter from.
	auditedByDefault = 30 * 24 * time.Hour
	// progressEvery is the time between two progress events of an audit.
	progressEvery = 500 * time.Millisecond
)

// audit compares the firings that were due with the records. A client that accepts an event stream also gets the progress.
func (h *archiveRoutes) audit(w response, r *http.Request) error {
	p := paramsOf(r)
	q := p.records(tokenOf(r), h.catalog)
	to := cmp.Or(q.To, time.Now())
	if p.require(!to.Before(q.From), "from must not be in the future"); p.err != nil {
		return p.err
	}
	request := trail.Request{From: cmp.Or(q.From, to.Add(-auditedByDefault)), To: to, Selects: q.SelectsJob}
	if strings.Contains(r.Header.Get("Accept"), "text/event-stream") {
		return h.streams.events(w, r, func(s *eventStream) error { return h.streamAudit(s, request) })
	}
	result, err := h.auditor.Audit(r.Context(), request)
	if errors.Is(err, context.Canceled) { // the client has left
		return nil
	}
	return w.result(result, err)
}

// streamAudit sends the progress of an audit at regular intervals, and then its result.
func (h *archiveRoutes) streamAudit(s *eventStream, request trail.Request) error {
	request.Meter = new(trail.Meter)
	ctx, stop := context.WithCancel(s.ctx)
	var reporter sync.WaitGroup
	reporter.Go(func() {
		for timing.Sleep(ctx, progressEvery) == nil {
			s.add("", api.EventProgress, feed.JSON(request.Meter.Read()))
			if s.flush() != nil {
				stop()
			}
		}
	})
	result, err := h.auditor.Audit(ctx, request)
	stop()
	reporter.Wait()

	end := api.AuditEnd{Audit: &result}
	if err != nil {
		end = api.AuditEnd{Error: err.Error()}
	}
	s.add("", api.EventEnd, feed.JSON(end))
	return s.flush()
}
