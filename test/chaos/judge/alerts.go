package judge

import (
	"slices"
	"time"
)

// alertDelay is the time within which a problem is reported.
const alertDelay = 10 * time.Second

// QuorumAlertDelay is the length of an outage of the quorum that must be reported.
const QuorumAlertDelay = 45 * time.Second

func (e *Evidence) hookAlerts() []Report { return filter(e.Reports, Report.isHookAlert) }

func (m Report) isHookAlert() bool { return m.Hook == onLate || m.Hook == onTrouble }

// subject names the job or the cluster problem that an alert is about.
func (m Report) subject() string { return m.Job + m.Trouble }

// falseAlarm checks that onLate and onTrouble report only problems and recoveries that exist. A node that is
// cut off reports what it sees.
func falseAlarm(e *Evidence) Verdict {
	var v Verdict
	for _, m := range e.hookAlerts() {
		v.Cases++
		hasCause := e.lateHasCause
		if m.Hook == onTrouble {
			hasCause = e.troubleHasCause
		}
		if !hasCause(m) && !e.repeatsOtherNode(m) {
			v.add(m.Job, time.Time{}, m.Sender, m.At,
				"sent %s %s (recovered: %t) at %s without a cause: %s", m.Hook, m.Trouble, m.Recovered, m.At, m.Reason)
		}
	}
	return v
}

// repeatsOtherNode reports whether an alert repeats the recent message of another node, which may have been cut off.
func (e *Evidence) repeatsOtherNode(m Report) bool {
	return slices.ContainsFunc(e.Reports, func(first Report) bool {
		sameMessage := first.ID == m.ID && first.Reason == m.Reason
		recent := first.At.Before(m.At) && first.At.After(m.At.Add(-alertDelay))
		return sameMessage && recent && first.Sender != m.Sender
	})
}

// troubleHasCause reports whether a message to onTrouble may be true.
func (e *Evidence) troubleHasCause(m Report) bool {
	seen := m.At.Add(-alertDelay)
	if m.Recovered {
		return m.Trouble != "no-quorum" || !e.withoutQuorum(m.Sender, seen, m.At)
	}
	return e.unsettled(anyNode, seen, m.At, allKinds...)
}

// lateHasCause reports whether a message to onLate may be true, as far as its sender could know.
func (e *Evidence) lateHasCause(m Report) bool {
	j := e.job(m.Job)
	successes := filter(e.runsOf(j.Name), Run.succeeded)
	if m.Recovered {
		return slices.ContainsFunc(successes, func(r Run) bool { return !r.End.After(m.At) })
	}

	seen := m.At.Add(-alertDelay)
	successAnnounced := slices.ContainsFunc(successes, func(r Run) bool {
		meetsSLA := within(r.End, m.At.Add(slack-j.MaxSinceSuccess), seen)
		return meetsSLA && !e.hit(r.Node, r.Start, m.At, silences...)
	})
	return !successAnnounced || e.unsettled(m.Sender, seen, m.At, outages...)
}

// withoutQuorum reports whether a node certainly had no quorum during a whole period.
func (e *Evidence) withoutQuorum(node string, from, to time.Time) bool {
	throughout := func(n string, kinds ...Kind) bool {
		return slices.ContainsFunc(e.faults(n, from, from, kinds...), func(f Fault) bool { return !f.To.Before(to) })
	}
	if e.Setup.Store != "" {
		return throughout(node, StoreDown)
	}
	mayVote := func(n string) bool { return !throughout(n, downs...) && !slices.Contains(e.workers(from, to), n) }
	return len(filter(e.Setup.Nodes, mayVote)) <= len(e.voters(from, to))/2
}

// repeatedAlarm checks that the cluster sends one message when a problem begins and one when it ends. Each
// fault can cause one more from each node that had not heard of the first.
func repeatedAlarm(e *Evidence) Verdict {
	var v Verdict
	alerts := e.hookAlerts()
	for i, m := range alerts {
		v.Cases++
		same := filter(alerts[:i], func(p Report) bool { return p.subject() == m.subject() && p.Recovered == m.Recovered })
		if len(same) == 0 {
			continue
		}
		last := same[len(same)-1]
		own := filter(same, func(p Report) bool { return p.Sender == m.Sender })
		faults := e.faults(anyNode, same[0].At.Add(-QuorumAlertDelay), m.At, outages...)
		if !e.hit(anyNode, last.At.Add(-QuorumAlertDelay), m.At, outages...) || len(own) > len(faults) {
			v.add(m.Job, time.Time{}, m.Sender, m.At,
				"sent %s %s (recovered: %t) at %s, as %s had at %s", m.Hook, m.Trouble, m.Recovered, m.At, last.Sender, last.At)
		}
	}
	return v
}

// missingAlarm checks that a job that keeps failing and a long loss of the quorum are reported, and that each
// problem is followed by its recovery.
func missingAlarm(e *Evidence) Verdict {
	var v Verdict
	alerts := e.hookAlerts()
	for _, j := range e.Jobs {
		if j.Broken && !slices.ContainsFunc(alerts, func(m Report) bool { return m.Job == j.Name && !m.Recovered }) {
			v.add(j.Name, time.Time{}, "", e.To, "has failed for longer than its sla allows, but there was no onLate")
		}
	}

	for _, f := range filter(e.Faults, e.needsQuorumAlert) {
		v.Cases++
		reported := slices.ContainsFunc(alerts, func(m Report) bool {
			return m.Trouble == "no-quorum" && !m.Recovered && m.At.Before(f.To.Add(slack))
		})
		if !reported {
			v.add("", time.Time{}, "", f.From, "there was no quorum from %s to %s, but no onTrouble", f.From, f.To)
		}
	}

	for i, m := range alerts {
		v.Cases++
		followedUp := slices.ContainsFunc(alerts[i+1:], func(p Report) bool { return p.subject() == m.subject() })
		if !m.Recovered && !followedUp && !e.wipedAfter(m.Sender, m.At) {
			v.add(m.Job, time.Time{}, m.Sender, m.At, "sent %s %s at %s, but no node reported the recovery", m.Hook, m.Trouble, m.At)
		}
	}
	return v
}

// needsQuorumAlert reports whether a running voter had no quorum for QuorumAlertDelay from the beginning of a fault.
func (e *Evidence) needsQuorumAlert(f Fault) bool {
	end := f.From.Add(QuorumAlertDelay)
	if f.To.Before(end) {
		return false
	}
	return slices.ContainsFunc(e.voters(f.From, end), func(n string) bool {
		return e.withoutQuorum(n, f.From, end) && !e.hit(n, f.From.Add(-alertDelay), end, halts...)
	})
}
