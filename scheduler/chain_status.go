package scheduler

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/yacron2/yacron2/core"
	"github.com/yacron2/yacron2/internal/timing"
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

// stepResults has the states that are final, unless a user repeats the round.
var stepResults = map[StepState]core.Result{
	StepSucceeded: core.Succeeded, StepFailed: core.Failed, StepLost: core.Lost, StepBlocked: core.Blocked,
	StepSkipped: core.Skipped, StepMissed: core.Missed,
}

// resultStates is its inverse.
var resultStates = map[core.Result]StepState{
	core.Succeeded: StepSucceeded, core.Failed: StepFailed, core.Cancelled: StepFailed, core.Lost: StepLost, core.Unknown: StepLost,
	core.Blocked: StepBlocked, core.Skipped: StepSkipped, core.Missed: StepMissed,
}

// Step is one job in one round of its chain.
type Step struct {
	Job    *Job
	State  StepState    // "" if the round is not known, or its records of this job were dropped
	Reason string       // explains State; may be ""
	Run    *history.Run // the newest attempt, without an Outcome while it runs; nil: none
	// Awaiting has all rounds that wait for its approval, not only this one.
	Awaiting []Awaited
	// Presumed is set if State follows only from the absence of a record. It is wrong if this node lacks records.
	Presumed bool

	repeat time.Time // the newest history.Run.Repeat of this job and those before it
	ready  time.Time // when the last job before it ended
	passed bool      // a record shows that it was not to start, or could not
}

// Chain is one round of a chain.
type Chain struct {
	First  string      // the name of its first job, or of one of them
	At     time.Time   // the instant of the round; zero: none is known
	Rounds []time.Time // those that are known, within Job.RetainRounds, the newest first
	Steps  []Step      // each after the jobs that it follows
}

// Chains is the part of a Dispatcher that shows, starts and approves the rounds of chains.
type Chains struct{ d *Dispatcher }

// Round returns a round of the chain of a job, or of a DAG; the newest round if at is zero. A job outside
// of chains is a chain of its own. ok is false if the name is unknown. archived are records of that round, which
// the history may have dropped.
func (cs Chains) Round(name string, at time.Time, archived ...history.Record) (c Chain, ok bool) {
	d := cs.d
	d.mu.Lock()
	defer d.mu.Unlock()
	e := d.plan.jobOrDAG(name)
	if e == nil {
		return c, false
	}
	r := d.plan.rounds(e.chain)
	c = Chain{First: r.members[0].name, At: at.UTC(), Rounds: r.known()}
	if r.archived = archived; len(archived) > 0 && slices.ContainsFunc(r.members, func(e *entry) bool { return r.attempt(e.job, at) != nil }) {
		c.Rounds = r.known(c.At)
	}
	if left := e.job.RetainRounds; left > 0 {
		c.Rounds = slices.DeleteFunc(c.Rounds, func(round time.Time) bool {
			if r.state.Rounds.At(millis(round)) != nil {
				return false
			}
			left--
			return left < 0
		})
	}
	if at.IsZero() && len(c.Rounds) > 0 {
		c.At = c.Rounds[0]
	}
	known := slices.ContainsFunc(c.Rounds, c.At.Equal)
	for _, member := range r.members {
		step := Step{Job: member.job}
		if known {
			step = *r.step(member.name, c.At)
		}
		if known && member.job.limited() && r.queued(member.name, c.At) {
			step.Reason = strings.TrimPrefix(step.Reason+"; a repeat is "+cmp.Or(d.runs.slotWait(member), "about to start"), "; ")
		}
		step.Awaiting = r.awaiting(member)
		c.Steps = append(c.Steps, step)
	}
	return c, true
}

