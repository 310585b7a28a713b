package peer

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/yacron2/yacron2/scheduler/history"
)

// nodePause asks a node to pause a job for itself, or to end that pause.
type nodePause struct {
	Pause history.Pause `json:"pause"`
	Over  bool          `json:"over,omitempty"`
}

type pauseResult struct {
	Refusal string `json:"refusal,omitempty"`
	// WriteError is set if the change is in effect, but was not stored.
	WriteError string `json:"write_error,omitempty"`
}

// PauseOn pauses a job on one other node, or resumes it there if over is true. refusal is why that node has not done
// so, and err why it could not be asked. After a *history.NotStoredError, the change is in effect.
func (c *Client) PauseOn(ctx context.Context, node string, pause history.Pause, over bool) (refusal string, err error) {
	if _, err := c.checkAnswers(ctx, node); err != nil {
		return "", fmt.Errorf("%w; the change will not take effect", err)
	}
	ctx, cancel := context.WithTimeout(ctx, runTimeout+time.Second)
	defer cancel()
	out, err := c.ask(ctx, node, request{Pause: &nodePause{pause, over}})
	if err != nil {
		return "", fmt.Errorf("node %s has not answered (%w), but the change may still take effect", node, err)
	}
	if out.Pause == nil {
		return "", emptyReply(node)
	}
	if out.Pause.WriteError != "" {
		return "", &history.NotStoredError{Err: errors.New(out.Pause.WriteError)}
	}
	return out.Pause.Refusal, nil
}

func (s *Server) pause(q nodePause) *pauseResult {
	var err error
	if q.Over {
		err = s.Dispatcher.ResumeJob(q.Pause.Job)
	} else {
		err = s.Dispatcher.PauseJob(q.Pause)
	}
	if !history.InEffect(err) {
		return &pauseResult{Refusal: err.Error()}
	}
	s.PauseChanged(q.Pause, q.Over)
	if unstored, ok := errors.AsType[*history.NotStoredError](err); ok {
		return &pauseResult{WriteError: unstored.Err.Error()}
	}
	return &pauseResult{}
}
