package scheduler

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/scheduler/history"
)

// StepState is the state of a job in one round of its chain.
type StepState string

// The values of StepState.
const (
	StepWaiting   StepState = "waiting"
	StepRunning   StepState = "running"
	StepUnknown   StepState = "unknown" // it started on a node that does not answer
	StepRetrying  StepState = "retrying"
	StepSucceeded StepState = "succeeded"
	StepFailed    StepState = "failed"
	StepLost      StepState = "lost"    // its result is not known, and no retry is left
	StepBlocked   StepState = "blocked" // a job before it did not succeed
	StepSkipped   StepState = "skipped" // it does not run, and that is no failure
	StepMissed    StepState = "missed"
)

// ended reports whether the state is final, unless a user repeats the round.
func (s StepState) ended() bool {
	return s != StepWaiting && s != StepRunning && s != StepUnknown && s != StepRetrying
}

// Step is one job in one round of its chain.
type Step struct {
	Job    *Job
	State  StepState    // "" before the first round
	Reason string       // explains State; may be ""
	Run    *history.Run // the newest attempt, without an Outcome while it runs; nil: none

	repeat time.Time // the newest history.Run.Repeat of this job and those before it
	ready  time.Time // when the last job before it ended
	awaits []*Step   // the jobs before it that have not ended
}

// evaluator derives the states of steps from the records. The history changes without mu, so each state is
// derived once and decisions are consistent. An evaluator must not be used after mu was released.
type evaluator struct {
	*Dispatcher
	steps map[firingKey]*Step
}

// chainCache saves a pass over the whole chain for each step that starts or ends. It is dropped after a
// second, which bounds its size.
type chainCache struct {
	since     time.Time              // monotonic
	succeeded map[firingKey]*Step    // these change only if the round is repeated
	followed  map[roundKey]time.Time // the newest start of the round that follow has handled
}

// roundKey identifies a round or one of its repetitions. Times are in Unix nanoseconds.
type roundKey struct {
	chain      *jobChain
	at, repeat int64
}

func (d *Dispatcher) evaluator() *evaluator {
	if time.Since(d.chains.since) > time.Second {
		d.chains = chainCache{time.Now(), make(map[firingKey]*Step), make(map[roundKey]time.Time)}
	}
	return &evaluator{d, make(map[firingKey]*Step)}
}

// step returns the state of a job in a round.
func (s *evaluator) step(name string, at time.Time) *Step {
	key := keyOf(name, at)
	if step := cmp.Or(s.steps[key], s.chains.succeeded[key]); step != nil {
		return step
	}
	e := s.entries[name]
	if e == nil { // it was removed during the round
		e = &entry{name: name, lastJob: &Job{Name: name}}
	}
	step := &Step{Job: s.jobIn(e, at), State: StepWaiting, ready: at}
	s.steps[key] = step
	obstacle := s.readBefore(step, at)
	settled := s.cfg.History.Settled(name, at) // before the run, which may be recorded right now
	run := s.newestAttempt(step.Job, at)
	if run != nil && !run.Repeat.Before(step.repeat) {
		step.Run, step.repeat = run, run.Repeat
	}
	i := slices.IndexFunc(e.instances, func(i *instance) bool { return i.at.Equal(at) && !i.repeat.Before(step.repeat) })
	switch {
	case i >= 0:
		step.State, step.repeat = StepRunning, e.instances[i].repeat
	case step.Run != nil:
		step.State, step.Reason = s.stateOfRun(e, step)
	case e.job == nil || e.job.switchedOff():
		step.State, step.Reason = StepMissed, "the job was removed or disabled"
	case obstacle != nil && obstacle.State == StepSkipped:
		step.State, step.Reason = StepSkipped, obstacle.Job.Name+" was skipped"
	case obstacle != nil:
		step.State, step.Reason = StepBlocked, obstacle.Job.Name+" did not succeed"
	case settled && step.repeat.IsZero() && (s.needsClaim(step.Job) || !s.cfg.History.Ran(name, at, "")):
		step.State, step.Reason = s.stateOfMissed(e, at, "")
	case len(step.awaits) > 0:
		step.Reason = step.awaits[0].Job.Name + " has not ended"
	case !step.Job.step() && !s.mayStart(e, at):
		step.State, step.Reason = s.stateOfMissed(e, at, "there is no record of a run")
	}
	if step.State == StepSucceeded {
		s.chains.succeeded[key] = step
	}
	return step
}

// readBefore fills in what follows from the jobs before a step. It returns the one that keeps the step from
// running, nil if none does.
func (s *evaluator) readBefore(step *Step, at time.Time) (obstacle *Step) {
	for _, name := range step.Job.After {
		before := s.step(name, at)
		step.repeat = later(step.repeat, before.repeat)
		if before.Run != nil {
			step.ready = later(step.ready, before.Run.FinishedAt)
		} else if before.State.ended() && len(before.awaits) > 0 {
			step.awaits = append(step.awaits, before.awaits[0]) // it is blocked, but another branch before it has not ended
		}
		switch {
		case !before.State.ended():
			step.awaits = append(step.awaits, before)
		case before.State == StepSucceeded, step.Job.TriggerRule == AllDone:
		case obstacle == nil || obstacle.State == StepSkipped:
			obstacle = before
		}
	}
	return obstacle
}

