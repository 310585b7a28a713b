package judge

import "slices"

// retryStays checks that a retry of a job with retry.elsewhere leaves the node that has failed, if a healthy node can take it.
func retryStays(e *Evidence) Verdict {
	var v Verdict
	for _, j := range filter(e.Jobs, func(j Job) bool { return j.Elsewhere }) {
		for _, r := range filter(e.runsOf(j.Name), func(r Run) bool { return r.Firing.After(e.From) }) {
			before := filter(e.attempts(j, r.Firing, anyNode), func(before Run) bool { return before.Attempt == r.Attempt-1 })
			if len(before) == 0 {
				continue
			}
			failed := before[0]
			healthy := e.healthy(e.runners(j, failed.Start, r.Start), failed.Start, r.Start)
			others := filter(e.inService(healthy, failed.Start, r.Start), func(node string) bool { return node != failed.Node })
			mustMove := e.steady(failed.Start, r.Start) && slices.Contains(healthy, failed.Node) && len(others) > 0
			if !mustMove {
				continue
			}
			v.Cases++
			if r.Node == failed.Node {
				v.run(r, "stayed on the node that had failed, although %v could take it", others)
			}
		}
	}
	return v
}
