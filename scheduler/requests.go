package scheduler

import (
	"cmp"
	"context"
	"math/rand/v2"
	"time"

	"github.com/yacron2/yacron2/core"
	"github.com/yacron2/yacron2/scheduler/history"
)

// requests submits user requests to the loop. It also waits for the answers to requests that start no process,
// such as approvals.
type requests struct {
	*self
	mu       *monitor
	history  *history.DB
	loop     *core.Loop
	outcomes *recorder

	decisions map[uint64]*decision // decisions is indexed by the ID of the request.
}

// decision is a request that starts no process, and waits for its answer.
type decision struct {
	tracked *trackedJob // tracked is nil if the request needs no record.
	record  history.Run // record is written if the request is accepted.
	reply   core.Reply  // reply is 0 until the request is answered.
}

// submit sets a request's ID and time and passes it to the loop.
func (r *requests) submit(q core.Request, isTrial bool) core.Request {
	q.ID = core.NewRequestID(rand.Uint64(), isTrial) //nolint:gosec // it only has to be unique
	q.At = cmp.Or(q.At, millis(r.now()))
	r.loop.Submit(q)
	r.wakeLoop()
	return q
}

// await submits the request of a decision, and returns its reply. It releases mu temporarily.
func (r *requests) await(ctx context.Context, q core.Request, v *decision) core.Reply {
	q = r.submit(q, false)
	r.decisions[q.ID] = v
	ctx, cancel := context.WithTimeout(ctx, time.Duration(core.RequestLimit)*time.Millisecond)
	defer cancel()
	_ = r.mu.await(ctx, func() bool { return v.reply != 0 })
	if v.reply == core.Accepted && core.LaneOf(q.Chain) == localLane {
		// This syncs the state to disk. The history logs any failure.
		r.mu.unlocked(func() { _ = r.history.AddStarting(ctx, nil, true) })
	}
	return cmp.Or(v.reply, core.Unconfirmed)
}

// answer passes the reply to the waiting caller, and writes the decision's record if it was accepted.
func (r *requests) answer(a core.Answer) {
	v := r.decisions[a.ID]
	if v == nil {
		return
	}
	delete(r.decisions, a.ID)
	v.reply = a.Reply
	v.record.RepeatedAt = timeOf(a.RequestedAt)
	if a.Reply == core.Accepted && v.tracked != nil {
		r.outcomes.endWithoutProcess(v.tracked, &v.record)
	}
	r.mu.announce()
}