// Unfinished returns the oldest round of a job's chain that is in progress or has stopped, and the job that
// holds it up. Rounds before a finished one do not count. at is zero if there is no such round.
func (cs Chains) Unfinished(job string) (at time.Time, cause string) {
	d := cs.d
	d.mu.Lock()
	defer d.mu.Unlock()
	e := d.plan.configured(job)
	if e == nil || !e.chained() {
		return at, ""
	}
	r := d.plan.rounds(e.chain)
	for _, round := range r.known(r.replaced(r.firsts...)...) {
		i := slices.IndexFunc(r.members, func(m *entry) bool {
			state := r.step(m.name, round).State
			return state != StepSucceeded && state != StepSkipped && state != ""
		})
		if i < 0 && slices.ContainsFunc(r.firsts, func(m *entry) bool { return !r.ran(m, round) && r.whySkipped(m.job, round) != "" }) {
			continue // it is over, but does not make up for an earlier one
		} else if i < 0 {
			break
		}
		step := r.step(r.members[i].name, round)
		at, cause = round, step.Job.Name+": "+cmp.Or(step.Reason, string(step.State))
	}
	return at, cause
}

// NextAttempt returns when the attempt after a run is due, zero if none follows.
func (cs Chains) NextAttempt(r *history.Run) time.Time {
	d := cs.d
	d.mu.Lock()
	defer d.mu.Unlock()
	if e := d.plan.configured(r.Job); r.Outcome == history.Lost && !r.Inferred && e != nil && e.chained() && !r.Firing.IsZero() {
		if retry := e.job.Retry; retry.Maximum < 0 || r.Attempt <= retry.Maximum {
			return r.FinishedAt.Add(retry.InitialDelay)
		}
	}
	return r.RetryAt
}

// rounds shows the rounds of a chain: the open ones from its state, and the others from the history. It must not
// be used after mu was released.
type rounds struct {
	*jobChain
	d     *Dispatcher
	state core.State         // with the rounds of all lanes
	keys  map[stepKey]string // of the work that is in other states
	steps map[stepKey]*Step

	archived []history.Record // of the one round that is shown
}

type stepKey struct {
	job string
	at  core.Time
}

func (p *planned) rounds(c *jobChain) *rounds {
	d := p.d
	r := &rounds{jobChain: c, d: d, state: d.loop.State(c.key())}
	for _, key := range c.keys()[1:] {
		for _, round := range d.loop.State(key).Rounds {
			if slices.ContainsFunc(round.Work, func(w core.Work) bool { return p.recorded(w.Job).chain == c }) {
				r.merge(key, round)
			}
		}
	}
	return r
}

// merge adds the work in a round of another state. Of two for one job and firing, it keeps one that has not ended.
func (r *rounds) merge(key string, other core.Round) {
	if r.keys == nil {
		r.keys = make(map[stepKey]string)
	}
	round := r.state.Rounds.At(other.Firing)
	if round == nil {
		round = r.state.Rounds.Insert(core.Round{Firing: other.Firing})
	}
	own := core.Round{Work: round.Work}
	for _, w := range other.Work {
		switch known := own.Of(w.Job); {
		case known == nil:
			round.Work = append(round.Work, w)
		case known.Phase == core.Settled && w.Phase != core.Settled, known.IsWaitingRetry() && core.LaneOf(key) == alone:
			*round.Of(w.Job) = w
		default:
			continue
		}
		r.keys[stepKey{w.Job, other.Firing}] = key
	}
}

// keyOf returns the key of the state that has the work of a job in a round.
func (r *rounds) keyOf(job string, at time.Time) string {
	return cmp.Or(r.keys[stepKey{job, millis(at)}], r.key())
}

// scope returns the node on which a run of the job counts, "" for all.
func (p *planned) scope(job *Job) string {
	if p.shares(job) {
		return ""
	}
	return p.d.node()
}

