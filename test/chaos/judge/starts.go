package judge

import (
	"context"
	"iter"
	"slices"
	"strings"
	"time"

	"github.com/yacron2/yacron2/api"
)

// repeats yields the pairs of runs of a job that started the same attempt.
func (e *Evidence) repeats(j Job) iter.Seq2[Run, Run] {
	scheduled := filter(e.runsOf(j.Name), func(r Run) bool { return !e.manual(r) })
	return Repeats(scheduled, func(r Run) Attempt {
		attempt := Attempt{Job: r.Job, Firing: r.Firing, Number: r.Attempt}
		if j.Policy == EveryNode {
			attempt.Node = r.Node
		}
		return attempt
	})
}

// ranTwice checks that no attempt of a Leader job runs twice, and none of an EveryNode job twice on a node.
func ranTwice(e *Evidence) Verdict {
	var v Verdict
	dataLosses := wipes
	if e.Setup.Volatile {
		dataLosses = downs
	}
	for _, j := range e.Jobs {
		if e.mayRunOnBothSides(j) {
			continue
		}
		v.Cases += len(e.runsOf(j.Name))
		for first, second := range e.repeats(j) {
			wiped := e.hit(first.Node, first.Start, second.Start, dataLosses...)
			forgotten := j.Policy == EveryNode && (wiped || e.endedOnHungDisk(first.Node, first.Start, first.Start))
			if !forgotten {
				v.run(second, "had already started on %s at %s", first.Node, first.Start)
			}
		}
	}
	return v
}

// mayRunOnBothSides reports whether both sides of a partition may run a job.
func (e *Evidence) mayRunOnBothSides(j Job) bool {
	return j.Policy == PreferLeader && len(e.Setup.Nodes) > 1
}

// preferLeaderTwice checks that a PreferLeader firing runs twice only while nodes are not connected or no majority
// has its data and free space, or if its node crashed before it could announce the start.
func preferLeaderTwice(e *Evidence) Verdict {
	var v Verdict
	for _, j := range filter(e.Jobs, e.mayRunOnBothSides) {
		v.Cases += len(filter(e.runsOf(j.Name), func(r Run) bool { return !e.mayRepeat(r, r) }))
		for first, second := range e.repeats(j) {
			if !e.mayRepeat(first, second) {
				v.run(second, "had already started on %s at %s, without a partition or a crash", first.Node, first.Start)
			}
		}
	}
	return v
}

// mayRepeat reports whether a fault explains the second run of a PreferLeader firing.
func (e *Evidence) mayRepeat(first, second Run) bool {
	from, to := first.Firing, second.Start
	connecting := from.Before(e.From)
	hasConfinedNode := e.Setup.IsConfined(first.Node) || e.Setup.IsConfined(second.Node)
	withoutVoters := len(e.healthy(e.voters(from, to), from, to)) == 0 // A confined worker connects only to the voters.
	partitioned := e.unsettled(anyNode, from, to, partitions...) || hasConfinedNode && withoutVoters
	withoutData := e.unsettled(anyNode, from, to, Wipe) && (e.Setup.Joins || !e.quorate(from, to))
	withoutSpace := e.unsettled(anyNode, from, to, DiskFull) && !e.quorate(from, to)
	unannounced := e.hit(first.Node, from, first.Start.Add(slack), crashes...)
	return connecting || partitioned || withoutData || withoutSpace || unannounced || e.ranInTurns(first, second)
}

// ranInTurns reports whether the node of the first run had no majority, and went down before the node of the second
// run returned. The two nodes could not reach each other between the runs.
func (e *Evidence) ranInTurns(first, second Run) bool {
	beforeReturn := func(down Fault) bool { return e.hit(second.Node, down.From.Add(-slack), down.From, downs...) }
	return !e.quorate(first.Start, first.Start) &&
		slices.ContainsFunc(e.faults(first.Node, second.Start, second.Start, downs...), beforeReturn)
}

