package peer

import (
	"context"
	"errors"
	"io"
	"slices"

	"github.com/yacron2/yacron2/internal/clip"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/output"
	"github.com/yacron2/yacron2/scheduler/run"
)

const (
	// tailBytes bounds the text of one answer. JSON can make it six times as long, and it must fit
	// into one message between nodes.
	tailBytes = 100 << 10
	// tailedRuns is how many of the newest records of a job are searched for a run that has ended.
	tailedRuns = 100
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

// Tail returns the next output lines of a run on any node.
func (c *Client) Tail(ctx context.Context, node string, t Tail) (TailLines, error) {
	if node == c.Name() {
		return c.tail(t), nil
	}
	out, err := c.ask(ctx, node, request{Tail: &t})
	if err != nil && c.Stored.Has(t.Job, t.Run) { // see OutputPage
		return c.tail(t), nil
	}
	return out.Tail, c.explain(node, err)
}

// tail returns the available lines of a local run without blocking.
func (n Node) tail(t Tail) TailLines {
	log, pending := n.Dispatcher.RunLog(t.Job, t.Run)
	if log != nil {
		return t.fillGap(tailOf(log, t.After), n.Stored)
	}
	if pending {
		return TailLines{After: t.After}
	}
	return t.fillGap(t.rest(n.History, n.Stored), n.Stored)
}

// rest returns the last lines of a run that is no longer in memory, without those that were read.
func (t Tail) rest(records *history.DB, stored *output.Store) TailLines {
	var last []history.Line
	var total uint64 // 0 also if it is not known
	runs := records.ClusterRuns(t.Job, tailedRuns)
	// The history keeps output by ID alone, so the run must be one of this job.
	if i := slices.IndexFunc(runs, func(r history.Run) bool { return r.ID == t.Run }); i >= 0 {
		total, _ = runs[i].Printed()
		last, _ = records.Output(t.Job, t.Run) // what can't be read is left out
	}
	if total == 0 && t.After > 0 { // the lines have no numbers
		return TailLines{After: t.After, Ended: true}
	}
	if len(last) == 0 {
		last = stored.Last(t.Job, t.Run)
	}
	count := uint64(len(last))
	first := total - min(total, count) // how many lines precede them
	after := max(t.After, first)
	return TailLines{Lines: last[min(count, after-first):], After: after, Ended: true}
}

// fillGap replaces an answer by stored lines if a follower has fallen behind the lines in memory.
func (t Tail) fillGap(recent TailLines, stored *output.Store) TailLines {
	if t.After == 0 || recent.After <= t.After {
		return recent
	}
	page, _ := stored.Read(t.Job, t.Run, output.Cursor{Line: t.After}) // else the gap stays
	out := TailLines{After: page.From.Line}
	for _, piece := range page.Pieces {
		if piece.Partial || page.From.Offset > 0 {
			break
		}
		out.Lines = append(out.Lines, piece.Line)
	}
	if len(out.Lines) == 0 {
		return recent
	}
	return out
}

// tailOf returns the next lines in memory after a number of lines.
func tailOf(log *run.Log, after uint64) (out TailLines) {
	subscription := log.SubscribeAfter(after)
	defer subscription.Close()
	expired, cancel := context.WithCancel(context.Background())
	cancel()
	lines, _, err := subscription.Next(expired)
	out.After, out.Ended = subscription.Position()-uint64(len(lines)), errors.Is(err, io.EOF)
	size := 0
	for i, line := range lines {
		size += len(line.Text)
		if size > tailBytes && i > 0 {
			break
		}
		if len(line.Text) > tailBytes {
			line.Text = clip.Text(line.Text, tailBytes, " …")
			line.Shortened = true
		}
		out.Lines = append(out.Lines, history.Line(line))
	}
	return out
}
