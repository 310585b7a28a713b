package judge

import (
	"slices"
	"time"
)

// alarmDelay is the time within which a problem is reported.
const alarmDelay = 10 * time.Second

// QuorumAlarm is the length of an outage of the quorum that must be reported.
const QuorumAlarm = 45 * time.Second

func (e *Evidence) alarms() []Report {
	return filter(e.Reports, func(m Report) bool { return m.Hook == onLate || m.Hook == onTrouble })
}

// subject names the job or the cluster problem that an alarm is about.
func (m Report) subject() string { return m.Job + m.Trouble }

// falseAlarm checks that onLate and onTrouble report only problems and recoveries that exist. A node that is
// cut off reports what it sees.
func falseAlarm(e *Evidence) []Finding {
	var fs findings
	for _, m := range e.alarms() {
		j, seen := e.job(m.Job), m.At.Add(-alarmDelay)
		succeeded := func(from, to time.Time) bool {
			return slices.ContainsFunc(e.runsOf(j.Name), func(r Run) bool {
				return r.succeeded() && within(r.End, from, to) && (m.Recovered || !e.hit(r.Node, r.Start, m.At, silences...))
			})
		}
		var wrong bool
		switch {
		case slices.ContainsFunc(e.Reports, func(first Report) bool { // it repeats the message of a node that was cut off
			return first.ID == m.ID && first.Reason == m.Reason && first.Sender != m.Sender && first.At.Before(m.At) && first.At.After(seen)
		}):
		case m.Hook == onTrouble:
			wrong = !m.Recovered && !e.unsettled(anyNode, seen, m.At, append([]Kind{Reload}, outages...)...) ||
				m.Recovered && m.Trouble == "no-quorum" && e.withoutQuorum(m.Sender, seen, m.At)
		case m.Recovered:
			wrong = !succeeded(time.Time{}, m.At)
		default:
			wrong = succeeded(m.At.Add(slack-j.MaxSinceSuccess), seen) && !e.unsettled(m.Sender, seen, m.At, outages...)
		}
		if wrong {
			fs.add(m.Job, time.Time{}, m.Sender, m.At, "sent %s %s (recovered: %t) at %s without a cause: %s", m.Hook, m.Trouble, m.Recovered, m.At, m.Reason)
		}
	}
	return fs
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
func repeatedAlarm(e *Evidence) []Finding {
	var fs findings
	alarms := e.alarms()
	for i, m := range alarms {
		same := filter(alarms[:i], func(p Report) bool { return p.subject() == m.subject() && p.Recovered == m.Recovered })
		if len(same) == 0 {
			continue
		}
		last, own := same[len(same)-1], filter(same, func(p Report) bool { return p.Sender == m.Sender })
		faults := e.faults(anyNode, same[0].At.Add(-QuorumAlarm), m.At, outages...)
		if !e.hit(anyNode, last.At.Add(-QuorumAlarm), m.At, outages...) || len(own) > len(faults) {
			fs.add(m.Job, time.Time{}, m.Sender, m.At, "sent %s %s (recovered: %t) at %s, as %s had at %s", m.Hook, m.Trouble, m.Recovered, m.At, last.Sender, last.At)
		}
	}
	return fs
}

// missingAlarm checks that a job that keeps failing and a long loss of the quorum are reported, and that each
// problem is followed by its recovery.
func missingAlarm(e *Evidence) []Finding {
	var fs findings
	alarms := e.alarms()
	for _, j := range e.Jobs {
		if j.Broken && !slices.ContainsFunc(alarms, func(m Report) bool { return m.Job == j.Name && !m.Recovered }) {
			fs.add(j.Name, time.Time{}, "", e.To, "has failed for longer than its sla allows, but there was no onLate")
		}
	}
	for _, f := range filter(e.Faults, func(f Fault) bool { return f.To.Sub(f.From) >= QuorumAlarm }) {
		end := f.From.Add(QuorumAlarm)
		if slices.ContainsFunc(e.voters(f.From, end), func(n string) bool {
			return e.withoutQuorum(n, f.From, end) && !e.hit(n, f.From.Add(-alarmDelay), end, halts...)
		}) && !slices.ContainsFunc(alarms, func(m Report) bool { return m.Trouble == "no-quorum" && !m.Recovered && m.At.Before(f.To.Add(slack)) }) {
			fs.add("", time.Time{}, "", f.From, "there was no quorum from %s to %s, but no onTrouble", f.From, f.To)
		}
	}
	for i, m := range alarms {
		if !m.Recovered && !e.wipedAfter(m.Sender, m.At) && !slices.ContainsFunc(alarms[i+1:], func(p Report) bool { return p.subject() == m.subject() }) {
			fs.add(m.Job, time.Time{}, m.Sender, m.At, "sent %s %s at %s, but no node reported the recovery", m.Hook, m.Trouble, m.At)
		}
	}
	return fs
}
