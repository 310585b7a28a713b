package judge

import (
	"slices"
	"time"
)

// pausesWait is how long a node that returns waits to learn of pauses.
const pausesWait = 2 * time.Second

func (e *Evidence) requests(action, job string) []Request {
	return filter(e.Requests, func(q Request) bool { return q.Action == action && q.Job == job })
}

// ranInPause checks that a firing that was due during a pause does not run, neither then nor later.
func ranInPause(e *Evidence) Verdict {
	var v Verdict
	for _, j := range e.Jobs {
		for _, p := range filter(e.requests(Pause, j.Name), func(p Request) bool { return p.Error == "" }) {
			v.Cases++
			end := p.Sent.Add(p.Length)
			for _, q := range slices.Concat(e.requests(Resume, j.Name), e.requests(Pause, j.Name)) {
				if q != p && q.Done.After(p.Sent) && q.Sent.Before(end) {
					end = q.Sent
				}
			}
			for _, r := range e.runsOf(j.Name) {
				if r.Firing.After(p.Done) && r.Firing.Before(end) && e.informed(p, r) {
					v.run(r, "was due in the pause from %s to %s, which %s had accepted", p.Done, end, p.Node)
				}
			}
		}
	}
	return v
}

// informed reports whether the node of a run must have known of a pause when it started the run.
func (e *Evidence) informed(p Request, r Run) bool {
	catchesUp := r.Firing.Before(r.Start.Add(-slack))
	lostAtSource := e.hit(p.Node, p.Sent, r.Start, Wipe)
	lostAtRunner := e.hit(r.Node, p.Sent, r.Start, Wipe) && !catchesUp
	if lostAtSource || lostAtRunner {
		return false
	}
	if r.Node == p.Node {
		return true
	}
	if r.Start.Before(p.Done.Add(slack)) {
		return false
	}
	connected := func(from, to time.Time, kinds ...Kind) bool {
		return !e.unsettled(p.Node, from, to, outages...) && !e.unsettled(r.Node, from, to, kinds...)
	}
	for at := p.Done; at.Add(slack).Before(r.Start); at = at.Add(time.Second) {
		if connected(at, at.Add(slack), outages...) {
			return true
		}
	}
	// A node that returns must wait for the others before it catches up. After that wait it may still lack the pause.
	startedEarly := func(f Fault) bool { return r.Start.Before(f.Undoing.Add(pausesWait)) }
	return slices.ContainsFunc(e.faults(r.Node, r.Firing, r.Firing, downs...), startedEarly) && connected(r.Start, r.Start, partitions...)
}

// mayBePaused reports whether a pause may have skipped a firing. The pause may begin while the firing waits
// for its claim, and a resume may not reach a node that has a fault.
func (e *Evidence) mayBePaused(j Job, firing time.Time) bool {
	return slices.ContainsFunc(e.requests(Pause, j.Name), func(p Request) bool {
		end := p.Done.Add(p.Length)
		for _, q := range e.requests(Resume, j.Name) {
			heard := q.Done.Add(slack)
			shortens := q.Error == "" && q.Sent.After(p.Done) && heard.Before(end)
			if shortens && !e.unsettled(anyNode, p.Sent, heard, outages...) {
				end = heard
			}
		}
		return !firing.After(end) && !p.Sent.After(e.noticed(anyNode, firing.Add(j.Deadline), Freeze, Stall))
	})
}
