package httpapi

import (
	"cmp"
	"context"
	"errors"
	"mime"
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
	"github.com/yacron2/yacron2/scheduler/history/archive"
	"github.com/yacron2/yacron2/scheduler/output"
)

// runRoutes show single runs and their output.
type runRoutes struct {
	local      localNode
	catalog    catalog
	dispatcher *scheduler.Dispatcher
	history    inspect.History
	archive    *archive.Archive
	peers      *peer.Client
	streams    streams
}

// requestedRun returns the run that a request names, also if its job is no longer configured. A run that has no
// record yet needs the parameter node.
func (h *runRoutes) requestedRun(r *http.Request) (history.Run, error) {
	job := jobName(r)
	id := r.PathValue("id")
	node := r.URL.Query().Get("node")

	run, recorded := h.findJobRun(r, id, node)
	_, configured := h.catalog.find(r, job)
	switch {
	case !recorded && !configured:
		return run, errNotFound
	case !recorded && node == "":
		return run, unknownRun(id)
	case strings.ContainsAny(id, "\r\n"): // The ID becomes part of a line in an event stream.
		return run, unknownRun(id)
	}

	run.Job = cmp.Or(run.Job, job)
	run.ID = id
	run.Node = cmp.Or(run.Node, node, h.local.Name())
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

// wholeLogs streams the output of a run from its first line.
func (h *runRoutes) wholeLogs(w response, r *http.Request, run history.Run) error {
	p := paramsOf(r)
	follow := p.bool("follow", true)
	if p.err != nil {
		return p.err
	}
	return h.streams.events(w, r, func(s *eventStream) error {
		addLine := func(piece output.Piece, after output.Position) {
			line := apiLine(piece.Line)
			line.Partial = piece.Partial
			s.add(positionID(run.ID, after), api.EventLine, func() ([]byte, error) { return api.Marshal(line) })
		}
		c := outputCopy{from: h, run: run, to: s, write: addLine}
		c.cursor.Position = parsePositionID(run.ID, r.Header.Get("Last-Event-ID"))

		end, err := c.copy(follow)
		if err != nil {
			return err
		}
		s.add(positionID(run.ID, c.cursor.Position), api.EventEnd, feed.JSON(end))
		return s.flush()
	})
}

// positionID returns the ID of an event, as in the other log streams. Within a long line, a dot and the bytes so far follow.
func positionID(runID string, p output.Position) string {
	id := runID + liveLine + strconv.FormatUint(p.Line, 10)
	if p.Offset > 0 {
		id += "." + strconv.FormatUint(p.Offset, 10)
	}
	return id
}

// parsePositionID is the inverse of positionID. As in the other streams, any other ID means the beginning.
func parsePositionID(runID, id string) (p output.Position) {
	numbers, ok := strings.CutPrefix(id, runID+liveLine)
	if !ok {
		return p
	}
	line, offset, _ := strings.Cut(numbers, ".")
	p.Line, _ = strconv.ParseUint(line, 10, 63)
	p.Offset, _ = strconv.ParseUint(offset, 10, 63)
	return p
}

// lastLines returns the last lines of a run on any node. If the history has none, the run's node may have stored them.
func (h *runRoutes) lastLines(ctx context.Context, run history.Run) ([]history.Line, error) {
	lines, err := h.peers.Output(ctx, run)
	printed, _ := run.Printed()
	mayHaveOutput := printed > 0 || run.Outcome == history.Lost
	if len(lines) == 0 && mayHaveOutput {
		if stored, _ := h.peers.Tail(ctx, run.Node, peer.Tail{Job: run.Job, Run: run.ID}); len(stored.Lines) > 0 {
			return stored.Lines, nil
		}
	}
	return lines, err
}

// findJobRun is findRun for the job that a request names, under each of its names.
func (h *runRoutes) findJobRun(r *http.Request, id, node string) (history.Run, bool) {
	job, _ := h.catalog.find(r, jobName(r))
	for _, name := range append([]string{jobName(r)}, formerNamesOnHost(job)...) {
		if run, found := h.findRun(name, id, node); found {
			return run, true
		}
	}
	return history.Run{}, false
}

// findRun returns the record of a run of any node. node is where the run is expected, or "".
func (h *runRoutes) findRun(job, id, node string) (history.Run, bool) {
	running := h.history.Running(job) // first, so that a run that ends now is in one of the lists
	for _, run := range slices.Concat(h.history.Runs(job), h.history.ClusterRuns(job, 2*inspect.ShownRuns), pollsOf(h.history, job), running) {
		if run.ID == id {
			return run, true
		}
	}
	if run, ok := findOnHosts(h.history, job, id, node); ok {
		return run, true
	}
	return h.archive.Run(job, id)
}

func unknownRun(id string) error {
	return bareError(http.StatusNotFound, "no run "+quoteName(id)+" of this job is known")
}

// runRecord serves one run by its ID. The job need not exist any more, so that links stay valid.
func (h *runRoutes) runRecord(w response, r *http.Request) error {
	id := r.PathValue("id")
	run, ok := h.findJobRun(r, id, r.URL.Query().Get("node"))
	if !ok {
		return unknownRun(id)
	}
	if run.Outcome == "" {
		running := h.catalog.Runs(true).APIRunning(run)
		return w.json(api.RunRecord{Job: run.Job, Status: api.RecordRunning, Time: running.StartedAt, Running: &running})
	}
	return w.json(apiRecord(history.Record{Run: &run}))
}

// output serves the last output lines of a run on any node.
func (h *runRoutes) output(w response, r *http.Request, job scheduler.JobStatus) error {
	run, ok := h.findJobRun(r, r.PathValue("id"), job.Host)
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
