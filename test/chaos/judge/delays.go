package judge

import (
	"slices"
	"time"

	"github.com/yacron2/yacron2/api"
)

const (
	// NoticeTime is how long an agent may take to notice that it has lost the majority or the store.
	NoticeTime = 6 * time.Second
	// storeWait is how long an agent then waits before it runs PreferLeader jobs alone.
	storeWait = 10 * time.Second
)

// lostInWait checks that a PreferLeader firing runs if the only remaining agent is restarted while it delays that firing.
func lostInWait(e *Evidence) Verdict {
	var v Verdict
	for _, j := range filter(e.Jobs, func(j Job) bool { return j.Policy == PreferLeader && !e.needsMajority(j) }) {
		e.demand(&v, j, func(firing time.Time, _ string) bool {
			deadline := firing.Add(j.Deadline)
			restarted := func(node string) bool { return e.restartedInWait(node, firing, deadline) }
			return slices.ContainsFunc(e.runners(j, firing, deadline), restarted) && !e.recorded(j, firing, anyNode, api.OutcomeLost)
		}, "its agent was only restarted during the wait")
	}
	return v
}

// restartedInWait reports whether a node was alone from a firing until its agent was restarted, and had no other fault.
func (e *Evidence) restartedInWait(node string, firing, deadline time.Time) bool {
	faults := e.faults(node, firing.Add(-e.Setup.Failover), deadline, slices.Concat(downs, []Kind{Freeze, DiskHang, DiskFull, WrongClock})...)
	if len(faults) != 1 || !within(faults[0].From, firing, firing.Add(storeWait)) {
		return false
	}
	restart := faults[0]
	// A stopping agent starts the firing. After a crash, the next agent needs the time to do so.
	canStart := restart.Kind == Stop || restart.Kind == Kill && restart.To.Add(storeWait).Before(deadline)
	return canStart && e.wasAlone(node, firing, restart.From) && e.wasAlone(node, restart.From.Add(-NoticeTime), restart.From)
}

// wasAlone reports whether all other agents of a cluster, and its store, were down during a whole period.
func (e *Evidence) wasAlone(node string, from, to time.Time) bool {
	lasted := func(node string, kind Kind) bool {
		return slices.ContainsFunc(e.faults(node, from, from, kind), func(f Fault) bool { return f.Undoing.After(to) })
	}
	mayBeUp := func(other string) bool { return other != node && !lasted(other, Kill) }
	storeMayBeUp := e.Setup.Store != "" && !lasted(anyNode, StoreDown)
	return len(e.Setup.Nodes) > 1 && !storeMayBeUp && !slices.ContainsFunc(e.Setup.Nodes, mayBeUp)
}