// known returns the instants of the rounds together with some more, the newest first.
func (r *rounds) known(more ...time.Time) []time.Time {
	all := more
	for _, round := range r.state.Rounds {
		all = append(all, timeOf(round.Firing))
	}
	for _, e := range r.members {
		all = append(all, r.closedByMove(e.job)...)
		node := r.d.plan.scope(e.job)
		for _, run := range append(r.d.history.ClusterRuns(e.name, history.DefaultLimits().RunsPerJob), r.d.history.Running(e.name)...) {
			if node == "" || run.Node == node {
				all = append(all, run.Firing)
			}
		}
	}
	slices.SortFunc(all, func(a, b time.Time) int { return b.Compare(a) })
	return slices.CompactFunc(slices.DeleteFunc(all, time.Time.IsZero), time.Time.Equal)
}

// ran reports whether a run of a job for a firing is known or about to start here.
func (r *rounds) ran(e *entry, at time.Time) bool {
	return r.d.history.Ran(e.name, at, r.d.plan.scope(e.job)) ||
		slices.ContainsFunc(e.instances, func(i *instance) bool { return i.record.Firing.Equal(at) })
}

// queued reports whether a manual start of a job for a firing waits here, or for a slot on a node that is heard.
func (r *rounds) queued(job string, at time.Time) bool {
	w := r.state.Rounds.At(millis(at)).Of(job)
	return slices.ContainsFunc(r.d.plan.recorded(job).instances, func(i *instance) bool { return i.request != nil && i.record.Firing.Equal(at) }) ||
		slices.ContainsFunc(r.d.loop.Tickets(), func(t core.Ticket) bool {
			return t.Job == job && t.Firing == millis(at) && t.Request != 0 && (w == nil || w.Request != t.Request) && !t.Held &&
				core.LaneOf(t.Chain) == shared && t.Holder != r.d.me && r.d.roles.heard[t.Holder] != ""
		})
}

// wentOnWithout reports whether a step after a job has run or waited in a round, and the job was not replaced there.
func (r *rounds) wentOnWithout(job string, at time.Time) bool {
	later := map[string]bool{job: true}
	return !slices.ContainsFunc(r.replaced(r.d.plan.recorded(job)), at.Equal) && slices.ContainsFunc(r.members, func(e *entry) bool {
		later[e.name] = later[e.name] || slices.ContainsFunc(e.job.After, func(name string) bool { return later[name] })
		return later[e.name] && (r.d.history.Ran(e.name, at, r.d.plan.scope(e.job)) || r.movedDuring(e.job, at))
	})
}

// began reports whether there is a round at an instant.
func (r *rounds) began(at time.Time) bool {
	return r.state.Rounds.At(millis(at)) != nil || slices.ContainsFunc(r.members, func(e *entry) bool { return r.ran(e, at) || r.movedDuring(e.job, at) })
}

// results returns how the jobs of a round have ended, as far as that is known. A job that has not run counts as missed.
func (r *rounds) results(at time.Time) map[string]core.Result {
	ended := make(map[string]core.Result, len(r.members))
	for _, e := range r.members {
		if state := r.step(e.name, at).State; state != "" {
			ended[e.name] = cmp.Or(stepResults[state], core.Missed)
		}
	}
	return ended
}

// oldestWaiting returns the oldest round in which a job has yet to start; zero if there is none.
func (r *rounds) oldestWaiting(job string) time.Time {
	for _, round := range r.state.Rounds {
		if w := round.Of(job); w != nil && w.Phase == core.Waiting {
			return timeOf(round.Firing)
		}
	}
	return time.Time{}
}

