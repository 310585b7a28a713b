package view

import (
	"context"
	"io"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/command/base"
	"github.com/yacron2/yacron2/command/render"
)

// NoteUncaptured says so if the standard output of the job is not captured.
func NoteUncaptured(ctx context.Context, c *base.Command) {
	if job, err := c.Client.Job(ctx, c.Job); err == nil && !job.CaptureStdout && !job.KeepStdout {
		c.Hintf("the standard output of %s is not stored, because captureStdout or history.keepStdout is false: "+
			"look for it in the output of the agent, such as journalctl -t yacron2", c.Job)
	}
}

// PrintLine writes a line of a job's output to the same stream of the command, and a note to standard error. On a
// terminal it escapes control sequences unless raw is true.
func PrintLine(e base.Env, line api.LogLine, raw bool) error {
	w := e.Stdout
	if line.Stream == "stderr" || line.Stream == api.StreamAgent {
		w = e.Stderr
	}
	if !raw && e.Terminal(w) {
		line.Line = render.EscapeControls(line.Line)
	}
	_, err := io.WriteString(w, line.Line+render.If(!line.Partial, "\n"))
	return err
}
