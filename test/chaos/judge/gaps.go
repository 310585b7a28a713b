package judge

import (
	"slices"
	"time"
)

// The rules in this file work like an external monitor. They compare what the jobs wrote with what the receiver of
// onProblem accepted, and use nothing that the agents show.

const (
	// ReportLimit is the time after the grace period within which a message must arrive.
	ReportLimit = 2 * time.Minute
	// firstGrace is the grace period of a job that has never succeeded.
	firstGrace = 24 * time.Hour
)

// Gap is a period in which a job was overdue.
type Gap struct {
	Job  string
	Node string    // only for an EveryNode job
	Due  time.Time // when its oldest firing since the last success came due
	// From is the end of the grace period. To is the next success, or else the end of the judged time.
	From, To time.Time
}

// LongGaps returns the gaps that have outlasted their grace period by ReportLimit.
func (e *Evidence) LongGaps() (gaps []Gap) {
	if e.Setup.MinGrace == 0 {
		return nil
	}
	for _, j := range filter(e.Jobs, func(j Job) bool { return !j.Approval && j.MaxSinceSuccess == 0 }) {
		for _, node := range e.placesOf(j) {
			gaps = append(gaps, e.longGapsOf(j, node)...)
		}
	}
	return gaps
}

func (e *Evidence) longGapsOf(j Job, node string) (gaps []Gap) {
	successes := filter(e.runsOf(j.Name), func(r Run) bool { return r.succeeded() && j.countsFor(r.Node, node) })
	slices.SortFunc(successes, func(a, b Run) int { return a.End.Compare(b.End) })
	since := e.From
	for i, next := range append(slices.Clip(successes), Run{End: e.To}) {
		if next.End.Sub(since) > ReportLimit {
			due, found := e.firstDueAfter(j, node, since)
			if from := due.Add(e.grace(j, successes[:i])); found && next.End.Sub(from) > ReportLimit {
				gaps = append(gaps, Gap{Job: j.Name, Node: node, Due: due, From: from, To: next.End})
			}
		}
		since = next.End
	}
	return gaps
}

// firstDueAfter returns when a job first came due after an instant, or when a step first became ready. Firings in a
// pause and on a drained host do not count.
func (e *Evidence) firstDueAfter(j Job, node string, since time.Time) (due time.Time, found bool) {
	for _, firing := range e.firings(e.firstJobOf(j)) {
		at, ready := e.readyAt(j, firing)
		drained := node != anyNode && len(e.inService([]string{node}, firing, firing)) == 0
		if ready && at.After(since) && !drained && !e.mayBePaused(j, firing) {
			return at, true
		}
	}
	return due, false
}

// firstJobOf returns a job that has the schedule of a job's chain.
func (e *Evidence) firstJobOf(j Job) Job {
	for j.After != nil {
		j = e.job(j.After[0])
	}
	return j
}

// readyAt returns when all jobs before a job had succeeded in a round.
func (e *Evidence) readyAt(j Job, round time.Time) (at time.Time, ready bool) {
	ends := []time.Time{round}
	for _, name := range j.After {
		successes := filter(e.attempts(e.job(name), round, anyNode), Run.succeeded)
		if len(successes) == 0 {
			return at, false
		}
		ends = append(ends, successes[0].End)
	}
	return slices.MaxFunc(ends, time.Time.Compare), true
}

// grace returns the grace period of a job after some successes.
func (e *Evidence) grace(j Job, successes []Run) time.Duration {
	if len(successes) == 0 {
		return firstGrace
	}
	grace := max(e.Setup.MinGrace, e.firstJobOf(j).Period)
	if j.Retries != Forever {
		grace = max(grace, time.Duration(j.Retries)*RetryDelay)
	}
	for _, r := range successes {
		end := e.noticed(r.Node, r.End, Freeze, Stall).Add(-slack) // A frozen agent measures a longer run.
		grace = max(grace, 3*end.Sub(r.Start))
	}
	return grace + j.Splay
}

// unreportedGap checks that the receiver hears of each job that stays overdue, whatever the cause is.
func unreportedGap(e *Evidence) Verdict {
	var v Verdict
	for _, g := range e.LongGaps() {
		v.Cases++
		deadline := e.reportDeadline(g)
		if _, reported := e.ReportOf(g); !reported && deadline.Before(g.To) {
			v.add(g.Job, g.Due, g.Node, g.From, "was overdue from %s to %s, but no message had named it by %s", g.From, g.To, deadline)
		}
	}
	return v
}

// reportDeadline returns when ReportLimit has passed in a gap. It counts only the time in which the job was not
// silenced, and some node could deliver a message.
func (e *Evidence) reportDeadline(g Gap) time.Time {
	at := g.From
	for left := ReportLimit; left > 0; at = at.Add(time.Second) {
		hasSecret := func(node string) bool { return !e.hit(node, at, at, NoSecret) }
		working := filter(e.voters(at, at), func(node string) bool { return !e.hit(node, at, at, outages...) })
		canDeliver := slices.ContainsFunc(working, hasSecret) && e.isQuorum(len(working), at, at) && !e.hit(anyNode, at, at, WebhookError)
		if canDeliver && !e.Silence.covers(g.Job, at) {
			left -= time.Second
		}
	}
	return at
}

// ReportOf returns a problem that has told the receiver of a gap in time. That may be an older problem, but not one that
// has ended during ReportLimit. The problem of a job before a step does not explain a round in which the step was ready.
func (e *Evidence) ReportOf(g Gap) (Problem, bool) {
	deadline := e.reportDeadline(g)
	for _, in := range e.incidents() {
		namesJob := in.Job == g.Job || in.Job == "" && slices.Contains(in.Jobs, g.Job)
		namesHost := g.Node == anyNode || in.Node == g.Node || len(e.Setup.Nodes) == 1
		inTime := !in.began.After(deadline) && (in.ended.IsZero() || in.ended.After(g.From.Add(ReportLimit)))
		if namesJob && namesHost && inTime {
			return in.Problem, true
		}
	}
	return Problem{}, false
}

// incident is a problem as the receiver sees it.
type incident struct {
	Problem
	sender       string
	began, ended time.Time // ended is zero while it is open
}

// incidents returns one incident for each problem in each message. Like a receiver, it drops a message whose ID it knows.
func (e *Evidence) incidents() (all []incident) {
	known := map[string]bool{}
	for _, m := range e.Messages {
		if known[m.ID] {
			continue
		}
		known[m.ID] = true
		for _, p := range m.Problems {
			if !m.Recovered {
				all = append(all, incident{Problem: p, sender: m.Sender, began: m.At})
				continue
			}
			for i := range all {
				if all[i].Key == p.Key && all[i].ended.IsZero() {
					all[i].ended = m.At
				}
			}
		}
	}
	return all
}

// noRecovery checks that the receiver hears of the end of each problem after the faults. That of a job may last while
// the job goes on failing from time to time.
func noRecovery(e *Evidence) Verdict {
	var v Verdict
	for _, in := range e.incidents() {
		v.Cases++
		stillFails := slices.ContainsFunc(e.runsOf(in.Job), func(r Run) bool { return r.Start.After(e.Healed) && r.Exit != 0 })
		repaired := in.Job == "" || e.job(in.Job).Name != "" && e.hasRecovered(in.Job) && !stillFails
		if in.ended.IsZero() && repaired && !e.wipedAfter(in.sender, in.began) {
			v.add(in.Job, time.Time{}, in.sender, in.began, "sent the problem %q at %s, but no node sent its end: %s", in.Key, in.began, in.Cause)
		}
	}
	return v
}
