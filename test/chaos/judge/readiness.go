package judge

import "slices"

// readyNodesOf returns the nodes that match a job and can run it.
func (e *Evidence) readyNodesOf(j Job) []string {
	return filter(e.nodesOf(j), func(node string) bool { return node != j.Unready })
}

// unreadyStart checks that a node leaves a job that it cannot run to a healthy node that can, even to a drained one.
func unreadyStart(e *Evidence) Verdict {
	var v Verdict
	for _, j := range filter(e.Jobs, func(j Job) bool { return j.Unready != "" }) {
		v.Cases += len(e.runsOf(j.Name))
		for _, r := range filter(e.runsOf(j.Name), func(r Run) bool { return r.Node == j.Unready && r.Firing.After(e.From) }) {
			allHealthy := slices.Equal(e.healthy(j.Nodes, r.Firing, r.Start), j.Nodes)
			if allHealthy && e.steady(r.Firing, r.Start) {
				v.run(r, "started on a node without its program, although %v can run it", e.readyNodesOf(j))
			}
		}
	}
	return v
}
