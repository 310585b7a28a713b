package peer

import (
	"context"
	"errors"

	"github.com/yacron2/yacron2/scheduler"
	"github.com/yacron2/yacron2/scheduler/history"
)

type activityResult struct {
	scheduler.PauseActivity
	Failure string `json:"failure,omitempty"`
}

// ActivityDuring calls scheduler.Dispatcher.ActivityDuring on a node, which may be this one.
func (c *Client) ActivityDuring(ctx context.Context, node string, pause history.Pause) (scheduler.PauseActivity, error) {
	if node == c.Name() {
		return c.activityDuring(ctx, pause)
	}
	out, err := c.ask(ctx, node, request{Activity: &history.Pause{Job: pause.Job, Pattern: pause.Pattern, Until: pause.Until}})
	switch {
	case err != nil:
		return scheduler.PauseActivity{}, err
	case out.Activity == nil:
		return scheduler.PauseActivity{}, emptyReply(node)
	case out.Activity.Failure != "":
		return scheduler.PauseActivity{}, errors.New(out.Activity.Failure)
	}
	return out.Activity.PauseActivity, nil
}

func (n Node) activityDuring(ctx context.Context, pause history.Pause) (scheduler.PauseActivity, error) {
	ctx, cancel := context.WithTimeout(ctx, runTimeout)
	defer cancel()
	return n.Dispatcher.ActivityDuring(ctx, pause)
}

func (s *Server) activity(pause history.Pause) *activityResult {
	activity, err := s.activityDuring(context.Background(), pause)
	if err != nil {
		return &activityResult{Failure: err.Error()}
	}
	return &activityResult{PauseActivity: activity}
}
