package httpapi

import (
	"cmp"
	"context"
	"errors"
	"io"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/scheduler"
	"github.com/yacron2/yacron2/scheduler/history"
)

const (
	tailEvery = 100 * time.Millisecond // between polls that return no lines
	// tailBytes bounds the text of one answer. JSON can make it six times as long, and it must fit
	// into one message between nodes.
	tailBytes = 100 << 10
)

// Tail asks a node for the next lines of one of its runs.
type Tail struct {
	Job   string `json:"job"`
	Run   string `json:"run"`
	After uint64 `json:"after"` // number of the last line that was read; they count from 1
}

// TailLines is the answer to a Tail.
type TailLines struct {
	Lines []history.Line `json:"lines,omitempty"`
	After uint64         `json:"after"` // number of the line before Lines; more than was asked if lines were dropped
	Ended bool           `json:"ended,omitempty"`
}

// Read returns the available lines of a local run without blocking.
func (t Tail) Read(d *scheduler.Dispatcher, records History) TailLines {
	out := TailLines{After: t.After}
	log, pending := d.RunLog(t.Job, t.Run)
	if log == nil {
		if out.Ended = !pending; out.Ended && t.After == 0 {
			out.Lines, _ = records.Output(t.Job, t.Run) // what can't be read is left out
		}
		return out
	}
	subscription := log.SubscribeAfter(t.After)
	defer subscription.Close()
	expired, cancel := context.WithCancel(context.Background())
	cancel()
	lines, _, err := subscription.Next(expired)
	out.After, out.Ended = subscription.Position()-uint64(len(lines)), errors.Is(err, io.EOF)
	size := 0
	for i, line := range lines {
		if size += len(line.Text); size > tailBytes && i > 0 {
			break
		}
		if len(line.Text) > tailBytes {
			line.Text = strings.ToValidUTF8(line.Text[:tailBytes], "") + " …"
		}
		out.Lines = append(out.Lines, history.Line(line))
	}
	return out
}

// runLogs streams the output of one run of any node until it ends. The parameter node is needed for a run
// that has no record yet.
func (h *handler) runLogs(w http.ResponseWriter, r *http.Request, job scheduler.JobStatus) error {
	tail := Tail{Job: job.Job.Name, Run: r.PathValue("id")}
	run, _ := h.findRun(tail.Job, tail.Run)
	node := cmp.Or(run.Node, r.URL.Query().Get("node"))
	if node == "" || strings.ContainsAny(tail.Run, "\r\n") {
		return bareError(http.StatusNotFound, "no run "+quoteName(tail.Run)+" of this job is known")
	}
	tail.After = newCursor(r, tail.Run+liveLine).position
	first, err := h.Records.Tail(r.Context(), node, tail)
	if err != nil {
		return unavailable(err.Error())
	}
	return h.stream(w, r, func(s *eventStream) error { return h.relay(s, node, tail, first) })
}

// relay sends the lines of an answer and asks for more, until the run ends or its node does not answer.
func (h *handler) relay(s *eventStream, node string, tail Tail, answer TailLines) (err error) {
	c := &cursor{prefix: tail.Run + liveLine, position: tail.After, resumed: true}
	ping := time.NewTicker(pingInterval)
	defer ping.Stop()
	for ; err == nil; answer, err = h.Records.Tail(s.ctx, node, tail) {
		if log, _ := h.Dispatcher.RunLog(tail.Job, tail.Run); log != nil {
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

// findRun returns the record of a run of any node.
func (h *handler) findRun(job, id string) (history.Run, bool) {
	running := h.History.Running(job) // first, so that a run that ends now is in one of the lists
	for _, run := range slices.Concat(h.History.Runs(job), h.History.ClusterRuns(job, 2*shownRuns), running) {
		if run.ID == id {
			return run, true
		}
	}
	return history.Run{}, false
}
