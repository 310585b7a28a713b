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
func falseMiss(e *Evidence) []Finding {
	var fs findings
	for _, j := range e.Jobs {
		for _, m := range e.Shown[j.Name].Missed {
			ran := filter(e.runsOf(j.Name), func(r Run) bool {
				inReach := func(node string) bool { return !e.unsettled(node, r.Firing, m.At.Add(slack), outages...) }
				return r.Attempt == 1 && covers(m, j, r.Firing, r.Node) && (j.Policy != EveryNode || !e.unstored(r.Node, r.Start, r.Start)) &&
					(!uncertain(m) || strings.Contains(m.Reason, "out of reach") && inReach(r.Node) && inReach(m.Node))
			})
			// A record can stand for fewer firings than its range has.
			if j.Period > 0 && m.Count > 0 && int(m.Firing.Sub(m.First.Time)/j.Period)+1-len(ran) >= int(m.Count) {
				continue
			}
			if len(ran) > 0 {
				fs.add(j.Name, ran[0].Firing, m.Node, m.At.Time, "is recorded at %s as missed (%s: %s), but ran on %s",
					m.At.Time, m.Code, m.Reason, ran[0].Node)
			}
		}
	}
	return fs
}

// falseRecord checks each record of a run against what the process wrote.
func falseRecord(e *Evidence) []Finding {
	var fs findings
	for _, j := range filter(e.Jobs, func(j Job) bool { return !j.Approval }) {
		runs := e.runsOf(j.Name)
		for _, s := range filter(e.Shown[j.Name].Runs, func(s api.Run) bool { return s.Outcome != api.OutcomeCancelled }) {
			wrong := func(format string, args ...any) {
				fs.add(j.Name, s.Firing.Time, s.Node, s.StartedAt.Time, "(run %s) is recorded as %s, "+format, append([]any{s.ID, s.Outcome}, args...)...)
			}
			i := slices.IndexFunc(runs, func(r Run) bool { return r.ID == s.ID })
			switch {
			case s.Outcome == api.OutcomeLost && s.StartedAt.IsZero(): // a step was claimed by a node that then failed
				if !e.hit(anyNode, s.Firing.Time, written(s), outages...) {
					wrong("but there was no fault")
				}
			case s.Outcome == api.OutcomeLost:
				end := s.FinishedAt.Time // that of a lost run may be its start
				if i >= 0 && e.mayLiveUntil(runs[i]).After(end) {
					end = e.mayLiveUntil(runs[i])
				}
				unshared := e.hit(s.Node, end, e.noticed(s.Node, e.sharedBy(end), Cut, StoreDown, Freeze, Stall), Wipe) // only that disk had the end
				if !unshared && !e.unstored(s.Node, end, end) && !e.hit(s.Node, s.StartedAt.Add(-slack), e.noticed(s.Node, end, Freeze, Stall), crashes...) {
					wrong("but its agent did not crash")
				}
			case s.Outcome == api.OutcomeFailure && e.hit(s.Node, s.StartedAt.Time, s.FinishedAt.Time, PowerOff, Wipe):
			case i < 0 && s.StartedAt.IsZero() && e.hit(s.Node, s.Firing.Time, written(s), outages...) && slices.ContainsFunc(runs, func(r Run) bool {
				// Another node has written the record from the agreed state, which has no run IDs.
				return r.Firing.Equal(s.Firing.Time) && r.Attempt == s.Attempt && r.succeeded() == (s.Outcome == api.OutcomeSuccess)
			}):
			case i < 0:
				wrong("but there was no such process")
			// The record of a manual start names the firing whose retries it has ended.
			case !runs[i].Firing.Equal(s.Firing.Time) && !e.manual(runs[i]) || runs[i].Attempt != s.Attempt || runs[i].Node != s.Node:
				wrong("but the process was attempt %d of %s on %s", runs[i].Attempt, runs[i].Firing, runs[i].Node)
			case runs[i].End.IsZero():
				wrong("but the process did not reach its end")
			case runs[i].succeeded() != (s.Outcome == api.OutcomeSuccess):
				wrong("but the process exited with %d", runs[i].Exit)
			}
		}
	}
	for _, q := range e.Requests {
		// Replace can end a process before it has described itself.
		if q.RunID != "" && !e.job(q.Job).Replace && !e.hit(anyNode, q.Sent, q.Done.Add(slack), PowerOff, Wipe) &&
			!slices.ContainsFunc(e.Runs, func(r Run) bool { return r.ID == q.RunID }) {
			fs.add(q.Job, time.Time{}, q.Node, q.Sent, "(run %s) was answered with \"started\" at %s, but there was no such process", q.RunID, q.Done)
		}
	}
	return fs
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
func unrecordedRun(e *Evidence) []Finding {
	var fs findings
	for _, r := range e.Runs {
		j := e.job(r.Job)
		if j.Name != "" && within(r.Start, e.From, e.To) && !e.wipedAfter(r.Node, r.Start) && !e.unstored(r.Node, r.Start, r.Start) &&
			!e.replaceable(r, e.noticed(r.Node, e.mayLiveUntil(r), halts...)) &&
			!slices.ContainsFunc(e.Shown[r.Job].Runs, func(s api.Run) bool { return s.ID == r.ID }) {
			fs.run(r, "is in no node's history")
		}
	}
	return fs
}

// nodesDisagree checks that all nodes show the same history after the faults. Through a store, a node gets
// records only from their own node, so it may lack those of a disk that was lost.
func nodesDisagree(e *Evidence) []Finding {
	var fs findings
	for _, j := range e.Jobs {
		since := e.comparableSince(j)
		for _, n := range filter(e.Setup.Nodes, func(n string) bool { return e.Final[n] != nil }) {
			mine := e.Final[n][j.Name]
			told := map[string]bool{}
			for _, other := range e.Setup.Nodes {
				theirs := e.Final[other][j.Name]
				for _, s := range theirs.Runs {
					if !told[s.ID] && within(s.FinishedAt.Time, since, e.To) && s.StartedAt.After(since) && !e.unstored(s.Node, s.StartedAt.Time, s.FinishedAt.Time) &&
						!slices.ContainsFunc(mine.Runs, func(r api.Run) bool { return r.ID == s.ID && r.Outcome == s.Outcome }) {
						told[s.ID] = true
						fs.add(j.Name, s.Firing.Time, n, s.StartedAt.Time, "lacks the %s of run %s on %s, which %s shows", s.Outcome, s.ID, s.Node, other)
					}
				}
				for _, m := range theirs.Missed {
					if key := m.Firing.String(); !told[key] && len(mine.Missed) < Retained && within(m.Firing.Time, since, e.To) && !e.unstored(m.Node, m.At.Time, m.At.Time) &&
						!slices.ContainsFunc(mine.Missed, func(k api.Missed) bool { return covers(k, j, m.Firing.Time, m.Node) }) {
						told[key] = true
						fs.add(j.Name, m.Firing.Time, n, m.At.Time, "lacks the miss (%s) that %s recorded and %s shows", m.Code, m.Node, other)
					}
				}
			}
		}
	}
	return fs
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
