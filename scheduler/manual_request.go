package scheduler

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/yacron2/yacron2/core"
	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/internal/timing"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/jobspec"
)

// manualStarts validates manual starts, submits them to the core, and returns the answers to the callers.
type manualStarts struct {
	*self
	mu        *monitor
	history   *history.DB
	loop      *core.Loop
	plan      *jobTable
	roles     *roles
	inspector *inspector
	requests  *requests
	runs      *supervisor
	synced    func() bool // See DispatcherConfig.Synced.
}

// startable returns the error that prevents any manual start of the job.
func (p *jobTable) startable(name string) error {
	e := p.configured(name)
	switch {
	case e == nil || e.chain == nil:
		return ErrUnknownJob
	case p.phase != phaseRunning:
		return ErrStopping
	case !e.job.Enabled:
		return ErrDisabled
	case e.job.Excluded && !e.job.Approval:
		return excludedError(p.node(), e.job)
	}
	return nil
}

// admit checks a manual start, and submits it. secrets is the result of prepareValues.
func (s *manualStarts) admit(name string, q core.Request, o StartOptions, secrets []string) (*activeRun, error) {
	if err := s.plan.startable(name); err != nil {
		return nil, err
	}
	e, at := s.plan.tracked(name), timeOf(q.Firing)
	q.Job = e.id
	switch {
	case q.Action == core.Backfill && (at.After(s.now()) || (!firesAt(e.job, at) && !s.plan.hasRound(e.chain, at))):
		return nil, ErrNoFiring
	case e.job.Approval:
		return nil, &NotStartedError{Reason: "it is an approval step and has no command"}
	case q.Firing != 0 && !q.Again && s.plan.hasRun(e, at):
		return nil, ErrRan
	case q.IsRepair && s.inspector.manualStartWaits(s.plan.openRounds(e.chain), e, at):
		return nil, ErrRepairOutdated
	case q.Again && s.inspector.manualStartWaits(s.plan.openRounds(e.chain), e, at):
		return nil, &NotStartedError{Reason: "a start for this firing is waiting already"}
	case e.job.ConcurrencyPolicy == jobspec.Forbid && (len(e.activeRuns) > 0 || s.roles.runsUnseenOn(e, sharedLane) != ""):
		return nil, s.forbidden(e, q)
	}
	if len(o.Parameters) > 0 && len(q.With) > 0 {
		return nil, &NotStartedError{Reason: "parameters cannot be set when several jobs are repeated"}
	}
	parameters, err := s.parametersFor(e, q, o.Parameters)
	if err != nil {
		return nil, err
	}
	q.NoRetry = len(parameters) > 0
	if e.job.Poll != nil { // A manual start keeps polling only in a new round or in a repeat.
		q.NoRetry = q.Action == core.Backfill && !q.Again
	}
	q.Sources = s.plan.names().IDs(e.job.Sources(parameters...))
	if len(q.With) > 0 && (e.job.UsesLimits() || e.job.ConcurrencyPolicy == jobspec.Replace) {
		// Let the owner start this job, so that its wait does not block the other jobs.
		q.With = append(slices.Clip(q.With), q.Job)
	}
	record := history.Run{ID: newRunID(s.now()), By: o.By, Key: o.Key, Backfill: q.Action == core.Backfill && !q.Again}
	record.Values = recordedParameters(parameters, secrets)
	record.Trial = len(parameters) > 0 && s.plan.isTrial(e, q, record.Values)
	if q.Action == core.Backfill && e.chained() {
		past := s.plan.pastRound(e.chain, at)
		q.PassedOver = past.hasPassedOver(e.job, s.hasCaughtUp())
		past.describeIn(&q)
	}
	if err := s.route(&q, e); err != nil {
		return nil, err
	}
	return s.ask(e, q, record, parameters), nil
}

