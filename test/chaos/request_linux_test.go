package chaos

import (
	"context"
	"errors"
	"net/http"
	"slices"
	"sync"
	"time"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/test/chaos/judge"
	"github.com/yacron2/yacron2/test/lib/testcluster"
)

// request sends the request of a step in the background, because its node may freeze before it answers.
func (r *run) request(s step) {
	if s.request == judge.Drain {
		r.background.Go(func() { r.drainInTurn(s) })
	} else if nodes := r.operable(s.nodes); len(nodes) > 0 {
		r.background.Go(func() { _ = r.send(nodes[0], judge.Request{Action: s.request, Job: s.job, Length: s.length}) })
	}
}

// send sends a request to a node, and records it with its result.
func (r *run) send(n *testcluster.Node, q judge.Request) error {
	ctx, cancel := context.WithTimeout(r.ctx, time.Minute)
	defer cancel()
	return r.sendContext(ctx, n, q)
}

// sendContext is like send, but waits for the answer only until ctx ends.
func (r *run) sendContext(ctx context.Context, n *testcluster.Node, q judge.Request) error {
	q.Node, q.Sent = n.NodeName, now()
	// It is recorded first, because its effect can be in the evidence before its answer.
	var index int
	r.withEvidence(func(e *judge.Evidence) {
		pending := q
		pending.Done, pending.Error = q.Sent.Add(time.Minute), "no answer yet"
		index, e.Requests = len(e.Requests), append(e.Requests, pending)
	})
	var err error
	name := r.nameOn(n, q.Job)
	switch q.Action {
	case judge.Pause:
		err = r.pauseError(n.Client.PauseAll(ctx, name, api.PauseRequest{Seconds: new(q.Length.Seconds())}))
	case judge.Resume:
		err = r.pauseError(n.Client.ResumeAll(ctx, name))
	case judge.Drain:
		_, err = n.Client.Drain(ctx, r.agentName(q.Target), true)
	case judge.Undrain:
		_, err = n.Client.Undrain(ctx, r.agentName(q.Target))
	case judge.Remove:
		_, err = n.Client.Remove(ctx, api.RemoveRequest{Name: r.agentName(q.Target)})
	case judge.CancelRetries:
		err = n.Client.CancelRetries(ctx, name)
	case judge.Backfill:
		_, err = n.Client.StartFiring(ctx, name, q.Firing, q.Again)
	case judge.Start:
		var start api.Start
		if start, err = n.Client.StartRun(ctx, name); start.State == api.StartStarted {
			q.RunID = start.RunID
		}
	default:
		err = n.Client.Decide(ctx, name, api.DecisionRequest{Decision: q.Action, Firing: api.Instant{Time: q.Firing}, Again: q.Again})
	}
	if q.Done = now(); err != nil {
		q.Error = err.Error()
	}
	r.withEvidence(func(e *judge.Evidence) { e.Requests[index] = q })
	return err
}

// pauseError returns the error of a pause or a resume. Without the log's reserve, the agent may warn that it could not
// store the change. The warning counts as an error, because the change may or may not last.
func (r *run) pauseError(answer api.ClusterPause, err error) error {
	if r.setup.NoReserve && answer.Warning != "" {
		return errors.New(answer.Warning)
	}
	return err
}

// approve decides each round whose first job has succeeded.
func (r *run) approve() {
	begun := map[time.Time]bool{}
	r.every(time.Second, func() {
		runs, err := readJournal(r.file(journalFile))
		if err != nil {
			r.t.Error(err)
		}
		for _, run := range runs {
			if run.Job == firstStep && !run.End.IsZero() && !begun[run.Firing] {
				begun[run.Firing] = true
				r.background.Go(func() { r.decide(run.Firing) })
			}
		}
	})
}

// decide approves or rejects a round, on one node after the other until a node accepts or shows a decision.
// For some rounds, two nodes get opposite decisions at once.
func (r *run) decide(round time.Time) {
	q := judge.Request{Action: api.Approve, Job: gateStep, Firing: round}
	if round.Second()%20 == 5 {
		q.Action = api.Reject
	}
	for try, conflicts := round.Second(), 0; !r.decided(round); try++ {
		if nodes := r.operable(r.setup.Nodes); len(nodes) > 0 {
			var rival sync.WaitGroup
			if try == round.Second() && round.Second()%20 == 0 {
				rival.Go(func() {
					_ = r.send(nodes[(try+1)%len(nodes)], judge.Request{Action: api.Reject, Job: gateStep, Firing: round})
				})
			}
			err := r.send(nodes[try%len(nodes)], q)
			rival.Wait()
			if err == nil && !r.setup.losesDisks() {
				return
			}
			// A decision that was lost with its node must be replaced.
			if refused, ok := errors.AsType[*api.Error](err); ok && refused.StatusCode == http.StatusConflict {
				conflicts++
			}
			q.Again = conflicts > 5 || err == nil
		}
		select {
		case <-r.ctx.Done():
			return
		case <-time.After(2 * time.Second):
		}
	}
}

// decided reports whether a node shows a decision on a round, or that the round cannot get one.
func (r *run) decided(round time.Time) bool {
	return slices.ContainsFunc(r.operable(r.setup.Nodes), func(n *testcluster.Node) bool {
		ctx, cancel := context.WithTimeout(r.ctx, time.Second)
		defer cancel()
		chain, _ := n.Client.Chain(ctx, gateStep, round) // after an error it has no steps
		return slices.ContainsFunc(chain.Steps, func(s api.Step) bool {
			return s.Name == gateStep && slices.Contains([]string{api.StepSucceeded, api.StepFailed, api.StepBlocked, api.StepMissed, api.StepLost}, s.State)
		})
	})
}
