package peer

import (
	"context"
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
}

// PauseOn pauses a job on one other node, or resumes it there if over is true. refusal is why that node has not done
// so, and err why it could not be asked.
func (c *Client) PauseOn(ctx context.Context, node string, pause history.Pause, over bool) (refusal string, err error) {
	ctx, cancel := context.WithTimeout(ctx, runTimeout+time.Second)
	defer cancel()
	out, err := c.ask(ctx, node, request{Pause: &nodePause{pause, over}})
	if err != nil {
		return "", err
	}
	if out.Pause == nil {
		return "", unsupported(node, "pauses from other nodes")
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
	if err != nil {
		return &pauseResult{Refusal: err.Error()}
	}
	s.PauseChanged(q.Pause, q.Over)
	return &pauseResult{}
}
