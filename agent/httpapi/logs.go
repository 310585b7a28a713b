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

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/scheduler"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/run"
)

// logs streams the output of the newest run of a job: the lines that are kept, new ones as
// they come, and an end event. follow=false ends the stream after the lines that are kept. The
// header Last-Event-ID resumes after a line of the same run.
func (h *handler) logs(w http.ResponseWriter, r *http.Request, job scheduler.JobStatus) {
	name := job.Job.Name
	once := false
	switch follow := r.URL.Query().Get("follow"); follow {
	case "", "true":
	case "false":
		once = true
	default:
		h.refuse(w, r, http.StatusBadRequest, "follow must be true or false, not "+quoteName(follow))
		return
	}
	cluster, ok := h.scope(w, r)
	if !ok {
		return
	}
	after := r.Header.Get("Last-Event-ID")
	if cluster {
		if newest, ok := h.newestRun(name); ok && newest.Node != h.Node() {
			h.remoteLogs(w, r, newest, after)
			return
		}
	}
	s := h.stream(w, r)
	if s == nil {
		return
	}
	defer s.close()
	s.begin()
	var err error
	if log, id, ok := h.Dispatcher.Logs(name); ok {
		err = follow(s, log, id, after, once)
	} else {
		err = h.replay(s, name, after)
	}
	if err != nil {
		h.Logger.Trace("log stream ended early", "job", name, "error", err)
	}
}

// The ID of a line is its run and its number. For lines from the history, the number counts
// from the first line that is kept, so their IDs have another separator.
const (
	liveLine = "-"
	keptLine = "+"
)

func lineID(run, kind string, position uint64) string {
	return run + kind + strconv.FormatUint(position, 10)
}

// positionIn returns the number in the ID of a line; false if it is of another run.
func positionIn(run, kind, id string) (uint64, bool) {
	text, ok := strings.CutPrefix(id, run+kind)
	if !ok {
		return 0, false
	}
	n, err := strconv.ParseUint(text, 10, 64)
	return n, err == nil
}

// follow sends the lines of a run until it ends, or only the present ones if once is set.
func follow(s *eventStream, log *run.Log, id, after string, once bool) error {
	var subscription *run.Subscription
	if position, ok := positionIn(id, liveLine, after); ok {
		subscription = log.SubscribeAfter(position)
	} else {
		subscription = log.Subscribe()
	}
	defer subscription.Close()
	for sent := 0; ; {
		wait, cancel := context.WithTimeout(s.ctx, pingInterval)
		if once {
			cancel() // buffered lines are still returned
		}
		lines, lost, err := subscription.Next(wait)
		cancel()
		switch {
		case errors.Is(err, io.EOF):
			return s.end(lineID(id, liveLine, subscription.Position()), api.LogEnd{})
		case once && (errors.Is(err, context.Canceled) && s.ctx.Err() == nil || sent >= run.LogLines):
			return s.end(lineID(id, liveLine, subscription.Position()), api.LogEnd{Reason: api.LogEndRunning})
		case errors.Is(err, context.DeadlineExceeded):
			s.comment("ping")
		case err != nil:
			return err
		case lost > 0:
			s.comment(fmt.Sprintf("%d lines were lost: this reader is too slow", lost))
		}
		first := subscription.Position() - uint64(len(lines)) + 1
		for i, line := range lines {
			event := apiLine(history.Line(line))
			if err := s.add(lineID(id, liveLine, first+uint64(i)), api.EventLine, event); err != nil {
				return err
			}
		}
		if err := s.flush(); err != nil {
			return err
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

// newestRun returns the run of a job that was started last, on any node.
func (h *handler) newestRun(job string) (newest history.Run, ok bool) {
	for _, run := range slices.Concat(h.History.ClusterRuns(job, shownRuns), h.History.ClusterStarted()) {
		if run.Job == job && !run.StartedAt.Before(newest.StartedAt) {
			newest, ok = run, true
		}
	}
	return newest, ok
}

// remoteLogs sends the lines that are known of a run of another node.
func (h *handler) remoteLogs(w http.ResponseWriter, r *http.Request, run history.Run, after string) {
	lines, err := h.Records.Output(r.Context(), run)
	if err != nil {
		h.refuse(w, r, http.StatusServiceUnavailable, err.Error())
		return
	}
	s := h.stream(w, r)
	if s == nil {
		return
	}
	defer s.close()
	s.begin()
	end := api.LogEnd{Node: run.Node}
	if run.Outcome == "" {
		end.Reason = api.LogEndRunning
	}
	if err := s.sendKept(run.ID, lines, after, end); err != nil {
		h.Logger.Trace("log stream ended early", "job", run.Job, "error", err)
	}
}

// replay sends the lines that the history keeps of the newest run.
func (h *handler) replay(s *eventStream, job, after string) error {
	runs := h.History.RecentRuns(job, 1)
	if len(runs) == 0 {
		return s.end("", api.LogEnd{Reason: api.LogEndNoOutput})
	}
	id := runs[0].ID
	lines, err := h.History.Output(job, id)
	if err != nil {
		return err
	}
	return s.sendKept(id, lines, after, api.LogEnd{})
}

// sendKept sends the lines from the history of a run that come after the one with an ID.
func (s *eventStream) sendKept(id string, lines []history.Line, after string, end api.LogEnd) error {
	seen, _ := positionIn(id, keptLine, after)
	for i, line := range lines {
		if position := uint64(i) + 1; position > seen {
			if err := s.add(lineID(id, keptLine, position), api.EventLine, apiLine(line)); err != nil {
				return err
			}
		}
	}
	return s.end(lineID(id, keptLine, uint64(len(lines))), end)
}

// end sends the last event of a log stream, with the ID of the last line.
func (s *eventStream) end(id string, end api.LogEnd) error {
	if err := s.add(id, api.EventEnd, end); err != nil {
		return err
	}
	return s.flush()
}
