package httpapi

import (
	"cmp"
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
	"github.com/yacron2/yacron2/agent/inspect"
	"github.com/yacron2/yacron2/agent/peer"
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/scheduler"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/run"
)

// logs streams the output of the newest run of a job: the lines that are kept, new ones as
// they come, and an end event. follow=false ends the stream after the lines that are kept. The
// header Last-Event-ID resumes after a line of the same run.
func (h *runRoutes) logs(w response, r *http.Request, job scheduler.JobStatus) error {
	name := job.Job.Name
	p := paramsOf(r)
	follow := p.bool("follow", true)
	if p.err != nil {
		return p.err
	}
	if newest, ok := h.remoteRun(r, job); ok {
		lines, err := h.lastLines(r.Context(), newest)
		if err != nil {
			return unavailable(err.Error() + ": ask the agent on " + newest.Node)
		}
		end := api.LogEnd{Node: newest.Node}
		if newest.Outcome == "" {
			end.Reason = api.LogEndRunning
		}
		return h.streams.events(w, r, func(s *eventStream) error { return newCursor(r, newest.ID+storedLine).replay(s, lines, end) })
	}
	return h.streams.events(w, r, func(s *eventStream) error {
		elsewhere := h.local.otherNode(r) != ""
		if log, id, ok := h.dispatcher.Logs(name); ok && !elsewhere {
			return newCursor(r, id+liveLine).follow(s, log, !follow)
		}
		recent := h.history.RecentRuns(name, 1)
		newest, ok := newestOf(recent, pollsOf(h.history.Host(h.local.Name()), name))
		if !ok || elsewhere {
			s.add("", api.EventEnd, feed.JSON(api.LogEnd{Reason: api.LogEndNoOutput}))
			return s.flush()
		}
		newest.Node = h.local.Name() // it may have had another name
		lines, err := h.lastLines(s.ctx, newest)
		if err != nil {
			return errors.Join(err, s.flush())
		}
		return newCursor(r, newest.ID+storedLine).replay(s, lines, api.LogEnd{})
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
	out := api.LogLine{Stream: line.Stream, Line: line.Text, Shortened: line.Shortened}
	if line.At != 0 {
		out.At = api.At(time.UnixMilli(line.At))
	}
	return out
}

// remoteRun returns the newest run of a job, if it is on another node and the request has cluster scope or
// names that node.
func (h *runRoutes) remoteRun(r *http.Request, status scheduler.JobStatus) (newest history.Run, ok bool) {
	job, records := status.Job.Name, h.history
	if node := r.URL.Query().Get("node"); node != "" {
		records = records.Host(node)
	} else if !clusterScope(r) || status.Job.Local {
		return newest, false
	}
	records = inspect.Listed(records, status)
	newest, ok = newestOf(records.ClusterRuns(job, inspect.ShownRuns), pollsOf(records, job), records.Running(job))
	return newest, ok && newest.Node != h.local.Name()
}

// newestOf returns the run that has started last.
func newestOf(lists ...[]history.Run) (newest history.Run, ok bool) {
	for _, run := range slices.Concat(lists...) {
		if !run.StartedAt.Before(newest.StartedAt) {
			newest, ok = run, true
		}
	}
	return newest, ok
}

// pollsOf returns copies of a job's recent polls, which are not among its recent runs.
func pollsOf(records inspect.History, job string) []history.Run {
	return each(records.Polls(job), func(r *history.Run) history.Run { return *r })
}

// tailEvery is the time between polls that return no lines.
const tailEvery = 100 * time.Millisecond

// runLogs streams the output of one run of any node until it ends: its last lines, or with all=true all of them.
func (h *runRoutes) runLogs(w response, r *http.Request) error {
	run, err := h.requestedRun(r)
	p := paramsOf(r)
	all := p.bool("all", false)
	err = cmp.Or(err, p.err)
	if err != nil {
		return err
	}
	if all {
		return h.wholeLogs(w, r, run)
	}
	tail, node := peer.Tail{Job: run.Job, Run: run.ID}, run.Node
	tail.After = newCursor(r, tail.Run+liveLine).position
	first, err := h.peers.Tail(r.Context(), node, tail)
	if err != nil {
		return unavailable(err.Error())
	}
	return h.streams.events(w, r, func(s *eventStream) error { return h.relay(s, node, tail, first) })
}

// relay sends the lines of an answer and asks for more, until the run ends or its node does not answer.
func (h *runRoutes) relay(s *eventStream, node string, tail peer.Tail, answer peer.TailLines) (err error) {
	c := &cursor{prefix: tail.Run + liveLine, position: tail.After, resumed: true}
	ping := time.NewTicker(pingInterval)
	defer ping.Stop()
	for ; err == nil; answer, err = h.peers.Tail(s.ctx, node, tail) {
		if log, _ := h.dispatcher.RunLog(tail.Job, tail.Run); log != nil {
			return c.follow(s, log, false)
		}
		c.position = answer.After
		c.add(s, answer.Lines...)
		tail.After = c.position
		if answer.Ended {
			return c.end(s, api.LogEnd{})
		}
		if err := s.flush(); err != nil {
			return err
		}
		if len(answer.Lines) > 0 {
			continue
		}
		select {
		case <-s.ctx.Done():
			return s.ctx.Err()
		case <-ping.C:
			s.comment("ping")
		case <-time.After(tailEvery):
		}
	}
	return c.end(s, api.LogEnd{Reason: api.LogEndRunning, Node: node})
}