// wrongStart checks that each run was due or asked for, is on a matching node, and keeps its deadline.
func wrongStart(e *Evidence) Verdict {
	var v Verdict
	for _, j := range e.Jobs {
		asked := len(e.requests(Start, j.Name))
		for _, r := range e.runsOf(j.Name) {
			v.Cases++
			switch {
			case !slices.Contains(e.nodesOf(j), r.Node):
				v.run(r, "may run only on %v", j.Nodes)
			case e.strayedToWorker(j, r):
				v.run(r, "ran on a worker that it does not name")
			case r.Firing.IsZero():
				asked--
				if asked < 0 {
					v.run(r, "is one manual start more than were requested")
				}
			case e.manual(r):
				v.run(r, "is a manual start, but has YACRON2_FIRING")
			case r.Start.Before(r.Firing) && !e.hadWrongClock(r) || !r.Firing.Truncate(j.Period).Equal(r.Firing):
				v.run(r, "was not due")
			case j.Splay > 0 && r.Firing.After(e.From) && r.Start.Before(r.Firing.Add(e.Delays[r.Node])):
				v.run(r, "did not wait for its delay of %v", e.Delays[r.Node])
			case e.pastDeadline(j, r):
				v.run(r, "is past its deadline of %v", j.Deadline)
			}
		}
	}
	return v
}

// pastDeadline reports whether a scheduled run has started later than startingDeadline allows.
func (e *Evidence) pastDeadline(j Job, r Run) bool {
	mayWait := j.Period == 0 || j.OnMissed != "" || j.Uses != "" || r.Attempt != 1
	if mayWait || !r.Firing.After(e.From) || e.replacesAfterFault(r) {
		return false
	}
	deadline := r.Firing.Add(j.Deadline)
	return r.Start.After(e.noticed(r.Node, deadline, Freeze, Stall))
}

// overlaps calls found for each run that started during an older one. It counts the runs on a node that cannot be
// reached only if the cluster must wait for them.
func (e *Evidence) overlaps(j Job, found func(old, r Run)) {
	runs := e.runsOf(j.Name)
	for i, r := range runs {
		for _, old := range filter(runs[:i], func(old Run) bool { return e.aliveUntil(old).After(r.Start) }) {
			if e.endedOnHungDisk(old.Node, old.Start, old.Start) { // The next agent knows nothing of the old process.
				continue
			}
			isExcused := e.mayBeUnheard(old, r) && !e.mustWaitFor(j, old, r) || e.startedTogetherWithoutMajority(old, r)
			if old.Node == r.Node || !isExcused {
				found(old, r)
			}
		}
	}
}

// mustWaitFor reports whether r had to wait for an older run even if that run's node was silent. Manual runs may have started
// without a majority, and a lost disk may have lost the grant.
func (e *Evidence) mustWaitFor(j Job, old, r Run) bool {
	areScheduled := !e.manual(old) && !e.manual(r)
	return j.Forbid && j.Policy == Leader && areScheduled && !e.Setup.Volatile && !e.unsettled(anyNode, old.Start, r.Start, Wipe)
}

// startedTogetherWithoutMajority reports whether a manual run and a second run may have started before either node could
// hear of the other's run. Only a majority can order such starts.
func (e *Evidence) startedTogetherWithoutMajority(old, r Run) bool {
	eitherIsManual := e.manual(old) || e.manual(r)
	return eitherIsManual && r.Start.Before(old.Start.Add(slack)) && !e.quorate(old.Start, r.Start)
}

// mayBeUnheard reports whether a fault may have kept the news of an older run from the node that started r.
func (e *Evidence) mayBeUnheard(old, r Run) bool {
	return e.unsettled(old.Node, old.Start, r.Start, silences...) || e.unsettled(r.Node, old.Start, r.Start, outages...)
}

// forbidOverlap checks concurrencyPolicy Forbid.
func forbidOverlap(e *Evidence) Verdict {
	var v Verdict
	for _, j := range filter(e.Jobs, func(j Job) bool { return j.Forbid }) {
		v.Cases += len(e.runsOf(j.Name))
		e.overlaps(j, func(old, r Run) { v.run(r, "overlaps the run that started on %s at %s", old.Node, old.Start) })
	}
	return v
}

// limitExceeded checks that no more runs use a shared limit than it has slots.
func limitExceeded(e *Evidence) Verdict {
	return e.checkLimits(e.Limits, func(_, _ Run) bool { return true })
}

// nodeLimitExceeded is limitExceeded for the runs of each node. No fault excuses an additional run.
func nodeLimitExceeded(e *Evidence) Verdict {
	return e.checkLimits(e.NodeLimits, func(a, b Run) bool { return a.Node == b.Node })
}

