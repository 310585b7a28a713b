package httpapi

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"mime"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/yacron2/yacron2/agent/feed"
	"github.com/yacron2/yacron2/agent/peer"
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/internal/timing"
	"github.com/yacron2/yacron2/scheduler"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/history/archive"
	"github.com/yacron2/yacron2/scheduler/output"
)

// runRoutes show single runs and their output.
type runRoutes struct {
	local      localNode
	catalog    catalog
	dispatcher *scheduler.Dispatcher
	history    History
	archive    *archive.Archive
	peers      *peer.Client
	streams    streams
}

// requestedRun returns the run that a request names, also if its job is no longer configured. A run that has no
// record yet needs the parameter node.
func (h *runRoutes) requestedRun(r *http.Request) (history.Run, error) {
	job, id, node := jobName(r), r.PathValue("id"), r.URL.Query().Get("node")
	run, found := h.findRun(job, id)
	if _, configured := h.catalog.find(r, job); !found && !configured {
		return run, errNotFound
	}
	if !found && node == "" || strings.ContainsAny(id, "\r\n") {
		return run, unknownRun(id)
	}
	run.Job, run.ID, run.Node = job, id, cmp.Or(run.Node, node, h.local.name())
	return run, nil
}

// download serves the whole output of a run so far as a text file.
func (h *runRoutes) download(w response, r *http.Request) error {
	run, err := h.requestedRun(r)
	if err != nil {
		return err
	}
	return h.streams.open(w, r, contentTypeText, func(s *eventStream) error {
		head := w.Header()
		head.Set("X-Content-Type-Options", "nosniff")
		head.Set("Content-Disposition", mime.FormatMediaType("attachment", map[string]string{"filename": run.Job + "-" + run.ID + ".txt"}))
		c := outputCopy{from: h, run: run, to: s, write: func(piece output.Piece, _ output.Position) {
			s.buf.WriteString(piece.Text)
			if !piece.Partial {
				s.buf.WriteByte('\n')
			}
		}}
		if _, err := c.copy(false); err != nil { // the connection must break, or the client takes the file for complete
			return errors.Join(err, http.NewResponseController(w).SetWriteDeadline(time.Now()))
		}
		return s.flush()
	})
}

// wholeLogs streams the output of a run from its first line. The ID of an event is that of the other log streams;
// within a long line, a dot and the bytes so far follow.
func (h *runRoutes) wholeLogs(w response, r *http.Request, run history.Run) error {
	p := paramsOf(r)
	follow := p.bool("follow", true)
	if p.err != nil {
		return p.err
	}
	prefix := run.ID + liveLine
	id := func(p output.Position) string {
		return prefix + strings.TrimSuffix(fmt.Sprintf("%d.%d", p.Line, p.Offset), ".0")
	}
	return h.streams.events(w, r, func(s *eventStream) error {
		c := outputCopy{from: h, run: run, to: s, write: func(piece output.Piece, after output.Position) {
			line := apiLine(piece.Line)
			line.Partial = piece.Partial
			s.add(id(after), api.EventLine, func() ([]byte, error) { return api.Marshal(line) })
		}}
		if last, ok := strings.CutPrefix(r.Header.Get("Last-Event-ID"), prefix); ok {
			line, offset, _ := strings.Cut(last, ".")
			c.cursor.Line, _ = strconv.ParseUint(line, 10, 63) // as in the other streams, another ID starts anew
			c.cursor.Offset, _ = strconv.ParseUint(offset, 10, 63)
		}
		end, err := c.copy(follow)
		if err != nil {
			return err
		}
		s.add(id(c.cursor.Position), api.EventEnd, feed.JSON(end))
		return s.flush()
	})
}

// outputCopy sends the whole output of a run to one client, page by page. A note replaces what is missing.
type outputCopy struct {
	from   *runRoutes
	run    history.Run
	to     *eventStream
	write  func(piece output.Piece, after output.Position) // into the buffer of to
	cursor output.Cursor
	stream string // of the last piece
}

// copy sends the output until the run ends or, unless follow is set, what the run has printed so far.
func (c *outputCopy) copy(follow bool) (api.LogEnd, error) {
	ctx, sent := c.to.ctx, time.Now()
	for until := uint64(0); ctx.Err() == nil; {
		page, err := c.from.peers.OutputPage(ctx, c.run, peer.OutputQuery{Job: c.run.Job, Run: c.run.ID, Cursor: c.cursor})
		if err != nil || page.Ended {
			return c.finish(err), ctx.Err()
		}
		if len(page.Pieces) > 0 {
			c.send(page.Page)
		} else if !follow {
			return api.LogEnd{Reason: api.LogEndRunning}, nil
		}
		until = cmp.Or(until, page.Printed)
		if !follow && until > 0 && c.cursor.Line > until {
			return api.LogEnd{Reason: api.LogEndRunning}, nil
		}
		if time.Since(sent) > pingInterval && c.to.buf.Len() == 0 {
			c.to.comment("ping")
		}
		if c.to.buf.Len() > 0 {
			sent = time.Now()
		}
		if err := c.to.flush(); err != nil {
			return api.LogEnd{}, err
		}
		if len(page.Pieces) == 0 || follow && c.cursor.Line == page.Printed { // each request makes the node write a block
			_ = timing.Sleep(ctx, tailEvery) // the loop checks ctx
		}
	}
	return api.LogEnd{}, ctx.Err()
}

