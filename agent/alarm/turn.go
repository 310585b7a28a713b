package alarm

import "github.com/yacron2/yacron2/scheduler/history"

// Standing is a node's position among the nodes that can report problems.
type Standing struct {
	// Speaks: this node reports cluster-wide problems. Majority: it does so for a majority, or there is no
	// cluster.
	Speaks, Majority bool
	// Leads: this node leads a cluster whose Leader jobs run, or there is no cluster.
	Leads bool
	// Alive reports whether the process with this instance ID can be expected to finish sending its reports.
	Alive func(process string) bool
}

// turn returns the updated record and whether process self must send a report now: for a new problem, a
// resolved one, or one that another process did not finish reporting.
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
