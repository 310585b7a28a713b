package httpapi

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/yacron2/yacron2/agent/feed"
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/scheduler"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/run"
)

// logs streams the output of the newest run of a job: the lines that are kept, new ones as
// they come, and an end event. follow=false ends the stream after the lines that are kept. The
// header Last-Event-ID resumes after a line of the same run.
func (h *handler) logs(w http.ResponseWriter, r *http.Request, job scheduler.JobStatus) error {
	name := job.Job.Name
	follow, err := boolParam(r, "follow", true)
	if err != nil {
		return err
	}
	if newest, ok := h.remoteRun(r, name); ok {
		lines, err := h.Records.Output(r.Context(), newest)
		if err != nil {
			return unavailable(err.Error())
		}
		end := api.LogEnd{Node: newest.Node}
		if newest.Outcome == "" {
			end.Reason = api.LogEndRunning
		}
		return h.stream(w, r, func(s *eventStream) error { return newCursor(r, newest.ID+storedLine).replay(s, lines, end) })
	}
	return h.stream(w, r, func(s *eventStream) error {
		if log, id, ok := h.Dispatcher.Logs(name); ok {
			return newCursor(r, id+liveLine).follow(s, log, !follow)
		}
		runs := h.History.RecentRuns(name, 1)
		if len(runs) == 0 {
			s.add("", api.EventEnd, feed.JSON(api.LogEnd{Reason: api.LogEndNoOutput}))
			return s.flush()
		}
		lines, err := h.History.Output(name, runs[0].ID)
		if err != nil {
			return errors.Join(err, s.flush())
		}
		return newCursor(r, runs[0].ID+storedLine).replay(s, lines, api.LogEnd{})
	})
}

// The ID of a line is its run and its number. For lines from the history, the number counts
// from the first line that is kept, so their IDs have another separator.
const (
	liveLine   = "-"
	storedLine = "+"
)

// cursor is a client's position in the output of one run.
type cursor struct {
	prefix   string // of line IDs
	position uint64 // number of the last line sent; lines count from 1
	resumed  bool   // lines after position that are no longer buffered count as lost
}

// newCursor starts after the line in the header Last-Event-ID, if that ID has the prefix.
func newCursor(r *http.Request, prefix string) *cursor {
	text, ok := strings.CutPrefix(r.Header.Get("Last-Event-ID"), prefix)
	if n, err := strconv.ParseUint(text, 10, 64); ok && err == nil {
		return &cursor{prefix: prefix, position: n, resumed: true}
	}
	return &cursor{prefix: prefix}
}

func (c *cursor) id() string { return c.prefix + strconv.FormatUint(c.position, 10) }

// add buffers the next lines.
func (c *cursor) add(s *eventStream, lines ...history.Line) {
	for _, line := range lines {
		c.position++
		s.add(c.id(), api.EventLine, func() ([]byte, error) { return api.Marshal(apiLine(line)) })
	}
}

// end sends the last event of the stream, with the ID of the last line.
func (c *cursor) end(s *eventStream, end api.LogEnd) error {
	s.add(c.id(), api.EventEnd, feed.JSON(end))
	return s.flush()
}

// replay sends the stored lines that the client does not have yet, and ends the stream.
func (c *cursor) replay(s *eventStream, lines []history.Line, end api.LogEnd) error {
	c.position = min(c.position, uint64(len(lines)))
	c.add(s, lines[c.position:]...)
	return c.end(s, end)
}

// follow sends the lines of a local run until it ends, or only the buffered ones if once is set.
func (c *cursor) follow(s *eventStream, log *run.Log, once bool) error {
	var subscription *run.Subscription
	if c.resumed {
		subscription = log.SubscribeAfter(c.position)
	} else {
		subscription = log.Subscribe()
	}
	defer subscription.Close()
	for sent := 0; ; {
		if err := s.flush(); err != nil {
			return err
		}
		wait, cancel := context.WithTimeout(s.ctx, pingInterval)
		if once {
			cancel() // buffered lines are still returned
		}
		lines, lost, err := subscription.Next(wait)
		cancel()
		c.position = subscription.Position() - uint64(len(lines))
		switch {
		case errors.Is(err, io.EOF):
			return c.end(s, api.LogEnd{})
		case once && (errors.Is(err, context.Canceled) && s.ctx.Err() == nil || sent >= run.LogLines):
			return c.end(s, api.LogEnd{Reason: api.LogEndRunning})
		case errors.Is(err, context.DeadlineExceeded):
			s.comment("ping")
		case err != nil:
			return err
		case lost > 0:
			s.comment(fmt.Sprintf("%d lines were lost: this reader is too slow", lost))
		}
		for _, line := range lines {
			c.add(s, history.Line(line))
		}
		sent += len(lines)
	}
}

func apiLine(line history.Line) api.LogLine {
	out := api.LogLine{Stream: line.Stream, Line: line.Text}
	if line.At != 0 {
		out.At = api.At(time.UnixMilli(line.At))
	}
	return out
}

// remoteRun returns the newest run of a job, if it is on another node and the request has cluster scope.
func (h *handler) remoteRun(r *http.Request, job string) (newest history.Run, ok bool) {
	if !clusterScope(r) {
		return newest, false
	}
	for _, run := range slices.Concat(h.History.ClusterRuns(job, shownRuns), h.History.Running(job)) {
		if !run.StartedAt.Before(newest.StartedAt) {
			newest, ok = run, true
		}
	}
	return newest, ok && newest.Node != h.Node()
}
