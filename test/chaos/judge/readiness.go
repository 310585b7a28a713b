package judge

import "slices"

// readyNodesOf returns the nodes that match a job and can run it.
func (e *Evidence) readyNodesOf(j Job) []string {
	return filter(e.nodesOf(j), func(node string) bool { return node != j.Unready })
}

// unreadyStart checks that a node leaves a job that it cannot run to a healthy node that can, even to a drained one.
func unreadyStart(e *Evidence) []Finding {
	var fs findings
	for _, j := range e.Jobs {
		for _, r := range filter(e.runsOf(j.Name), func(r Run) bool { return r.Node == j.Unready && r.Firing.After(e.From) }) {
			allHealthy := slices.Equal(e.healthy(j.Nodes, r.Firing, r.Start), j.Nodes)
			if allHealthy && e.steady(r.Firing, r.Start) {
				fs.run(r, "started on a node without its program, although %v can run it", e.readyNodesOf(j))
			}
		}
	}
	return fs
}
