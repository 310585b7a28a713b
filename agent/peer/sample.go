package peer

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/scheduler/jobspec"
	"github.com/yacron2/yacron2/scheduler/report"
)

// sampleTimeout is how long receivers may take to answer a test. One request between nodes cannot last that long, so
// the client polls for the result.
const sampleTimeout = 45 * time.Second

// sampleRequest asks a node to send a test report to the receivers of one hook.
type sampleRequest struct {
	Job  string      `json:"job,omitempty"` // "": onProblem
	Hook report.Hook `json:"hook"`
	ID   string      `json:"id,omitempty"` // identifies the test
	// Labels select the route of the job. The node that sends onProblem does not have the jobs of other hosts.
	Labels map[string]string `json:"labels,omitempty"`
	Poll   bool              `json:"poll,omitempty"` // only ask for the result of that test
}

// sampleResult has the answers of the receivers, or says why the node has sent nothing.
type sampleResult struct {
	Answers []api.ReportAnswer `json:"answers,omitempty"`
	Refusal string             `json:"refusal,omitempty"`
	Pending bool               `json:"pending,omitempty"` // the test is still running
}

// Sample makes another node send a test report to the receivers of a job's hook, or of onProblem if job is nil.
func (c *Client) Sample(ctx context.Context, node string, job *jobspec.Job, hook report.Hook) ([]api.ReportAnswer, error) {
	if view := c.Cluster.View(); view != nil && view.Lease() != nil {
		return nil, errors.New("nodes that use a lease backend cannot send requests to each other")
	}
	q := sampleRequest{Hook: hook, ID: rand.Text()}
	if job != nil {
		q.Job, q.Labels = job.Name, job.Labels
	}
	for range sampleTimeout/runTimeout + 2 {
		out, err := c.ask(ctx, node, request{Sample: &q})
		switch {
		case err != nil:
			return nil, err
		case out.Sample == nil:
			return nil, emptyReply(node)
		case out.Sample.Refusal != "":
			return nil, errors.New(out.Sample.Refusal)
		case !out.Sample.Pending:
			return answersOf(node, out.Sample.Answers), nil
		}
		q.Poll = true
	}
	return nil, errors.New("it did not finish the test")
}

// answersOf attributes answers to the node that was asked, because a confined worker could name any other.
func answersOf(node string, answers []api.ReportAnswer) []api.ReportAnswer {
	for i := range answers {
		answers[i].Node, answers[i].Untested = node, ""
	}
	return answers
}

// sample carries out a sampleRequest. A receiver can be a command, so the rule for remote starts applies.
func (s *Server) sample(q sampleRequest) *sampleResult {
	if q.Poll {
		return s.samples.await(q.ID)
	}
	if web := s.Config().Web; web != nil && !web.RemoteStart {
		return &sampleResult{Refusal: "its web.remoteStart is false"}
	}
	status, known := s.Dispatcher.Job(q.Job)
	if q.Job != "" && q.Hook == report.OnProblem {
		status.Job = &jobspec.Job{Name: q.Job, Labels: q.Labels}
	} else if q.Job != "" && !known {
		return &sampleResult{Refusal: "it does not have the job"}
	}
	s.Logger.Info("test report for another node", "job", q.Job, "hook", q.Hook)
	s.samples.start(q.ID, func() *sampleResult { return s.sendSample(status.Job, q.Hook) })
	return s.samples.await(q.ID)
}

func (s *Server) sendSample(job *jobspec.Job, hook report.Hook) *sampleResult {
	ctx, cancel := context.WithTimeout(context.Background(), sampleTimeout)
	defer cancel()
	answers := s.Sample(ctx, job, hook)
	for i := range answers {
		if ctx.Err() != nil && !answers[i].Delivered {
			answers[i].Answer += fmt.Sprintf(" (a test through another node ends after %s)", sampleTimeout)
		}
	}
	return &sampleResult{Answers: answers}
}

// runningSamples holds the tests whose results other nodes are waiting for.
type runningSamples struct {
	results sync.Map // a chan *sampleResult for each ID
}

// start runs a test in the background. Stopping the agent's reporter ends the test.
func (r *runningSamples) start(id string, test func() *sampleResult) {
	result := make(chan *sampleResult, 1)
	if _, started := r.results.LoadOrStore(id, result); !started {
		time.AfterFunc(2*sampleTimeout, func() { r.results.Delete(id) })
		go func() { result <- test() }()
	}
}

// await waits for the result of a test for as long as one request allows.
func (r *runningSamples) await(id string) *sampleResult {
	stored, _ := r.results.Load(id)
	result, known := stored.(chan *sampleResult)
	if !known {
		return &sampleResult{Refusal: "it has restarted during the test"}
	}
	select {
	case done := <-result:
		return done
	case <-time.After(runTimeout):
		return &sampleResult{Pending: true}
	}
}
