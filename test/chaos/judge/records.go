package judge

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/yacron2/yacron2/api"
)

// uncertain reports whether a record of a miss says that the firing may have run.
func uncertain(m api.Missed) bool { return admitsRun(m.Reason) }

func admitsRun(reason string) bool {
	return strings.Contains(reason, "may have") || strings.Contains(reason, "whether")
}

// falseMiss checks that no node ever shows a firing that ran as certainly missed, or blames a node for being out
// of reach that was not.
func falseMiss(e *Evidence) Verdict {
	var v Verdict
	for _, j := range e.Jobs {
		for _, m := range e.Shown[j.Name].Missed {
			v.Cases++
			ran := filter(e.runsOf(j.Name), func(r Run) bool { return e.contradictsMiss(j, r, m) })
			if len(ran) > uncounted(j, m) {
				v.add(j.Name, ran[0].Firing, m.Node, m.At.Time, "is recorded at %s as missed (%s: %s), but ran on %s",
					m.At.Time, m.Code, m.Reason, ran[0].Node)
			}
		}
	}
	return v
}

// uncounted returns how many firings in the range of a record may have run, because the record stands for fewer.
func uncounted(j Job, m api.Missed) int {
	if j.Period == 0 || m.Count == 0 {
		return 0
	}
	inRange := int(m.Firing.Sub(m.First.Time)/j.Period) + 1
	return max(inRange-int(m.Count), 0)
}

// contradictsMiss reports whether a run is in the range of a record of misses, whose node could have known of the run.
func (e *Evidence) contradictsMiss(j Job, r Run, m api.Missed) bool {
	if r.Attempt != 1 || !covers(m, j, r.Firing, r.Node) {
		return false
	}
	if j.Policy == EveryNode && e.endedOnHungDisk(r.Node, r.Start, r.Start) {
		return false
	}
	if !uncertain(m) {
		return true
	}
	inReach := func(node string) bool { return !e.unsettled(node, r.Firing, m.At.Add(slack), outages...) }
	return strings.Contains(m.Reason, "out of reach") && inReach(r.Node) && inReach(m.Node)
}

// falseRecord checks each record of a run against what the process wrote.
func falseRecord(e *Evidence) Verdict {
	var v Verdict
	for _, j := range filter(e.Jobs, func(j Job) bool { return !j.Approval }) {
		runs := e.runsOf(j.Name)
		for _, s := range e.Shown[j.Name].Runs {
			v.Cases++
			if why := e.refuteRecord(j, s, runs); why != "" {
				v.add(j.Name, s.Firing.Time, s.Node, s.StartedAt.Time, "(run %s) is recorded as %s, but %s", s.ID, s.Outcome, why)
			}
		}
	}
	for _, q := range filter(e.Requests, e.lacksProcess) {
		v.add(q.Job, time.Time{}, q.Node, q.Sent,
			`(run %s) was answered with "started" at %s, but there was no such process`, q.RunID, q.Done)
	}
	return v
}

// lacksProcess reports whether the answer to a manual start names a run that did not exist.
func (e *Evidence) lacksProcess(q Request) bool {
	if q.RunID == "" {
		return false
	}
	// A process can be ended before it has described itself.
	mayBeKilled := e.job(q.Job).Replace || e.hit(anyNode, q.Sent, q.Done.Add(slack), PowerOff, Wipe)
	return !mayBeKilled && findRun(e.Runs, q.RunID) == nil
}

// refuteRecord returns why a record does not fit the runs of its job, or "".
func (e *Evidence) refuteRecord(j Job, s api.Run, runs []Run) string {
	process := findRun(runs, s.ID)
	switch {
	case s.Outcome == api.OutcomeCancelled:
		return ""
	case s.Outcome == api.OutcomeLost:
		return e.refuteLoss(j, s, process)
	case s.Outcome == api.OutcomeFailure && e.hit(s.Node, s.StartedAt.Time, s.FinishedAt.Time, PowerOff, Wipe):
		return "" // The checker has killed the process.
	case process != nil:
		return e.refuteResult(s, *process)
	case e.writtenFromState(j, s, runs):
		return ""
	}
	return "there was no such process"
}