// hasCaughtUp reports whether this node has the records of all nodes that it reaches. Just after an outage, the replication
// may not have noticed yet that it is behind.
func (s *manualStarts) hasCaughtUp() bool {
	back := timing.Later(s.roles.regained, s.roles.woken)
	return time.Since(back) > s.roles.recordDelay() && s.synced()
}

// route chooses the lane of a manual start. Without a majority it chooses the fallback lane, unless the start
// depends on the shared state.
func (s *manualStarts) route(q *core.Request, e *trackedJob) error {
	c := e.chain
	q.Chain = c.key()
	if c.lane != sharedLane {
		return nil
	}
	onlyIfNotRun := q.Action == core.Backfill && !q.Again
	forbid := e.job.ConcurrencyPolicy == jobspec.Forbid
	inMinority := s.roles.view != nil && !s.roles.view.Quorate()
	switch {
	case onlyIfNotRun && s.roles.reachable && inMinority:
		return &NotStartedError{Reason: "no majority has the jobs of this node, so another state may have run this firing; -again runs it anyway"}
	case q.IsRepair && inMinority:
		return &NotStartedError{Reason: "a repair needs a quorum of nodes with the same jobs", Code: CodeUnsettled}
	case s.roles.reachable && !s.roles.store.stalled:
		// This is the usual case.
	case q.IsRepair:
		return &NotStartedError{Reason: "a repair needs the cluster: " + s.roles.store.outageReason(), Code: CodeUnsettled}
	case e.job.UsesSharedLimits():
		// Only the cluster can hand out the slots.
	case forbid && s.roles.reachable:
		// A slow store still knows what is running.
	case forbid && q.Action == core.StartJob && (s.mayBeConnecting() || time.Since(s.roles.lost) < durationOf(core.FallbackDelay)):
		// The store may answer soon. If not, reroute moves the start.
	case onlyIfNotRun:
		return &NotStartedError{Reason: "it is not known whether another node has run this firing: " + s.roles.store.outageReason() + "; -again runs it anyway"}
	case q.Firing != 0 && len(c.members) > 1 && !c.mayRunAlone():
		return &NotStartedError{Reason: "the steps of its chain need the cluster: " + s.roles.store.outageReason()}
	default:
		q.Chain = s.plan.openFallback(c)
	}
	return nil
}

// ask returns the active run of a manual start, and submits its request.
func (s *manualStarts) ask(e *trackedJob, q core.Request, record history.Run, parameters []jobspec.EnvVar) *activeRun {
	record.Trigger, record.Attempt, record.Firing = string(TriggerManual), 1, timeOf(q.Firing)
	record.Checksum = e.job.Checksum()
	active := s.runs.add(e, e.job, record)
	active.parameters = parameters
	s.submit(active, q)
	return active
}

func (s *manualStarts) submit(active *activeRun, q core.Request) {
	q = s.requests.submit(q, active.record.Trial)
	active.request, s.runs.asked[q.ID] = &q, active
}

// connectWait is how long a new agent may need to reach the shared store.
const connectWait = 5 * time.Second

// mayBeConnecting reports whether the agent has started too recently to tell that it is cut off.
func (s *manualStarts) mayBeConnecting() bool { return s.now().Sub(s.started).Abs() <= connectWait }

// reroute moves waiting manual starts to the fallback lane when the shared store stops responding. It refuses
// starts whose firing another node might run in the meantime.
func (s *manualStarts) reroute() {
	for _, active := range slices.Collect(maps.Values(s.runs.asked)) {
		q, e := *active.request, active.tracked
		reliesOnHistory := q.PassedOver && !q.Again || q.IsRepair
		sharesRound := q.Action == core.StartRound && e.chain != nil && len(e.chain.firsts) > 1
		mayRunElsewhere := core.LaneOf(q.Chain) == sharedLane && (reliesOnHistory || sharesRound)
		cutOff := !s.roles.reachable && !s.mayBeConnecting()
		if mayRunElsewhere && cutOff {
			s.loop.Withdraw(q)
			s.answer(core.Answer{ID: q.ID, Reply: core.Unconfirmed})
		}
		if e.job == nil || q.Action != core.StartJob || s.route(&q, e) != nil {
			continue
		}
		if former := active.request.Chain; q.Chain != former && core.LaneOf(former) != fallbackLane {
			s.loop.Withdraw(*active.request)
			s.runs.answered(active)
			s.submit(active, q)
		}
	}
}

