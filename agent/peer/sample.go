package peer

import (
	"context"
	"errors"
	"fmt"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/scheduler"
	"github.com/yacron2/yacron2/scheduler/report"
)

// sampleRequest asks a node to send a test report to the receivers of one hook.
type sampleRequest struct {
	Job  string      `json:"job,omitempty"` // "": onProblem
	Hook report.Hook `json:"hook"`
}

// sampleResult has the answers of the receivers, or says why the node has sent nothing.
type sampleResult struct {
	Answers []api.ReportAnswer `json:"answers,omitempty"`
	Refusal string             `json:"refusal,omitempty"`
}

// Sample makes another node send a test report to the receivers of a job's hook, or of onProblem if job is nil.
func (c *Client) Sample(ctx context.Context, node string, job *scheduler.Job, hook report.Hook) ([]api.ReportAnswer, error) {
	if view := c.Cluster.View(); view != nil && view.Lease() != nil {
		return nil, errors.New("the nodes of a lease backend cannot ask each other")
	}
	q := sampleRequest{Hook: hook}
	if job != nil {
		q.Job = job.Name
	}
	out, err := c.ask(ctx, node, request{Sample: &q})
	switch {
	case err != nil:
		return nil, err
	case out.Sample == nil:
		return nil, unsupported(node, "remote tests")
	case out.Sample.Refusal != "":
		return nil, errors.New(out.Sample.Refusal)
	}
	return out.Sample.Answers, nil
}

// sample carries out a sampleRequest. A receiver can be a command, so the rule for remote starts applies.
func (s *Server) sample(q sampleRequest) *sampleResult {
	if web := s.Config().Web; web != nil && !web.RemoteStart {
		return &sampleResult{Refusal: "its web.remoteStart is false"}
	}
	status, known := s.Dispatcher.Job(q.Job)
	if q.Job != "" && !known {
		return &sampleResult{Refusal: "it does not have the job"}
	}
	s.Logger.Info("test report for another node", "job", q.Job, "hook", q.Hook)
	ctx, cancel := context.WithTimeout(context.Background(), runTimeout)
	defer cancel()
	answers := s.Sample(ctx, status.Job, q.Hook)
	for i := range answers {
		if ctx.Err() != nil && !answers[i].Delivered {
			answers[i].Answer += fmt.Sprintf(" (a test through another node ends after %s)", runTimeout)
		}
	}
	return &sampleResult{Answers: answers}
}
