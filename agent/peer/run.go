package peer

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/scheduler"
	"github.com/yacron2/yacron2/scheduler/history"
)

const (
	// StartWatch is how long a start keeps its caller waiting, to see whether the command exists.
	StartWatch = 300 * time.Millisecond
	// runTimeout is how long a RunRequest may take. The node that sent it waits a second longer.
	runTimeout = 4 * time.Second
)

// ErrPartOfChain refuses a request that would start jobs beyond RunRequest.Only.
var ErrPartOfChain = errors.New("this token may not start all jobs of the chain")

// RunRequest is a request to a node to start a job manually or cancel its runs.
type RunRequest struct {
	Job        string            `json:"job"`
	By         string            `json:"by"`            // who asks, as in the history
	Key        string            `json:"key,omitempty"` // see history.Run.Key
	Cancel     bool              `json:"cancel,omitempty"`
	RunID      string            `json:"run_id,omitempty"` // limits Cancel to one run
	Parameters map[string]string `json:"parameters,omitempty"`
	// Firing is a past firing, or with NewRound the instant of a manual round; zero: neither.
	Firing   time.Time   `json:"firing,omitzero"`
	NewRound bool        `json:"new_round,omitempty"`
	Again    bool        `json:"again,omitempty"` // run the firing although it has run
	With     []string    `json:"with,omitempty"`  // other jobs of its chain that are repeated too
	Only     JobPatterns `json:"only,omitempty"`  // of the token

	// Repair makes the start of Firing a repair. Dismiss stores a dismissal instead of starting anything.
	Repair  *scheduler.RepairCondition `json:"repair,omitempty"`
	Dismiss *history.Dismissal         `json:"dismiss,omitempty"`
}

// Run asks another node to start or cancel a job. If that node refuses with one of the codedErrors, Run returns that
// error, as for a start on this node.
func (c *Client) Run(ctx context.Context, node string, q RunRequest) (api.Start, error) {
	refusesStarts, err := c.checkAnswers(ctx, node)
	if err != nil {
		return api.Start{}, err
	}
	out, err := c.ask(ctx, node, request{Run: &q})
	if err != nil {
		return api.Start{}, fmt.Errorf("node %s has not answered (%w), but may still carry out the request: check the job's runs before you try again", node, err)
	}
	if out.Start == nil {
		return api.Start{}, emptyReply(node)
	}
	if refusesStarts && out.Start.State == api.StartFailed {
		out.Start.Code = api.StartRefused
	}
	return *out.Start, decodeFailure(*out.Start)
}

// checkAnswers sends a request that changes nothing. A stalled node reads its requests when it recovers, so a start that
// was sent to it would run after the user has seen an error and tried again.
func (c *Client) checkAnswers(ctx context.Context, node string) (refusesStarts bool, err error) {
	out, err := c.ask(ctx, node, request{Starts: true})
	if errors.Is(err, context.DeadlineExceeded) {
		return false, fmt.Errorf("node %s does not answer, so the request was not sent", node)
	}
	return out.NoStarts, err
}

// RefusesStarts asks whether another node has web.remoteStart off.
func (c *Client) RefusesStarts(ctx context.Context, node string) (bool, error) {
	ctx, cancel := context.WithTimeout(ctx, runTimeout)
	defer cancel()
	out, err := c.ask(ctx, node, request{Starts: true})
	return out.NoStarts, err
}

func (s *Server) refusesStarts() bool {
	web := s.Config().Web
	return web != nil && !web.RemoteStart
}

// run executes the request of another node, unless the configuration forbids it.
func (s *Server) run(q RunRequest) api.Start {
	if s.refusesStarts() {
		return encodeFailure(fmt.Errorf("node %s does not accept start or cancel requests from other nodes (web.remoteStart)", s.Name()))
	}
	ctx, cancel := context.WithTimeout(context.Background(), runTimeout)
	defer cancel()
	s.Logger.Info("request from another node", "job", q.Job, "via", q.By, "cancel", q.Cancel)
	return q.Execute(ctx, s.Dispatcher)
}

