package judge

import (
	"cmp"
	"slices"
	"time"

	"github.com/yacron2/yacron2/api"
)

// RepairedJob is the Leader job whose runs are in Evidence.Repaired. It fails while a file exists, and the checker keeps
// running "repair" for it through two nodes at once. The checker adds -lost once the faults have ended.
const RepairedJob = "invoice"

// RepairedPeriod is the interval at which RepairedJob is due.
const RepairedPeriod = 4 * time.Second

// IsDismissed reports whether the checker tries to dismiss a firing of RepairedJob before it repairs that firing.
func IsDismissed(firing time.Time) bool { return firing.Unix()%int64(5*RepairedPeriod.Seconds()) == 0 }

// NodeStanding is the api.Standing.Standing of a firing, according to a node.
type NodeStanding struct{ Node, Standing string }

// FiringRange is a range of firings that includes First and Last.
type FiringRange struct{ First, Last time.Time }

// UndoneFiring is a firing that a plain repair would start. Host is set if each host runs the job for itself.
type UndoneFiring struct {
	Job, Host string
	Firing    time.Time
}

// RepairedFirings returns the firings of RepairedJob that are judged.
func (e *Evidence) RepairedFirings() (firings []time.Time) {
	for firing := e.From.Truncate(RepairedPeriod).Add(RepairedPeriod); !firing.After(e.To); firing = firing.Add(RepairedPeriod) {
		firings = append(firings, firing)
	}
	return firings
}

func (e *Evidence) hasRepairedSuccess(firing time.Time) bool {
	return slices.ContainsFunc(e.Repaired, func(r Run) bool { return r.Firing.Equal(firing) && r.succeeded() })
}

func (e *Evidence) showsDismissal(firing time.Time) bool {
	return IsDismissed(firing) && e.Standings[firing.Unix()].Standing == api.StandingNotNeeded
}

// repairedTwice checks that a firing starts again only after its previous run has failed. With -lost, it may also start
// again if a fault has hit the node of that run.
func repairedTwice(e *Evidence) Verdict {
	var v Verdict
	previous := map[time.Time]Run{}
	for _, r := range e.Repaired {
		before, isRepeat := previous[r.Firing.UTC()]
		previous[r.Firing.UTC()] = r
		if !isRepeat {
			continue
		}
		v.Cases++
		hasFailed := before.Exit != 0 && before.End.Before(r.Start)
		mayBeLost := len(e.healthy([]string{before.Node}, before.Start, before.Start.Add(slack))) == 0
		if !hasFailed && (!mayBeLost || r.Start.Before(e.Healed)) {
			v.run(r, "repeats the run that started on %s at %s, which had not failed", before.Node, before.Start)
		}
	}
	return v
}

// noNodeCanRepair reports whether all nodes say that a firing may have been repaired during a gap in their records. Only a
// lease store leaves gaps that the other nodes do not fill. The refusal lasts for an hour, so TestRepairWorksAnHourAfterAGap in
// test/agentsim checks with a simulated clock that it ends.
func (e *Evidence) noNodeCanRepair(firing time.Time) bool {
	mayRepair := func(node string) bool {
		return !slices.ContainsFunc(e.InGaps[node], func(r FiringRange) bool { return within(firing, r.First, r.Last) })
	}
	mayHaveGaps := e.Setup.Store != "" && e.hit(anyNode, e.From, e.To, outages...)
	return mayHaveGaps && !slices.ContainsFunc(e.Setup.Nodes, mayRepair)
}

// unrepairedFiring checks that each firing succeeds in the end, unless it was dismissed or no node can repair it safely.
func unrepairedFiring(e *Evidence) Verdict {
	var v Verdict
	if len(e.Repaired) == 0 {
		return v
	}
	for _, firing := range e.RepairedFirings() {
		v.Cases++
		if !e.hasRepairedSuccess(firing) && !e.showsDismissal(firing) && !e.noNodeCanRepair(firing) {
			v.add(RepairedJob, firing, "", firing, "has not succeeded, despite the repairs")
		}
	}
	return v
}

// wrongStanding compares the ledger with what the job has written. A firing is done exactly if it has succeeded, except that a
// success whose record was lost may have been dismissed.
func wrongStanding(e *Evidence) Verdict {
	var v Verdict
	for _, firing := range e.RepairedFirings() {
		said, wasAsked := e.Standings[firing.Unix()]
		if !wasAsked {
			continue
		}
		v.Cases++
		if hasSucceeded := e.hasRepairedSuccess(firing); hasSucceeded != (said.Standing == api.StandingDone) && !e.showsDismissal(firing) {
			v.add(RepairedJob, firing, said.Node, firing, "has the standing %q, although its success is %t", said.Standing, hasSucceeded)
		}
	}
	for _, u := range e.Undone {
		v.Cases++
		isItsSuccess := func(r Run) bool { return r.Firing.Equal(u.Firing) && r.succeeded() && cmp.Or(u.Host, r.Node) == r.Node }
		if slices.ContainsFunc(e.runsOf(u.Job), isItsSuccess) {
			v.add(u.Job, u.Firing, u.Host, u.Firing, "is said to be undone, although it has succeeded")
		}
	}
	return v
}
