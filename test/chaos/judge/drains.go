package judge

import (
	"slices"
	"time"
)

// inService returns those of the nodes that were certainly not drained during a period, nor shortly before.
func (e *Evidence) inService(nodes []string, from, to time.Time) []string {
	return filter(nodes, func(n string) bool {
		return !slices.ContainsFunc(e.Requests, func(q Request) bool {
			return q.Action == Drain && q.Target == n && !q.Sent.After(to) && !slices.ContainsFunc(e.Requests, func(end Request) bool {
				return end.Action == Undrain && end.Target == n && end.Error == "" && end.Sent.After(q.Sent) && e.couldRead(n, end.Done, from)
			})
		})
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
func drainedStart(e *Evidence) []Finding {
	var fs findings
	for _, q := range filter(e.Requests, func(q Request) bool { return q.Action == Drain && q.Error == "" }) {
		from, to := q.Done.Add(slack), e.To
		if i := slices.IndexFunc(e.Requests, func(end Request) bool { return end.Action == Undrain && end.Sent.After(q.Sent) }); i >= 0 {
			to = e.Requests[i].Sent
		}
		for _, r := range filter(e.Runs, func(r Run) bool { return r.Node == q.Target && within(r.Start, from, to) && !e.manual(r) }) {
			if j := e.job(r.Job); j.Policy != EveryNode && len(e.readyNodesOf(j)) > 1 &&
				!e.unsettled(anyNode, q.Sent, r.Start, slices.Concat(outages, []Kind{Reload})...) {
				fs.add(r.Job, r.Firing, r.Node, r.Start, "started on a node that was drained at %s", q.Done)
			}
		}
	}
	return fs
}
