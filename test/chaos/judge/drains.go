package judge

import (
	"slices"
	"time"
)

// inService returns those of the nodes that were certainly not drained during a period, nor shortly before.
func (e *Evidence) inService(nodes []string, from, to time.Time) []string {
	return filter(nodes, func(n string) bool {
		mayDrain := func(q Request) bool {
			return q.Action == Drain && q.Target == n && !q.Sent.After(to) && !e.drainEnded(q, from)
		}
		return !slices.ContainsFunc(e.Requests, mayDrain)
	})
}

// undrained reports whether the drain of any node was undone in a period, so that jobs may have returned to that node.
func (e *Evidence) undrained(from, to time.Time) bool {
	return slices.ContainsFunc(e.Requests, func(q Request) bool { return q.Action == Undrain && within(q.Sent, from, to) })
}

// drainEnded reports whether a node must have known by some time that its drain was undone.
func (e *Evidence) drainEnded(drain Request, by time.Time) bool {
	return slices.ContainsFunc(e.Requests, func(q Request) bool {
		undoes := q.Action == Undrain && q.Target == drain.Target && q.Error == "" && q.Sent.After(drain.Sent)
		return undoes && e.couldRead(drain.Target, q.Done, by)
	})
}

// couldRead reports whether a node has had time in a period to read the cluster's store.
func (e *Evidence) couldRead(node string, from, to time.Time) bool {
	for t := from.Add(e.Setup.Failover); t.Before(to); t = t.Add(time.Second) {
		if e.quorate(t, t) && !e.unsettled(node, t, t, outages...) {
			return true
		}
	}
	return false
}

// drainedStart checks that a drained node leaves Leader and PreferLeader jobs to the others while they are healthy.
func drainedStart(e *Evidence) Verdict {
	var v Verdict
	for _, q := range filter(e.Requests, func(q Request) bool { return q.Action == Drain && q.Error == "" }) {
		v.Cases++
		for _, r := range e.runsDuringDrain(q) {
			j := e.job(r.Job)
			movable := j.Policy != EveryNode && len(e.readyNodesOf(j)) > 1
			if movable && !e.unsettled(anyNode, q.Sent, r.Start, allKinds...) {
				v.add(r.Job, r.Firing, r.Node, r.Start, "started on a node that was drained at %s", q.Done)
			}
		}
	}
	return v
}

// runsDuringDrain returns the scheduled runs that a node started while it was drained.
func (e *Evidence) runsDuringDrain(drain Request) []Run {
	end := e.To
	for _, q := range e.Requests {
		if q.Action == Undrain && q.Sent.After(drain.Sent) {
			end = q.Sent
			break
		}
	}
	return filter(e.Runs, func(r Run) bool {
		return r.Node == drain.Target && within(r.Start, drain.Done.Add(slack), end) && !e.manual(r)
	})
}
