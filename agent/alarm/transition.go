package alarm

import "github.com/yacron2/yacron2/scheduler/history"

// Role determines which problems a node reports.
type Role struct {
	// Reports is true if this node reports cluster-wide problems. Majority is true if it has a quorum, or
	// there is no cluster.
	Reports, Majority bool
	// Leads: this node leads a cluster whose Leader jobs run, or there is no cluster.
	Leads bool
	// Alive reports whether the process with this instance ID can be expected to finish sending its reports.
	Alive func(process string) bool
}

// transition returns the updated record and whether process self must send a report now: for a new problem, a
// resolved one, or one that another process did not finish reporting.
func transition(r history.Alarm, current *problem, self string, alive func(string) bool) (after history.Alarm, notify bool) {
	if r.Problem != "" && !r.Told && alive(r.By) {
		return r, false
	}
	open := r.Problem != "" && !r.Over
	switch {
	case current != nil && !open:
		r.Problem, r.Over = current.id, false
	case current == nil && open:
		r.Over = true
	case r.Problem == "" || r.Told:
		return r, false
	}
	r.By, r.Told = self, false
	return r, true
}