// Execute carries out the request on this node. Errors are returned as a failed start.
func (q RunRequest) Execute(ctx context.Context, d *scheduler.Dispatcher) api.Start {
	if q.Cancel {
		return q.cancel(ctx, d)
	}
	if q.exceedsToken(d) {
		return encodeFailure(ErrPartOfChain)
	}
	answer, err := q.Start(ctx, d, StartWatch)
	if err != nil {
		return encodeFailure(err)
	}
	return answer
}

// exceedsToken reports whether the request would start steps that its token may not. The sender has checked that,
// but the chain may have more jobs on this node.
func (q RunRequest) exceedsToken(d *scheduler.Dispatcher) bool {
	if q.Only == "" || q.Firing.IsZero() && q.Dismiss == nil {
		return false
	}
	chain, _ := d.Chains.Round(q.Job, time.Time{})
	return slices.ContainsFunc(chain.Steps, func(s scheduler.Step) bool { return !q.Only.Match(s.Job.Name) })
}

func (q RunRequest) cancel(ctx context.Context, d *scheduler.Dispatcher) api.Start {
	err := d.CancelRun(ctx, q.Job, q.RunID, q.By)
	switch {
	case errors.Is(err, context.DeadlineExceeded):
		return api.Start{State: api.StartWaiting, Reason: "termination requested; the job has until its killTimeout to exit"}
	case errors.Is(err, scheduler.ErrNotRunning) && q.RunID != "":
		return api.Start{State: api.StartFailed, Code: api.CodeChanged, Reason: "that run is no longer in progress"}
	case err != nil:
		return encodeFailure(err)
	}
	return api.Start{State: api.StartStarted}
}

// Start starts the job on this node, and waits for up to watch to see whether that fails.
func (q RunRequest) Start(ctx context.Context, d *scheduler.Dispatcher, watch time.Duration) (api.Start, error) {
	options := scheduler.StartOptions{By: q.By, Key: q.Key, Parameters: q.Parameters, Watch: watch}
	together := func(answer api.Start, err error) (api.Start, error) {
		answer.Together = len(q.With) > 0 && (answer.RunID != "" || answer.State == api.StartWaiting)
		return answer, err
	}
	switch {
	case q.Dismiss != nil:
		return StartResult("", d.Dismiss(q.Job, *q.Dismiss))
	case q.NewRound:
		return StartResult(d.Chains.StartRound(ctx, q.Job, q.Firing, options))
	case q.Repair != nil:
		options.Watch = 0 // The repair reads the result in the record.
		return together(StartResult(d.Repair(ctx, q.Job, q.Firing, *q.Repair, options, q.With...)))
	case !q.Firing.IsZero():
		return together(StartResult(d.StartFiring(ctx, q.Job, q.Firing, q.Again, options, q.With...)))
	}
	return StartResult(d.StartJob(ctx, q.Job, options))
}

// StartResult converts the result of a start. It returns an error if the start could not be attempted.
func StartResult(id string, err error) (api.Start, error) {
	answer := api.Start{RunID: id, State: api.StartStarted}
	notStarted, failed := errors.AsType[*scheduler.NotStartedError](err)
	waiting, waits := errors.AsType[*scheduler.WaitingError](err)
	switch {
	case waits:
		answer.State, answer.Reason = api.StartWaiting, waiting.Reason
	case failed:
		answer.State, answer.Reason, answer.Code = api.StartFailed, notStarted.Reason, notStarted.Code
	case errors.Is(err, context.DeadlineExceeded):
		answer.State, answer.Reason = api.StartWaiting, "the job has not started yet; with Replace, it first waits for the earlier runs to end"
	case err != nil:
		return answer, err
	}
	return answer, nil
}