func (c *outputCopy) send(page output.Page) {
	c.skipTo(page.From, "")
	for _, piece := range page.Pieces {
		c.cursor.Position, c.stream = c.cursor.After(piece), piece.Stream
		c.write(piece, c.cursor.Position)
	}
	c.cursor = page.Next
}

// skipTo moves the cursor, and says how much it has skipped. why is the error of the run's node, if any.
func (c *outputCopy) skipTo(to output.Position, why string) {
	from := c.cursor.Position
	if to.Compare(from) <= 0 {
		return
	}
	var missing []string
	if lines := to.Line - min(to.Line, from.Begun()); lines == 1 {
		missing = append(missing, "1 line")
	} else if lines > 1 {
		missing = append(missing, fmt.Sprintf("%d lines", lines))
	}
	if from.Offset > 0 || to.Offset > 0 {
		missing = append(missing, "a part of a long line")
	}
	c.note(to, strings.Join(missing, " and ")+" left out: "+cmp.Or(why, "not kept"))
}

// note sends a line of the agent in place of the output up to a position.
func (c *outputCopy) note(to output.Position, text string) {
	if c.cursor.Offset > 0 {
		c.write(output.Piece{Line: history.Line{Stream: cmp.Or(c.stream, api.StreamAgent)}}, c.cursor.Position) // ends the line
	}
	c.cursor.Position = to
	c.write(output.Piece{Line: history.Line{Stream: api.StreamAgent, Text: "[... " + text + " ...]"}}, to)
}

// finish sends the last lines from the history, as far as the run's node has not sent them. failed is why that node
// could not be asked, or nil.
func (c *outputCopy) finish(failed error) (end api.LogEnd) {
	run, found := c.from.findRun(c.run.Job, c.run.ID) // it may have ended meanwhile
	total, known := run.Printed()
	var last []history.Line
	if found && (c.cursor.Line < total || !known && c.cursor.Begun() == 0) {
		last, _ = c.from.peers.Output(c.to.ctx, run) // the notes say what is missing
	}
	count := uint64(len(last))
	first := total - min(total, count) // how many lines precede them
	if failed != nil && (!known || first > c.cursor.Line) {
		end = api.LogEnd{Node: c.run.Node, Error: failed.Error()}
		if run.Outcome == "" {
			end.Reason = api.LogEndRunning
		}
		if !known {
			c.note(c.cursor.Position, "output may be missing: "+end.Error)
		}
	} else if !known && count == history.OutputLines {
		c.note(c.cursor.Position, "earlier lines are not kept")
	}
	c.skipTo(output.Position{Line: max(first, c.cursor.Begun())}, end.Error)
	for _, line := range last[min(count, c.cursor.Line-first):] {
		c.cursor.Line++
		c.write(output.Piece{Line: line}, c.cursor.Position)
	}
	return end
}

// lastLines returns the last lines of a run on any node. If the history has none, the run's node may have stored them.
func (h *runRoutes) lastLines(ctx context.Context, run history.Run) ([]history.Line, error) {
	lines, err := h.peers.Output(ctx, run)
	if printed, _ := run.Printed(); len(lines) == 0 && (printed > 0 || run.Outcome == history.Lost) {
		if stored, _ := h.peers.Tail(ctx, run.Node, peer.Tail{Job: run.Job, Run: run.ID}); len(stored.Lines) > 0 {
			return stored.Lines, nil
		}
	}
	return lines, err
}

// findRun returns the record of a run of any node.
func (h *runRoutes) findRun(job, id string) (history.Run, bool) {
	running := h.history.Running(job) // first, so that a run that ends now is in one of the lists
	for _, run := range slices.Concat(h.history.Runs(job), h.history.ClusterRuns(job, 2*shownRuns), running) {
		if run.ID == id {
			return run, true
		}
	}
	if run, ok := findOnHosts(h.history, job, id); ok {
		return run, true
	}
	return h.archive.Run(job, id)
}

func unknownRun(id string) error {
	return bareError(http.StatusNotFound, "no run "+quoteName(id)+" of this job is known")
}

// runRecord serves one run by its ID. The job need not exist any more, so that links stay valid.
func (h *runRoutes) runRecord(w response, r *http.Request) error {
	job, id := jobName(r), r.PathValue("id")
	run, ok := h.findRun(job, id)
	if !ok {
		return unknownRun(id)
	}
	if run.Outcome == "" {
		running := scopedRuns(h.local, h.history, true).apiRunning(run)
		return w.json(api.RunRecord{Job: job, Status: api.RecordRunning, Time: running.StartedAt, Running: &running})
	}
	return w.json(apiRecord(history.Record{Run: &run}))
}

// output serves the last output lines of a run on any node.
func (h *runRoutes) output(w response, r *http.Request, job scheduler.JobStatus) error {
	run, ok := h.findRun(job.Job.Name, r.PathValue("id"))
	if !ok {
		return unknownRun(r.PathValue("id"))
	}
	lines, err := h.lastLines(r.Context(), run)
	switch {
	case err != nil:
		return unavailable(err.Error())
	case wantsJSON(r):
		return w.json(api.RunOutput{RunID: run.ID, Node: run.Node, Lines: each(lines, apiLine)})
	}
	return w.text(strings.Join(each(lines, func(line history.Line) string { return line.Text + "\n" }), ""))
}
