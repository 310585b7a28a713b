package display

import (
	"cmp"
	"time"

	"github.com/yacron2/yacron2/core"
	"github.com/yacron2/yacron2/internal/timing"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/ledger"
)

// State is the state of a job in one round of its chain.
type State string

// The values of State.
const (
	NotKnown  State = "" // The round is not known, or this node lacks the job's records of the round.
	Waiting   State = "waiting"
	Running   State = "running"
	Unknown   State = "unknown" // The job started on a node that does not answer.
	Retrying  State = "retrying"
	Succeeded State = "succeeded"
	Failed    State = "failed"
	Lost      State = "lost"    // The job's result is not known, and no retry is left.
	Blocked   State = "blocked" // A job before the step did not succeed.
	Skipped   State = "skipped" // The job does not run, and that is not a failure.
	Missed    State = "missed"
)

// isOpen reports whether the job has yet to end.
func (s State) isOpen() bool { return s == Waiting || s == Running || s == Unknown || s == Retrying }

// Step is one job in one round of its chain.
type Step struct {
	State  State
	Reason string       // Reason explains State, and may be "".
	Run    *history.Run // Run is the newest attempt, or nil. It has no Outcome while it runs.
	// Presumed is set if State follows only from the absence of a record. It is wrong if this node lacks records.
	Presumed bool
	// AwaitsApproval is set if only a person's decision is missing.
	AwaitsApproval bool
	// NotInRound is set if the round began without the job.
	NotInRound bool
	// RepeatedAt is the newest history.Run.RepeatedAt of this job and those before it.
	RepeatedAt time.Time

	job *Definition // job is the definition that applies to the round.
}

// inquiry holds a step, together with what the state says about the step and about the jobs before it.
type inquiry struct {
	*Step
	chain *Chain
	at    time.Time
	entry *ledger.Entry

	roundIsOpen bool
	work        *core.Work  // work is nil if the state does not have the job in the round.
	result      core.Result // result is 0 if the state has no result.

	ready    time.Time // ready is when the last job before the step ended.
	awaited  *Step     // awaited is a job before the step that has not ended.
	obstacle *Step     // obstacle is a job before the step that keeps the step from running.
}

// Step returns what has become of a job in a round. The caller must not change it.
func (c *Chain) Step(job string, at time.Time) *Step {
	key := core.Mark{Job: c.id(job), At: core.TimeOf(at)}
	if step := c.steps[key]; step != nil {
		return step
	}
	if c.steps == nil {
		c.steps = make(map[core.Mark]*Step)
	}
	step := &Step{job: cmp.Or(c.Kept[key], &c.job(job).Definition)}
	c.steps[key] = step // This ends the recursion if old and new definitions form a cycle.

	q := &inquiry{Step: step, chain: c, at: at, entry: c.entry(job, at), ready: at}
	q.readState()
	q.readJobsBefore()
	q.readRun()
	for _, explains := range stepRules() {
		if explains(q) {
			break
		}
	}
	return step
}

func (q *inquiry) readState() {
	firing := core.TimeOf(q.at)
	round := q.chain.State.Rounds.At(firing)
	q.roundIsOpen = round != nil
	q.work = round.Of(q.chain.id(q.job.Name))
	if q.work != nil {
		q.result = q.work.Result
		q.RepeatedAt = q.work.RequestedAt.UTC()
		return
	}
	if o := q.chain.State.Outbox.Final(q.chain.id(q.job.Name), firing); o != nil {
		q.result = o.Result
	}
}

func (q *inquiry) readJobsBefore() {
	for _, name := range q.job.After {
		before := q.chain.Step(name, q.at)
		if q.work == nil {
			q.RepeatedAt = timing.Later(q.RepeatedAt, before.RepeatedAt)
		}
		if before.Run != nil {
			q.ready = timing.Later(q.ready, before.Run.FinishedAt)
		}
		if before.State.isOpen() {
			q.awaited = cmp.Or(q.awaited, before)
		} else if q.isStoppedBy(before) && (q.obstacle == nil || q.obstacle.State == Skipped) { // A failure outweighs a skip.
			q.obstacle = before
		}
	}
}

// isStoppedBy reports whether a job that has ended keeps the step from running.
func (q *inquiry) isStoppedBy(before *Step) bool {
	if before.State == NotKnown || before.State == Succeeded || q.job.AllDone {
		return false
	}
	joinedLater := before.State == Skipped && !before.job.isStep() && q.chain.movedDuring(q.job, q.at)
	return !joinedLater
}

// readRun takes the run from the ledger, unless the state already has a later repeat of the job.
func (q *inquiry) readRun() {
	run := q.entry.Run
	isOpen := q.work != nil && q.work.Request != 0 && q.work.Phase != core.Settled || q.awaited != nil && !q.roundIsOpen
	if run != nil && (!run.RepeatedAt.Before(q.RepeatedAt) || run.Outcome == history.Success && !isOpen) {
		q.Run, q.RepeatedAt = run, run.RepeatedAt
	}
}

// is sets the state of the step. It always returns true, so that a rule can return its result.
func (q *inquiry) is(state State, reason string) bool {
	q.State = state
	q.Reason = reason
	return true
}

func (q *inquiry) isAbsentFromState() bool { return !q.roundIsOpen && q.result == 0 }

// isRecent reports whether the copy of the state may not show yet what has happened at an instant.
func (q *inquiry) isRecent(at time.Time) bool {
	return q.chain.Node.Now.Sub(at) < q.chain.Node.RecordDelay
}