// refuteLoss returns why a run cannot have been lost, or "". The process may be nil.
func (e *Evidence) refuteLoss(j Job, s api.Run, process *Run) string {
	if s.StartedAt.IsZero() { // A step was claimed by a node that then failed.
		if e.hit(anyNode, s.Firing.Time, written(s), outages...) {
			return ""
		}
		return "there was no fault"
	}

	end := s.FinishedAt.Time // The record of a lost run may give the start as the end.
	if process != nil && e.mayLiveUntil(*process).After(end) {
		end = e.mayLiveUntil(*process)
	}
	// If a node fails before it has shared the result, the others cannot know it until that node returns with its disk.
	shared := e.noticed(s.Node, e.sharedBy(end), partitions...)
	failedBeforeSharing := e.hit(s.Node, end, shared, Wipe) || e.hit(s.Node, end, shared, crashes...) && e.isCorrected(j, s)
	crashed := e.hit(s.Node, s.StartedAt.Add(-slack), e.noticed(s.Node, end, Freeze, Stall), crashes...)
	if failedBeforeSharing || crashed || e.unstored(s.Node, end, end) {
		return ""
	}
	return "its agent did not crash"
}

// isCorrected reports whether a node has shown the result of a lost run, and no node shows the run as lost in the end.
func (e *Evidence) isCorrected(j Job, lost api.Run) bool {
	showsLoss := func(node string) bool {
		return slices.Contains(e.Final[node][j.Name].Outcomes(lost.ID), api.OutcomeLost)
	}
	return e.Shown[j.Name].HasResult(lost.ID) && !slices.ContainsFunc(e.Setup.Nodes, showsLoss)
}

// refuteResult returns how the record of a success or failure differs from its process, or "".
func (e *Evidence) refuteResult(s api.Run, process Run) string {
	// The record of a manual start names the firing whose retries it has ended.
	firingFits := process.Firing.Equal(s.Firing.Time) || e.manual(process)
	switch {
	case !firingFits || process.Attempt != s.Attempt || process.Node != s.Node:
		return fmt.Sprintf("the process was attempt %d of %s on %s", process.Attempt, timeText(process.Firing), process.Node)
	case process.End.IsZero():
		return "the process did not reach its end"
	case !sameOutcome(process, s):
		return fmt.Sprintf("the process exited with %d", process.Exit)
	}
	return ""
}

func sameOutcome(r Run, s api.Run) bool { return r.succeeded() == (s.Outcome == api.OutcomeSuccess) }

// isFromState reports whether a record gives the result of a run as the agreed state has it, without a start time or run ID.
func isFromState(s api.Run, r Run) bool {
	return s.StartedAt.IsZero() && r.Firing.Equal(s.Firing.Time) && r.Attempt == s.Attempt && sameOutcome(r, s)
}

// writtenFromState reports whether a fault has made another node record one of the runs from the agreed state.
func (e *Evidence) writtenFromState(j Job, s api.Run, runs []Run) bool {
	nodeHadFault := e.hit(s.Node, s.Firing.Time, written(s), outages...)
	return slices.ContainsFunc(runs, func(r Run) bool { return isFromState(s, r) }) && (nodeHadFault || e.ownerWasAway(j, s))
}

// ownerWasAway reports whether the owner of a job may have lacked the original of a record that it wrote. Through a store,
// a node that was away receives older records slowly. The owner is the node that starts the firings at about that time.
func (e *Evidence) ownerWasAway(j Job, s api.Run) bool {
	if e.Setup.Store == "" {
		return false
	}
	first, at := e.firstJobOf(j), written(s)
	margin := first.Period + e.Setup.Failover
	return slices.ContainsFunc(e.runsOf(first.Name), func(r Run) bool {
		isOwner := r.Attempt == 1 && within(r.Start, at.Add(-margin), at.Add(margin)) && !e.manual(r)
		hasReturned := func(f Fault) bool { return !f.Undoing.After(at) }
		return isOwner && slices.ContainsFunc(e.faults(r.Node, s.Firing.Time, at, outages...), hasReturned)
	})
}

// sharedBy returns when a record leaves its node at the latest. On a store, a busy node writes its page every four seconds.
func (e *Evidence) sharedBy(made time.Time) time.Time {
	if e.Setup.Store != "" {
		return made.Add(4 * time.Second)
	}
	return made
}

// written returns when a record was written in place of its node. Its ID begins with that time.
func written(r api.Run) time.Time {
	var ms int64
	if _, err := fmt.Sscanf(r.ID, "%12x", &ms); err != nil || ms < r.FinishedAt.UnixMilli() {
		return r.FinishedAt.Time
	}
	return time.UnixMilli(ms)
}

// unrecordedRun checks that each run appears in the history, unless its node lost its records or it was replaced.
// That can happen until the agent has seen its end.
func unrecordedRun(e *Evidence) Verdict {
	var v Verdict
	for _, r := range e.Runs {
		judged := e.job(r.Job).Name != "" && within(r.Start, e.From, e.To)
		if !judged {
			continue
		}
		v.Cases++
		if e.hasRecord(r) || e.hasRecordFromState(r) {
			continue
		}
		recordLost := e.hit(r.Node, r.Start, e.To, Wipe) || e.recordMayBeDeleted(r.Node, e.aliveUntil(r)) || e.unstored(r.Node, r.Start, r.Start)
		endSeen := e.noticed(r.Node, e.mayLiveUntil(r), halts...)
		if !recordLost && !e.replaceable(r, endSeen) {
			v.run(r, "is in no node's history")
		}
	}
	return v
}

