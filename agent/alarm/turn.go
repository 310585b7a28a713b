package alarm

import "github.com/yacron2/yacron2/scheduler/history"

// Standing is a node's position among the nodes that can report problems.
type Standing struct {
	// Speaks: this node tells what concerns the whole cluster. Majority: it does so for a majority, or
	// there is no cluster.
	Speaks, Majority bool
	// Leads: this node leads a cluster whose Leader jobs run, or there is no cluster.
	Leads bool
	// Alive reports whether a process of the cluster, by its instance ID, can be expected to finish
	// what it has begun to tell.
	Alive func(process string) bool
}

// turn returns what becomes of a record, and whether the process self tells now: of a new problem, of
// the end of one, or what another process began to tell and did not finish.
func turn(r history.Alarm, wrong *problem, self string, alive func(string) bool) (after history.Alarm, tell bool) {
	if r.Problem != "" && !r.Told && alive(r.By) {
		return r, false
	}
	open := r.Problem != "" && !r.Over
	switch {
	case wrong != nil && !open:
		r.Problem, r.Over = wrong.id, false
	case wrong == nil && open:
		r.Over = true
	case r.Problem == "" || r.Told:
		return r, false
	}
	r.By, r.Told = self, false
	return r, true
}
