package judge

import "slices"

// retryStays checks that a retry of a job with retry.elsewhere leaves the node that has failed, if a healthy node can take it.
func retryStays(e *Evidence) []Finding {
	var fs findings
	for _, j := range filter(e.Jobs, func(j Job) bool { return j.Elsewhere }) {
		for _, r := range e.runsOf(j.Name) {
			failedHere := filter(e.attempts(j, r.Firing, anyNode), func(before Run) bool {
				return before.Attempt == r.Attempt-1 && before.Node == r.Node
			})
			if len(failedHere) == 0 || !r.Firing.After(e.From) {
				continue
			}
			from := failedHere[0].Start
			healthy := e.healthy(e.runners(j, from, r.Start), from, r.Start)
			others := filter(e.inService(healthy, from, r.Start), func(node string) bool { return node != r.Node })
			if e.steady(from, r.Start) && slices.Contains(healthy, r.Node) && len(others) > 0 {
				fs.run(r, "stayed on the node that had failed, although %v could take it", others)
			}
		}
	}
	return fs
}
