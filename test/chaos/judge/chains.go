package judge

import (
	"slices"
	"strings"
	"time"

	"github.com/yacron2/yacron2/api"
)

// steps returns the jobs that follow others, each after those that it follows.
func (e *Evidence) steps() []Job {
	return filter(e.Jobs, func(j Job) bool { return j.After != nil })
}

// chainOrder checks that a step starts only when its triggerRule allows it, and runs its rounds one at a time.
func chainOrder(e *Evidence) Verdict {
	var v Verdict
	for _, j := range e.steps() {
		runs := e.runsOf(j.Name)
		v.Cases += len(runs)
		for i, r := range runs {
			for _, name := range j.After {
				if why := e.obstacle(j, r, e.job(name)); why != "" {
					v.run(r, "started although %s %s", name, why)
				}
			}
			for _, old := range filter(runs[:i], func(old Run) bool { return !e.lost(old) }) {
				if e.aliveUntil(old).After(r.Start) {
					v.run(r, "overlaps its round %s on %s", old.Firing, old.Node)
				} else if old.Firing.After(r.Firing) && !e.mayOvertake(j, old, r) {
					v.run(r, "follows its later round %s", old.Firing)
				}
			}
		}
	}
	return v
}

// mayOvertake reports whether a job before it, an approval or a fault has delayed a run of a step. The step then takes a
// later round first, because it runs "the oldest that is ready".
func (e *Evidence) mayOvertake(step Job, later, delayed Run) bool {
	chosen := e.earliestGrant(step, later)
	notReady := e.precededAfter(step, delayed.Firing, chosen) || e.approvedAfter(step, delayed.Firing, chosen)
	return notReady || e.hit(anyNode, delayed.Firing, delayed.Start, outages...)
}

// earliestGrant returns the earliest time at which a run of a step can have been chosen. The jobs before it have ended
// by then, and so has the step's previous run.
func (e *Evidence) earliestGrant(step Job, run Run) time.Time {
	earliest := run.Start.Add(-slack)
	for _, r := range e.Runs {
		isBefore := slices.Contains(step.After, r.Job) && r.Firing.Equal(run.Firing)
		isOtherRound := r.Job == step.Name && !r.Firing.Equal(run.Firing)
		if (isBefore || isOtherRound) && within(r.End, earliest, run.Start) {
			earliest = r.End
		}
	}
	return earliest
}

// precededAfter reports whether a job before a step had yet to end in a round at an instant.
func (e *Evidence) precededAfter(step Job, round, at time.Time) bool {
	return slices.ContainsFunc(e.Runs, func(r Run) bool {
		return slices.Contains(step.After, r.Job) && r.Firing.Equal(round) && r.End.After(at)
	})
}

// approvedAfter reports whether a round of a step may still have waited for an approval at an instant.
func (e *Evidence) approvedAfter(step Job, round, at time.Time) bool {
	return slices.ContainsFunc(e.Requests, func(q Request) bool {
		return q.Action == api.Approve && slices.Contains(step.After, q.Job) && q.Firing.Equal(round) && q.Done.After(at)
	})
}

// obstacle returns why a job before a step did not allow the step's run to start, or "".
func (e *Evidence) obstacle(step Job, r Run, before Job) string {
	attempts := e.attempts(before, r.Firing, r.Node)
	switch {
	case before.Approval:
		return e.approvalObstacle(r, before)
	case step.AllDone:
		if slices.ContainsFunc(attempts, func(a Run) bool { return e.aliveUntil(a).After(r.Start) && !e.lost(a) }) {
			return "had not ended"
		}
	case !slices.ContainsFunc(attempts, func(a Run) bool { return a.succeeded() && a.End.Before(r.Start) }):
		return "had not succeeded"
	}
	return ""
}

