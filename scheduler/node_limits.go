package scheduler

import (
	"slices"

	"github.com/yacron2/yacron2/core"
	"github.com/yacron2/yacron2/scheduler/display"
	"github.com/yacron2/yacron2/scheduler/history"
)

// This file explains waits for the limits of a node. Package core enforces these limits.

// fullNodeLimit returns display.Job.NodeLimit. waiting is the job's next work that asks for a slot on this node, or nil.
func (v *inspector) fullNodeLimit(e *trackedJob, waiting *core.Run) display.FullLimit {
	isOwnedElsewhere := e.chain.lane == sharedLane && e.owner.Owner != "" && e.owner.Owner != v.node()
	for _, limit := range e.job.Uses {
		full := display.FullLimit{Name: limit.Name}
		switch {
		case waiting != nil:
			full.Node, full.Users = v.node(), v.usersHere(limit, *waiting)
		case isOwnedElsewhere && len(v.loop.Rounds(e.chain.key())) > 0:
			full.Node, full.Users = e.owner.Owner, v.usersOn(limit, e.owner.Owner)
		}
		if len(full.Users) >= limit.Slots {
			return full
		}
	}
	return display.FullLimit{}
}

// usersHere returns the jobs whose runs have this node's slots of a limit. It returns nil if the waiting work has a slot.
func (v *inspector) usersHere(limit history.Limit, waiting core.Run) (jobs []string) {
	for _, t := range v.loop.NodeTickets() {
		switch {
		case !t.Held || !slices.Contains(t.Uses, limit.Key()):
		case t.Run == waiting:
			return nil
		default:
			jobs = append(jobs, v.plan.names().Name(t.Job))
		}
	}
	return jobs
}

// usersOn is usersHere for another node, according to the records of its runs.
func (v *inspector) usersOn(limit history.Limit, node string) (jobs []string) {
	for _, run := range v.history.ClusterStarted() {
		if e := v.plan.ofRun(&run); e != nil && run.Node == node && slices.Contains(e.job.Uses, limit) {
			jobs = append(jobs, e.name)
		}
	}
	return jobs
}