// step returns the state of a job in a round.
func (r *rounds) step(name string, at time.Time) *Step {
	key := stepKey{name, millis(at)}
	if step := r.steps[key]; step != nil {
		return step
	}
	round := r.state.Rounds.At(key.at)
	w, step := round.Of(name), &Step{Job: &Job{Name: name}, ready: at}
	run := core.Run{Chain: r.keyOf(name, at), Job: name, Firing: key.at}
	if w != nil {
		run.Request, step.repeat = w.Request, timeOf(w.Asked)
	}
	if step.Job = cmp.Or(r.d.plan.jobFor(run), step.Job); r.steps == nil {
		r.steps = make(map[stepKey]*Step)
	}
	r.steps[key] = step
	awaited, obstacle := r.readBefore(step, at, w == nil)
	if last := r.attempt(step.Job, at); last != nil && (!last.Repeat.Before(step.repeat) || w != nil && w.Request == 0) {
		step.Run, step.repeat = last, last.Repeat
	}
	result, missed := r.resultOf(name, key.at, w), r.missed(name, at)
	paused := !step.Job.step() && r.paused(step.Job, at)
	step.passed = obstacle != nil && (obstacle.Run != nil || obstacle.passed) || paused || missed != nil && missed.Code != CodeFenced
	switch {
	case w != nil && w.Phase == core.Granted && (step.Run == nil || step.Run.Outcome == "" || step.Run.Attempt < w.Attempt || r.d.roles.Presence(w.Holder) != core.Alive):
		if step.State = StepRunning; r.d.roles.Presence(w.Holder) != core.Alive {
			step.State, step.Reason = StepUnknown, "node "+cmp.Or(r.d.roles.nodeOf(w.Holder), "unknown")+" does not answer"
		}
	case w != nil && w.IsWaitingRetry() && !step.Job.Approval:
		step.State, step.Reason = StepRetrying, "the next attempt is due at "+timeOf(w.NotBefore).Format(time.RFC3339)
	case w != nil && w.Phase == core.Waiting:
		step.State, step.Reason = StepWaiting, r.waitsFor(step, awaited, at)
	case step.Run != nil && (step.Run.Outcome != "" || result == 0):
		step.State, step.Reason = stateOfRun(step, w != nil && w.Phase != core.Settled || round == nil && r.d.now().Sub(step.Run.FinishedAt) < deliverAfter)
	case obstacle != nil && obstacle.State != StepSkipped:
		step.State, step.Reason = StepBlocked, obstacle.Job.Name+" did not succeed"
		step.Presumed = obstacle.Presumed
	case r.blocked(step, at):
		step.State, step.Reason = StepBlocked, blockedText
	case obstacle != nil:
		step.State, step.Reason = StepSkipped, obstacle.Job.Name+" was skipped"
		step.Presumed = obstacle.Presumed
	case result != 0 && result != core.Skipped:
		step.State = resultStates[result]
	case step.Job.switchedOff():
		step.State, step.Reason = StepSkipped, "the job was removed or disabled"
	case result == 0 && awaited == nil && (missed == nil || r.archived == nil) && !r.d.history.RunsSince(name).Before(at):
		step.Reason = "its recent records do not reach back to this round"
	case paused:
		step.State, step.Reason = StepSkipped, pausedText
	case missed != nil:
		step.State = StepMissed
	case r.whySkipped(step.Job, at) != "":
		step.State, step.Reason = StepSkipped, r.whySkipped(step.Job, at)
	case awaited == nil && r.d.upgrade.holds(r, name, at):
		step.State, step.Reason = StepWaiting, olderText
	case round == nil && result == 0 && (awaited != nil || r.d.now().Sub(step.ready) < deliverAfter && r.lane == shared):
		step.State, step.Reason = StepWaiting, r.waitsFor(step, awaited, at) // the history is ahead of the copy of the state
	case step.Job.step() || result == core.Skipped || r.wentOnWithout(name, at):
		step.State, step.Reason = StepSkipped, "it is not part of this round"
		step.Presumed = round == nil && result == 0
	case len(r.d.history.Notes(SkipKind, name)) >= history.NotesPerJob && !r.d.history.Notes(SkipKind, name)[0].At.Before(at):
		step.Reason = "its recent records do not reach back to this round"
	default:
		step.State, step.Reason = StepMissed, "there is no record of a run"
		step.Presumed = round == nil
	}
	return step
}

