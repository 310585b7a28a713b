package order

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	"github.com/yacron2/yacron2/agent/peer"
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/internal/lists"
)

// roundPause is the time between two looks at a round in progress.
const roundPause = time.Second / 2

// round runs one past round of a chain: it starts the first jobs, and waits until all jobs have ended.
type round struct {
	*attempt
	before   api.Chain  // the round before the first start
	unasked  []api.Step // the first jobs that remain to be started
	previous api.Chain  // the round at the last look after the starts
	began    time.Time  // zero until prepare has read the round
}

func (r *round) advance(ctx context.Context) outcome {
	if r.began.IsZero() {
		out := r.prepare(ctx)
		if r.began.IsZero() {
			return out
		}
	}
	if len(r.unasked) == 0 {
		return r.await(ctx)
	}
	return r.startNext(ctx)
}

// fetch returns the round. Each host has its own rounds of an EveryNode chain.
func (r *round) fetch(ctx context.Context) (api.Chain, error) {
	node := ""
	if r.job.Job.ClusterPolicy == election.EveryNode {
		node = r.queue.host
	}
	return r.cfg.Requests.Round(ctx, node, peer.RoundQuery{Job: r.job.Job.Name, At: r.Firing.Time, Archived: true})
}

func (r *round) prepare(ctx context.Context) outcome {
	before, err := r.fetch(ctx)
	switch {
	case err != nil:
		return r.wait(err.Error())
	case !r.order.Again && before.WouldStartPartly():
		return goOn(api.ResultLeft, "the round has several first jobs and no records, so it starts only with -again")
	}
	r.before, r.unasked = before, before.FirstJobs()
	r.began = time.Now()
	return outcome{}
}

// startNext starts the next first job, unless it has run.
func (r *round) startNext(ctx context.Context) outcome {
	first := r.unasked[0]
	if r.waitsForTurn(first.Name) {
		return outcome{}
	}
	q := peer.RunRequest{Job: first.Name, Again: r.order.Again, Parameters: maps.Clone(r.work.Parameters)}
	if len(r.before.FirstJobs()) > 1 {
		maps.DeleteFunc(q.Parameters, func(name, _ string) bool { return !first.HasParameter(name) })
	}
	if q.Again && len(r.work.Parameters) == 0 { // One request keeps a step that joins the jobs from running twice.
		q.With = lists.Map(r.unasked[1:], func(s api.Step) string { return s.Name })
	}

	start, err := r.start(ctx, q)
	_, isRefused := errors.AsType[*Refusal](err)
	_, mayHaveStarted := errors.AsType[*Unconfirmed](err)
	switch {
	case hasRun(err):
	case isRefused:
		return goOn(api.ResultLeft, err.Error())
	case mayHaveStarted && q.Again: // Nothing would refuse a second start.
		return halt(api.ResultLeft, "it is not known whether "+first.Name+" has started: "+err.Error())
	case err != nil:
		return r.wait(err.Error())
	case r.mustWaitAfter(start):
		return outcome{}
	case start.State == api.StartFailed:
		return goOn(api.ResultLeft, first.Name+" did not start: "+start.Reason)
	}
	r.pause = 0
	r.unasked = r.unasked[1:]
	if start.Together {
		r.unasked = nil
	}
	return outcome{}
}

// await returns the outcome of the round, once two looks in a row show the same end. The records and the state of a chain do not
// change at the same time.
func (r *round) await(ctx context.Context) outcome {
	now, err := r.fetch(ctx)
	previous := r.previous
	r.previous, r.pause = now, roundPause
	inProgress := slices.IndexFunc(now.Steps, func(s api.Step) bool { return s.State != "" && !s.HasEnded() })
	isOwn := r.hasStarted || slices.ContainsFunc(now.Steps, func(s api.Step) bool { return s.Run != nil && s.Run.Key == r.order.ID })
	lacksResult := func(s api.Step) bool { // A step that an edit has added since is not part of the round.
		return !s.HasEnded() && slices.ContainsFunc(r.before.Steps, func(old api.Step) bool { return old.Name == s.Name })
	}
	switch {
	case err != nil:
		return r.wait(err.Error())
	case inProgress >= 0 && now.Steps[inProgress].State != api.StepUnknown:
		return r.awaitStep(&now)
	case !isOwn && slices.ContainsFunc(now.Steps, func(s api.Step) bool { return s.Stopped || s.NeedsRepeat() }):
		return goOn(api.ResultPassedOver, "")
	case !isOwn:
		return goOn(api.ResultHasRun, "")
	case slices.ContainsFunc(now.Steps, lacksResult), r.hasStarted && now.Shows(r.before.FirstJobs()):
		return r.wait("the round has started, but this node lacks its records")
	case !now.Shows(previous.Steps):
		return r.progress()
	}

	r.turn = backfillTurn{longest: max(r.turn.longest, time.Since(r.began))}
	if i := slices.IndexFunc(now.Steps, func(s api.Step) bool { return s.HasEndedBadly() }); i >= 0 {
		failed := &now.Steps[i]
		return goOn(api.ResultFailed, failed.Name+": "+cmp.Or(failed.Reason, failed.State))
	}
	return goOn(api.ResultSucceeded, "")
}

// awaitStep notes that the round is in progress, and whether it needs a person.
func (r *round) awaitStep(now *api.Chain) outcome {
	if i := slices.IndexFunc(now.Steps, func(s api.Step) bool { return s.NeedsApproval }); i >= 0 {
		r.deadline = time.Now().Add(patience)
		return r.wait("the round needs the approval " + now.Steps[i].Name + " (see yacron2 chain approve)")
	}
	return r.progress()
}