// approvalObstacle is obstacle for a job that is an approval.
func (e *Evidence) approvalObstacle(r Run, approval Job) string {
	precedesRun := func(q Request) bool { return q.Firing.Equal(r.Firing) && q.Sent.Before(r.Start) }
	approvals := filter(e.requests(api.Approve, approval.Name), precedesRun)
	if len(approvals) == 0 {
		return "was not approved"
	}

	rejections := filter(e.requests(api.Reject, approval.Name), precedesRun)
	rejected := slices.ContainsFunc(rejections, func(q Request) bool { return q.Error == "" })
	overruled := slices.ContainsFunc(approvals, func(q Request) bool { return q.Again })
	if rejected && !overruled {
		return "was rejected"
	}
	return ""
}

// chainStalled checks that each round goes on until its steps have ended. Later rounds of a stalled step,
// and of the steps after it, only wait for it and are left out.
func chainStalled(e *Evidence) Verdict {
	var v Verdict
	firstJobs := filter(e.Jobs, func(j Job) bool { return j.After == nil && e.inChain(j) })
	stalled := map[string]bool{}
	isStalled := func(name string) bool { return stalled[name] }
	for _, round := range e.firings(Job{Period: time.Second}) {
		due, open := e.dueSteps(firstJobs, round)
		v.Cases += due
		for _, j := range open {
			onlyWaits := isStalled(j.Name) || slices.ContainsFunc(j.After, isStalled)
			if !onlyWaits {
				v.add(j.Name, round, "", e.lastProgress(j, round), "has no result after %d attempts, although %v have ended",
					len(e.attempts(j, round, anyNode)), j.After)
			}
			stalled[j.Name] = true
		}
	}
	return v
}

// dueSteps counts the steps of a round before which all jobs have ended, and returns those that have not ended themselves.
func (e *Evidence) dueSteps(firstJobs []Job, round time.Time) (due int, open []Job) {
	ended := map[string]bool{}
	succeeded := map[string]bool{}
	for _, j := range firstJobs {
		succeeded[j.Name] = e.recorded(j, round, anyNode, api.OutcomeSuccess) && !e.mayBeForgotten(j, round)
		ended[j.Name] = succeeded[j.Name]
	}

	pending := func(name string) bool { return !ended[name] }
	failed := func(name string) bool {
		return !succeeded[name] || e.lostByRemoval(name, round) || e.mayBeForgotten(e.job(name), round)
	}
	for _, j := range e.steps() {
		if slices.ContainsFunc(j.After, pending) {
			continue
		}
		due++
		blocked := !j.AllDone && slices.ContainsFunc(j.After, failed)
		succeeded[j.Name] = e.recorded(j, round, anyNode, api.OutcomeSuccess)
		ended[j.Name] = blocked || succeeded[j.Name] || e.givenUp(j, round) || e.endedWithoutRecord(j, round)
		if !ended[j.Name] {
			open = append(open, j)
		}
	}
	return due, open
}

// lostByRemoval reports whether the success of a job was reported as a lost run, because its node was removed before it
// could share that end. The round stays stopped when the record arrives. The job's owner sends the report, and that may be
// the same node after its return.
func (e *Evidence) lostByRemoval(job string, round time.Time) bool {
	attempts := e.attempts(e.job(job), round, anyNode)
	if len(attempts) <= e.job(job).Retries || e.Setup.Store == "" {
		return false
	}
	last := attempts[len(attempts)-1]
	shared := e.noticed(last.Node, last.End, silences...)
	endUnshared := e.hit(last.Node, last.Start, shared, PowerOff) || e.killedByDeployment(last.Node, last.Start, shared)
	return endUnshared && slices.ContainsFunc(e.Reports, func(r Report) bool {
		reportsLoss := r.Hook == onFailure && r.Lost && r.Job == job && r.Firing.Equal(round)
		return reportsLoss && (e.Setup.Deploys || e.removedBetween(last.Node, last.End, r.At))
	})
}

// lastProgress returns the end of the last run that a step had to wait for in a round, or of its own.
func (e *Evidence) lastProgress(j Job, round time.Time) time.Time {
	last := round
	for _, name := range append([]string{j.Name}, j.After...) {
		for _, s := range e.Shown[name].Runs {
			if !s.Firing.After(round) && !s.StartedAt.IsZero() && s.FinishedAt.After(last) {
				last = s.FinishedAt.Time
			}
		}
	}
	return last
}