// checkLimits counts the runs that are alive at each start, and that compete with the starting run for the same slots.
func (e *Evidence) checkLimits(limits map[string]int, compete func(a, b Run) bool) Verdict {
	var v Verdict
	for limit, slots := range limits {
		runs := filter(e.Runs, func(r Run) bool { return e.job(r.Job).Uses == limit })
		v.Cases += len(runs)
		for i, r := range runs {
			held := filter(runs[:i], func(old Run) bool { return compete(old, r) && e.aliveUntil(old).After(r.Start) })
			if len(held) >= slots {
				v.run(r, "exceeds limit %s of %d, in use by %s on %s since %s", limit, slots, held[0].Job, held[0].Node, held[0].Start)
			}
		}
	}
	return v
}

// lostWithDisk reports whether another node has recorded an attempt as lost, because its own was wiped before it could
// tell of the start. That record has another ID.
func (e *Evidence) lostWithDisk(r Run) bool {
	announced := e.noticed(r.Node, e.sharedBy(r.Start), partitions...)
	wiped := e.hit(r.Node, r.Start, r.Start.Add(slack), Wipe) || e.killedByDeployment(r.Node, r.Start, announced)
	return wiped && slices.ContainsFunc(e.Shown[r.Job].Runs, func(s api.Run) bool {
		return s.Outcome == api.OutcomeLost && s.Node == r.Node && s.Firing.Equal(r.Firing) && s.Attempt == r.Attempt
	})
}

// removedWithResult reports whether the node of an attempt was removed before the retry, and before it could share the
// attempt's result. The attempt then counts as lost. If the node returns at once, no record ever shows that.
func (e *Evidence) removedWithResult(attempt, retry Run) bool {
	unshared := e.hit(attempt.Node, attempt.Start, attempt.End.Add(slack), silences...)
	return unshared && e.removedBetween(attempt.Node, attempt.Start, retry.Start)
}

// removedBetween reports whether a node may have been removed in a period. A request that has timed out may have succeeded.
func (e *Evidence) removedBetween(node string, from, to time.Time) bool {
	return slices.ContainsFunc(e.requests(Remove, ""), func(q Request) bool {
		wasRefused := q.Error != "" && !strings.Contains(q.Error, context.DeadlineExceeded.Error())
		return q.Target == node && !wasRefused && within(q.Sent, from, to)
	})
}

// wrongRetry checks that retries are bounded, follow a failure after the delay, and end with a success.
func wrongRetry(e *Evidence) Verdict {
	var v Verdict
	for _, r := range filter(e.Runs, func(r Run) bool { return r.Attempt > 1 }) {
		v.Cases++
		j := e.job(r.Job)
		before := filter(e.attempts(j, r.Firing, r.Node), func(b Run) bool { return b.Attempt == r.Attempt-1 })
		switch {
		case r.Attempt > j.Retries+1 || r.Firing.IsZero():
			v.run(r, "is more than its retries allow")
		case e.cancelled(r, r.Attempt):
			v.run(r, "was cancelled before it started")
		case len(before) == 0:
			// In a chain, an attempt is also retried if it was lost before its process wrote anything.
			if !e.inChain(j) || !e.hit(anyNode, r.Firing, r.Start, silences...) {
				v.run(r, "has no attempt before it")
			}
		case e.inChain(j) && (e.lost(before[0]) || e.lostWithDisk(before[0]) || e.endedByDeployment(before[0], r)):
		case e.inChain(j) && e.removedWithResult(before[0], r):
		case before[0].End.IsZero() || before[0].succeeded():
			v.run(r, "follows an attempt that did not fail")
		case before[0].Exit == j.FinalCode:
			v.run(r, "follows exit code %d, which is final", j.FinalCode)
		case r.Start.Before(before[0].End.Add(RetryDelay)) && !e.endedWithSlowClock(before[0]):
			v.run(r, "does not wait after the failure at %s", before[0].End)
		case !e.inChain(j) && j.OnMissed == "":
			// A frozen agent sees the failure late.
			if s, ok := e.successBetween(e.noticed(before[0].Node, before[0].End, halts...).Add(-slack), r); ok {
				v.run(r, "follows the success on %s at %s, which ends retries", s.Node, s.End)
			}
		}
	}
	return v
}

// successBetween returns a run that succeeded after a failure, and of which the retry's node must have heard.
func (e *Evidence) successBetween(failure time.Time, retry Run) (Run, bool) {
	for _, s := range e.runsOf(retry.Job) {
		between := s.Start.After(failure) && s.End.Add(slack).Before(retry.Start)
		isOfOlderFiring := !e.manual(s) && s.Firing.Before(retry.Firing) // A slow store can delay such a run until now.
		if s.succeeded() && between && !isOfOlderFiring && !e.mayBeUnheard(s, retry) {
			return s, true
		}
	}
	return Run{}, false
}