// answer delivers the answer to a manual start that did not result in a grant.
func (s *manualStarts) answer(a core.Answer) {
	active := s.runs.asked[a.ID]
	if active == nil {
		return
	}
	if a.Reply == core.Accepted && slices.Contains(active.request.With, active.tracked.id) {
		s.runs.dismiss(active, errLeftToOwner)
		return
	}
	switch a.Reply {
	case core.HasRun:
		active.refusal = ErrRan
	case core.MayHaveRun:
		active.refusal = ErrMayHaveRun
	case core.Outdated:
		active.refusal = ErrRepairOutdated
	case core.NotReached:
		active.refusal = &NotStartedError{Reason: "a job before it has not ended, or an approval before it was not given; -again runs it anyway"}
	case core.NoValues:
		active.refusal = unreceivedError(active.job, active.parameters)
	case core.StillRunning:
		if active.record.Trial && active.request.Firing != 0 {
			active.refusal = &NotStartedError{Reason: "the firing has not ended, and a trial must not displace its runs, retries or steps"}
			break
		}
		active.refusal = s.forbidden(active.tracked, *active.request)
	case core.CurrentFirst:
		active.refusal = &NotStartedError{Reason: "the job is running or due, and a past firing does not displace a current one", Code: CodeRunning}
	case core.Unconfirmed:
		active.refusal = &NotStartedError{Reason: "the cluster did not grant it: " + s.roles.store.outageReason(), Code: CodeUnsettled}
	default:
		active.refusal = &NotStartedError{Reason: removedText}
	}
	s.log.Info("manual start refused", "job", active.tracked.name, "run", active.record.ID, "reason", active.refusal)
	// If the caller is no longer waiting, the refusal needs a record. A refused repair leaves the earlier result in place.
	if !active.awaited && !active.request.IsRepair {
		s.runs.stop(active, cancelError{Text: active.refusal.Error(), Code: history.Dropped})
		return
	}
	s.runs.dismiss(active, active.refusal)
}

var errLeftToOwner = &WaitingError{"its owner starts it as soon as it may run"}

// forbidden returns the error for a manual start of a job that is still running, and stores that refusal. It
// emits no event, so that metrics and alerts do not count it as a missed firing.
func (s *manualStarts) forbidden(e *trackedJob, q core.Request) error {
	now, reason := s.now(), s.inspector.stillRunning(e).Reason
	if e.lastJob.ConcurrencyPolicy != jobspec.Forbid {
		return &NotStartedError{Reason: "the job or a step after it is still running for this firing"}
	}
	if q.IsRepair { // A repair keeps asking until it gets its turn.
		return &NotStartedError{Reason: reason, Code: CodeRunning}
	}
	s.log.Warn("manual start refused", "job", e.name, "reason", reason)
	s.history.AddMissed(history.Missed{
		Job: e.name, Firing: now, At: now, Node: s.node(), HostJob: e.lastJob.Local,
		Manual: true, Code: CodeRunning, Reason: "manual start: " + reason,
	})
	return &NotStartedError{Reason: reason, Code: CodeRunning}
}

// excludedError refuses the start of a job on a node that may not run it.
func excludedError(node string, job *jobspec.Job) error {
	reason := fmt.Sprintf("node %s does not match %s: start it on a node that does, for example with -node owner", node, job.Nodes)
	if len(job.Nodes) == 0 {
		reason = fmt.Sprintf("node %s is a worker, and the job has no nodes that name it: start it on a voter, for example with -node owner", node)
	}
	return &NotStartedError{Reason: reason, Code: election.CodeExcluded}
}