// skippedByMove reports whether a job has a record that it was skipped in a round from before it joined the chain. A
// reload must have moved that job after the round was due, and before the record was written.
func (e *Evidence) skippedByMove(j Job, round time.Time) bool {
	return slices.ContainsFunc(e.Skips[j.Name], func(skip Skip) bool {
		explains := func(reload Fault) bool {
			stored := e.undisturbedFor(e.Setup.Failover, anyNode, reload.To, outages...)
			return slices.Contains(reload.Moves, j.Name) && stored.After(round)
		}
		isMove := skip.Code == skipMoved && skip.Firing.Equal(round)
		return isMove && slices.ContainsFunc(e.faults(anyNode, e.From, skip.At, Reload), explains)
	})
}

// givenUp reports whether a step was missed in a round, was blocked or skipped by an edit, has used its last attempt without
// success, has a retry that was fenced or whose grant was given up, or is not retried because it has moved to another chain.
func (e *Evidence) givenUp(j Job, round time.Time) bool {
	blocked := slices.ContainsFunc(e.Blocked[j.Name], round.Equal) && e.hit(anyNode, round.Add(-catchUpTime), e.To, Reload)
	if blocked || e.skippedByMove(j, round) || len(e.missed(j, round, anyNode)) > 0 {
		return true
	}
	return slices.ContainsFunc(e.Shown[j.Name].Runs, func(s api.Run) bool {
		if !s.Firing.Equal(round) {
			return false
		}
		lastAttempt := s.Attempt > j.Retries
		endedAndMoved := s.Outcome != "" && e.closedByMove(j, round)
		retryIsDropped := e.isFencedRetry(s) || e.isReleasedRetry(s)
		return lastAttempt || endedAndMoved || retryIsDropped
	})
}

// isFencedRetry reports whether a retry is recorded as lost, because a state that was wiped or never stored may have started it.
func (e *Evidence) isFencedRetry(s api.Run) bool {
	if s.Outcome != api.OutcomeLost {
		return false
	}
	round, recorded := s.Firing.Time, s.FinishedAt.Time
	wiped := s.Node == "" && e.hit(anyNode, round.Add(-slack), recorded, Wipe)
	unstored := s.StartedAt.IsZero() && e.endedWithoutReserve(anyNode, round, recorded)
	return wiped || unstored
}

// closedByMove reports whether a reload has moved a step to another chain during a round. The record of its dropped retry
// shows that, or that of a step that waited for it.
func (e *Evidence) closedByMove(step Job, round time.Time) bool {
	showsMove := func(firing, written time.Time, reason string) bool {
		return firing.Equal(round) && strings.Contains(reason, "moved to another chain") && e.hit(anyNode, round.Add(-slack), written, Reload)
	}
	for _, s := range e.Shown[step.Name].Runs {
		if showsMove(s.Firing.Time, s.FinishedAt.Time, string(s.FailReason)) {
			return true
		}
	}
	for _, next := range filter(e.Jobs, func(j Job) bool { return slices.Contains(j.After, step.Name) }) {
		for _, m := range e.Shown[next.Name].Missed {
			if showsMove(m.Firing.Time, m.At.Time, m.Reason) {
				return true
			}
		}
	}
	return false
}

// twoDecisions checks that a round accepts only the first decision.
func twoDecisions(e *Evidence) Verdict {
	var v Verdict
	accepted := filter(e.Requests, func(q Request) bool { return !q.Firing.IsZero() && q.Error == "" && !q.Again })
	for i, q := range accepted {
		v.Cases++
		for _, first := range filter(accepted[:i], func(p Request) bool { return p.Job == q.Job && p.Firing.Equal(q.Firing) }) {
			v.add(q.Job, q.Firing, q.Node, q.Sent, "accepted %q, and %s accepted %q", q.Action, first.Node, first.Action)
		}
	}
	return v
}
