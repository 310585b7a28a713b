package httpapi

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	"github.com/yacron2/yacron2/agent/peer"
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/internal/timing"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/output"
)

// outputCopy sends the whole output of a run to one client, page by page. A note replaces what is missing.
type outputCopy struct {
	from   *runRoutes
	run    history.Run
	to     *eventStream
	write  func(piece output.Piece, after output.Position) // into the buffer of to
	cursor output.Cursor
	stream string    // of the last piece
	sent   time.Time // when the client last got something
}

// copy sends the output until the run ends or, unless follow is set, what the run has printed so far.
func (c *outputCopy) copy(follow bool) (api.LogEnd, error) {
	ctx := c.to.ctx
	c.sent = time.Now()
	var printedAtStart uint64 // 0 until the run's node has reported a line
	for ctx.Err() == nil {
		query := peer.OutputQuery{Job: c.run.Job, Run: c.run.ID, Cursor: c.cursor}
		page, err := c.from.peers.OutputPage(ctx, c.run, query)
		if err != nil || page.Ended {
			return c.finish(err), ctx.Err()
		}
		idle := len(page.Pieces) == 0
		if !idle {
			c.send(page.Page)
		}

		// A run may print faster than the client reads, so a copy without follow needs a fixed end.
		printedAtStart = cmp.Or(printedAtStart, page.Printed)
		reachedEnd := printedAtStart > 0 && c.cursor.Line > printedAtStart
		if !follow && (idle || reachedEnd) {
			return api.LogEnd{Reason: api.LogEndRunning}, nil
		}

		if err := c.flushOrPing(); err != nil {
			return api.LogEnd{}, err
		}
		caughtUp := follow && c.cursor.Line == page.Printed
		if idle || caughtUp { // each request makes the node write a block
			_ = timing.Sleep(ctx, tailEvery) // the loop checks ctx
		}
	}
	return api.LogEnd{}, ctx.Err()
}

// flushOrPing sends the buffer. While the run is silent, pings keep the connection open.
func (c *outputCopy) flushOrPing() error {
	if c.to.buf.Len() == 0 && time.Since(c.sent) > pingInterval {
		c.to.comment("ping")
	}
	if c.to.buf.Len() > 0 {
		c.sent = time.Now()
	}
	return c.to.flush()
}

func (c *outputCopy) send(page output.Page) {
	c.skipTo(page.From, "")
	for _, piece := range page.Pieces {
		c.cursor.Position = c.cursor.After(piece)
		c.stream = piece.Stream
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
		c.write(output.Piece{Stream: cmp.Or(c.stream, api.StreamAgent)}, c.cursor.Position) // ends the line
	}
	c.cursor.Position = to
	c.write(output.Piece{Stream: api.StreamAgent, Text: "[... " + text + " ...]"}, to)
}

// finish sends the last lines from the history, as far as the run's node has not sent them. failed is why that node
// could not be asked, or nil.
func (c *outputCopy) finish(failed error) api.LogEnd {
	tail := c.readTail()
	end := c.explainGap(tail, failed)
	c.skipTo(output.Position{Line: max(tail.preceding, c.cursor.Begun())}, end.Error)

	alreadySent := min(uint64(len(tail.lines)), c.cursor.Line-tail.preceding)
	for _, line := range tail.lines[alreadySent:] {
		c.cursor.Line++
		c.write(output.Piece{Line: line}, c.cursor.Position)
	}
	return end
}

// recordedTail is what the history knows about the end of a run's output.
type recordedTail struct {
	lines     []history.Line // none if the client needs none
	preceding uint64         // how many lines the run printed before those; 0 unless counted
	counted   bool           // the record says how many lines the run has printed
	running   bool
}

func (c *outputCopy) readTail() recordedTail {
	run, found := c.from.findRun(c.run.Job, c.run.ID, c.run.Node) // it may have ended meanwhile
	total, counted := run.Printed()
	tail := recordedTail{counted: counted, running: run.Outcome == ""}

	linesRemain := c.cursor.Line < total
	// Without a count the lines have no position, so they could repeat any that were sent.
	usableWithoutCount := !counted && c.cursor.Begun() == 0
	if found && (linesRemain || usableWithoutCount) {
		tail.lines, _ = c.from.peers.Output(c.to.ctx, run) // the notes say what is missing
	}
	tail.preceding = total - min(total, uint64(len(tail.lines)))
	return tail
}

// explainGap returns the end of the stream, with the error of the run's node if the tail does not make up for it.
// It sends a note about a gap of unknown size; skipTo does so for any other.
func (c *outputCopy) explainGap(tail recordedTail, failed error) api.LogEnd {
	complete := tail.counted && tail.preceding <= c.cursor.Line
	if complete {
		return api.LogEnd{}
	}
	if failed == nil {
		if !tail.counted && len(tail.lines) == history.OutputLines {
			c.note(c.cursor.Position, "earlier lines are not kept")
		}
		return api.LogEnd{}
	}

	end := api.LogEnd{Node: c.run.Node, Error: failed.Error()}
	if tail.running {
		end.Reason = api.LogEndRunning
	}
	if !tail.counted {
		c.note(c.cursor.Position, "output may be missing: "+end.Error)
	}
	return end
}