// stateOfRun returns the state of a step that has a run.
func (d *Dispatcher) stateOfRun(e *entry, step *Step) (state StepState, reason string) {
	run := step.Run
	switch next := d.nextAttempt(e, run); {
	case run.Outcome == "" && !d.reaches(run.Node):
		return StepUnknown, "node " + run.Node + " does not answer"
	case run.Outcome == "" && d.lostLease(run):
		return StepUnknown, "node " + run.Node + " no longer holds the lease"
	case run.Outcome == "":
		return StepRunning, ""
	case run.Outcome == history.Success && step.Job.Approval:
		return StepSucceeded, cmp.Or(run.Notes...)
	case run.Outcome == history.Success:
		return StepSucceeded, ""
	case !next.IsZero():
		return StepRetrying, "the next attempt is due at " + next.UTC().Format(time.RFC3339)
	case run.Outcome == history.Lost:
		return StepLost, run.FailReason
	case run.Outcome == history.Cancelled && step.Job.Approval && run.Trigger == string(TriggerManual):
		return StepSkipped, run.FailReason
	}
	return StepFailed, cmp.Or(run.FailReason, string(run.Outcome))
}

// mayStart reports whether a first job without a record may still run in a round.
func (d *Dispatcher) mayStart(e *entry, at time.Time) bool {
	return e.owesRound(at) || d.opened.get(keyOf(e.name, at)) != nil ||
		d.now().Before(later(deadline(e.job, at), d.startedAt).Add(holderWait))
}

// forgotten reports whether the history is too short to show whether a job ran in a round.
func (d *Dispatcher) forgotten(step *Step, at time.Time) bool {
	if step.Run != nil {
		return false
	}
	kept := history.DefaultLimits().RunsPerJob
	runs := d.cfg.History.ClusterRuns(step.Job.Name, kept)
	dropped := len(runs) == kept || len(runs) > 0 && step.Job.step() && d.claimed.has(step.Job.Name, at) // with many jobs, fewer are kept
	return dropped && runs[0].FinishedAt.After(later(step.ready, step.repeat)) &&
		!slices.ContainsFunc(runs, func(r history.Run) bool { return !r.Firing.After(at) })
}

// A node can win a claim and be cut off before it publishes the start of the run. The chain must then
// wait for that node, just as it does if the start is known.

// unreachableLimit is how long a chain waits for such a node. The ledger waits equally long for a known run.
const unreachableLimit = 24 * time.Hour

// mayHaveRun ends the reason of a missed firing that was recorded without a claim.
const mayHaveRun = "; whether another node ran it is not known"

// unreachable reports whether a node may have started a run, by the given time, whose record has not arrived. node
// is a name or an instance ID; "" stands for any gossip peer.
func (d *Dispatcher) unreachable(node string, since time.Time) bool {
	switch {
	case node == d.node() || d.now().Sub(since) > unreachableLimit:
		return false
	case d.view == nil:
		return true
	case d.usesLease():
		return node != "" && d.cfg.Published != nil && !d.cfg.Published(node).After(since)
	}
	return len(d.owing) > 0 && !d.synced || d.anyPeer(func(p election.Peer) bool {
		return !p.Status.Fresh() && (node == "" || p.NodeName == "" || node == p.NodeName || node == p.InstanceID)
	})
}

func mayRunOn(node string) string {
	return "it may have started on " + cmp.Or(node, "another node") + ", which does not answer"
}

// stateOfMissed returns the state of a job that counts as missed in a round for the given reason.
func (d *Dispatcher) stateOfMissed(e *entry, at time.Time, reason string) (StepState, string) {
	missed := d.cfg.History.ClusterMissed(e.name, history.DefaultLimits().MissedPerJob)
	if e.missed != nil {
		missed = append(missed, *e.missed) // it may not be written yet
	}
	for _, m := range missed {
		if d.needsClaim(e.job) && m.Covers(at) && (m.Holder != "" || strings.HasSuffix(m.Reason, mayHaveRun)) && d.unreachable(m.Holder, at) {
			return StepUnknown, mayRunOn(m.Holder)
		}
	}
	return StepMissed, reason
}

// absentHolder returns the node that has won the claim on the next attempt of a job in a round and is
// away, "" if there is none. Only the owner of the job knows that.
func (d *Dispatcher) absentHolder(e *entry, at time.Time) (node string) {
	var since time.Time
	if r := e.retry; r != nil && r.denied && r.at.Equal(at) {
		node, since = r.holder, r.failure.RetryAt.Add(propagationDelay)
	} else if o := e.owed; o != nil && o.round.denial != nil && o.round.at.Equal(at) {
		node, since = o.round.denial.Holder, o.round.answered
	}
	if node == "" || !d.unreachable(node, since) {
		return ""
	}
	return node
}

// lostLease reports whether another node started a run as the holder of a lease, and no longer holds it.
// The store shows no other sign of life.
func (d *Dispatcher) lostLease(run *history.Run) bool {
	return run.Node != d.node() && run.Trigger != string(TriggerManual) && d.usesLease() && d.view.Leader() != run.Node
}