// hasRecordFromState reports whether a run's node crashed just after the run had ended, and another node has recorded the
// result from the agreed state. The history then shows only that record, which has a different ID.
func (e *Evidence) hasRecordFromState(r Run) bool {
	isOfRun := func(s api.Run) bool { return s.Node == r.Node && e.writtenFromState(e.job(r.Job), s, []Run{r}) }
	return !r.End.IsZero() && e.hit(r.Node, r.End, r.End.Add(slack), crashes...) && slices.ContainsFunc(e.Shown[r.Job].Runs, isOfRun)
}

// nodesDisagree checks that all nodes show the same history after the faults. Through a store, a node gets
// records only from their own node, so it may lack those of a disk that was lost. A confined worker gets only
// an excerpt, but the others must have all that it shows.
func nodesDisagree(e *Evidence) Verdict {
	var v Verdict
	answered := filter(e.Setup.Trusted(e.Setup.Nodes), func(n string) bool { return e.Final[n] != nil })
	for _, j := range e.Jobs {
		for _, node := range answered {
			v.Cases++
			e.compareRecords(&v, j, node)
		}
	}
	return v
}

// compareRecords adds one finding for each record of a job that a node lacks, however many other nodes show it.
func (e *Evidence) compareRecords(v *Verdict, j Job, node string) {
	since := e.comparableSince(j)
	own := e.Final[node][j.Name]
	found := map[string]bool{}
	for _, other := range e.Setup.Nodes {
		theirs := e.Final[other][j.Name]
		for _, s := range theirs.Runs {
			if !found[s.ID] && e.lacksRun(own, s, since) {
				found[s.ID] = true
				v.add(j.Name, s.Firing.Time, node, s.StartedAt.Time,
					"lacks the %s of run %s on %s, which %s shows", s.Outcome, s.ID, s.Node, other)
			}
		}
		for _, m := range theirs.Missed {
			key := m.Firing.String()
			if !found[key] && e.lacksMiss(j, own, m, since) {
				found[key] = true
				v.add(j.Name, m.Firing.Time, node, m.At.Time,
					"lacks the miss (%s) that %s recorded and %s shows", m.Code, m.Node, other)
			}
		}
	}
}

// lacksRun reports whether a history must have the record of a run, and does not.
func (e *Evidence) lacksRun(history Records, s api.Run, since time.Time) bool {
	inPeriod := s.StartedAt.After(since) && within(s.FinishedAt.Time, since, e.To)
	if !inPeriod || e.unstored(s.Node, s.StartedAt.Time, s.FinishedAt.Time) {
		return false
	}
	return !slices.ContainsFunc(history.Runs, func(r api.Run) bool { return r.ID == s.ID && r.Outcome == s.Outcome })
}

// lacksMiss reports whether a history must have the record of a miss, and does not.
func (e *Evidence) lacksMiss(j Job, history Records, m api.Missed, since time.Time) bool {
	mayBeDropped := len(history.Missed) >= Retained
	if mayBeDropped || !within(m.Firing.Time, since, e.To) || e.unstored(m.Node, m.At.Time, m.At.Time) {
		return false
	}
	// A node that has lost the record of its run says "may have run", which the others know better.
	isLostRun := func(r api.Run) bool {
		return covers(m, j, r.Firing.Time, r.Node) && e.unstored(m.Node, r.StartedAt.Time, r.StartedAt.Time)
	}
	if uncertain(m) && slices.ContainsFunc(history.Runs, isLostRun) {
		return false
	}
	return !slices.ContainsFunc(history.Missed, func(own api.Missed) bool { return covers(own, j, m.Firing.Time, m.Node) })
}

// comparableSince returns the time from which all nodes must have the records of a job.
func (e *Evidence) comparableSince(j Job) time.Time {
	since := e.From
	if e.Setup.Store != "" && slices.ContainsFunc(e.Setup.Nodes, func(n string) bool { return e.wipedAfter(n, e.From) }) {
		since = e.Healed.Add(e.Setup.Failover)
	}
	for _, final := range e.Final {
		// The nodes are asked one after the other, while new runs displace old ones.
		if runs := final[j.Name].Runs; len(runs) >= Retained && runs[Retained/5].FinishedAt.After(since) {
			since = runs[Retained/5].FinishedAt.Time
		}
	}
	return since
}