// attempt returns the newest attempt of a job in a round, or nil.
func (r *rounds) attempt(job *Job, at time.Time) *history.Run {
	node := r.d.plan.scope(job)
	last := r.d.history.Attempt(job.Name, at, node)
	for _, record := range r.archived {
		if run := record.Run; run != nil && run.Job == job.Name && (node == "" && !run.HostJob || run.Node == node) &&
			(last == nil || cmp.Or(run.Repeat.Compare(last.Repeat), run.Attempt-last.Attempt, run.StartedAt.Compare(last.StartedAt)) > 0) {
			last = run
		}
	}
	return last
}

// readBefore fills in what follows from the jobs before a step. It returns one that has not ended, and one that
// keeps the step from running.
func (r *rounds) readBefore(step *Step, at time.Time, closed bool) (awaited, obstacle *Step) {
	for _, name := range step.Job.After {
		before := r.step(name, at)
		if closed {
			step.repeat = timing.Later(step.repeat, before.repeat)
		}
		if before.Run != nil {
			step.ready = timing.Later(step.ready, before.Run.FinishedAt)
		}
		switch {
		case before.State == "":
		case stepResults[before.State] == 0:
			awaited = cmp.Or(awaited, before)
		case before.State == StepSucceeded, step.Job.TriggerRule == AllDone:
		case before.State == StepSkipped && !before.Job.step() && r.movedDuring(step.Job, at): // that job came later
		case obstacle == nil || obstacle.State == StepSkipped:
			obstacle = before
		}
	}
	return awaited, obstacle
}

// resultOf returns how a job has ended in a round according to the state; 0 if that does not say.
func (r *rounds) resultOf(job string, at core.Time, w *core.Work) core.Result {
	if w != nil {
		return w.Result
	}
	for _, o := range slices.Backward(r.state.Outbox) {
		if o.Job == job && o.Firing == at && o.Final {
			return o.Result
		}
	}
	return 0
}

// missed returns the record that a firing of a job was missed, or nil.
func (r *rounds) missed(job string, at time.Time) *history.Missed {
	node := r.d.plan.scope(r.d.plan.recorded(job).lastJob)
	for _, m := range r.d.history.ClusterMissed(job, history.DefaultLimits().MissedPerJob) {
		if m.Covers(at) && (node == "" || m.Node == node) {
			return &m
		}
	}
	for _, record := range r.archived {
		if record.Missed != nil && record.Missed.Job == job && (node == "" && !record.Missed.HostJob || record.Missed.Node == node) {
			return record.Missed
		}
	}
	return nil
}

// waitsFor says why a step has not started.
func (r *rounds) waitsFor(step, awaited *Step, at time.Time) string {
	e := r.d.plan.configured(step.Job.Name)
	switch first := r.oldestWaiting(step.Job.Name); {
	case awaited != nil:
		return awaited.Job.Name + " has not ended"
	case step.Job.Approval:
		return waitsForApproval
	case !first.IsZero() && first.Before(at):
		return "its round of " + first.Format(time.RFC3339) + " comes first"
	case e == nil || e.chain == nil:
		return ""
	}
	return r.obstacle(e, r.state.Rounds.At(millis(at)).Of(e.name))
}

// stateOfRun returns the state of a step by its newest record. open means that a retry may still follow.
func stateOfRun(step *Step, open bool) (state StepState, reason string) {
	switch run := step.Run; {
	case run.Outcome == "":
		return StepRunning, ""
	case run.Outcome == history.Success && step.Job.Approval:
		return StepSucceeded, cmp.Or(run.Notes...)
	case run.Outcome == history.Success:
		return StepSucceeded, ""
	case open && !run.RetryAt.IsZero():
		return StepRetrying, "the next attempt is due at " + run.RetryAt.UTC().Format(time.RFC3339)
	case run.Outcome == history.Lost:
		return StepLost, run.FailReason
	case run.Outcome == history.Cancelled && step.Job.Approval && run.Trigger == string(TriggerManual):
		return StepSkipped, run.FailReason
	default:
		return StepFailed, cmp.Or(run.Cause(), string(run.Outcome))
	}
}
