package judge

import (
	"slices"
	"time"
)

// slack is the time that a healthy agent may take to start a process, or to tell other nodes of something.
const slack = 2 * time.Second

// Groups of faults with the same effect.
var (
	// crashes end the agent without notice.
	crashes = []Kind{Kill, Crash, PowerOff, Wipe}
	// downs end the agent.
	downs = []Kind{Kill, Crash, PowerOff, Wipe, Stop, Retire, Handover}
	// wipes delete the dataDir.
	wipes = []Kind{Wipe, Retire}
	// halts keep the agent from acting.
	halts = []Kind{Kill, Crash, PowerOff, Wipe, Stop, Retire, Handover, Freeze, Stall}
	// partitions keep a running agent from hearing the others. A frozen agent looks the same to them.
	partitions = []Kind{Cut, StoreDown, Freeze, Stall, WrongClock}
	// silences keep a node from telling the others what it does.
	silences = []Kind{Kill, Crash, PowerOff, Wipe, Cut, StoreDown, Freeze, Stall, DiskHang, WrongClock}
	// outages are all faults of the cluster but reloads.
	outages = []Kind{Kill, Crash, PowerOff, Wipe, Stop, Retire, Handover, Cut, StoreDown, Freeze, Stall, DiskHang, DiskFull, WrongClock}
	// allKinds are the outages and reloads.
	allKinds = append([]Kind{Reload}, outages...)
)

// anyNode selects the faults of all nodes.
const anyNode = ""

// faults returns the faults of a node that were in effect at some time from from to to.
func (e *Evidence) faults(node string, from, to time.Time, kinds ...Kind) []Fault {
	var found []Fault
	for i := range e.Faults { // The rules spend most of their time here, so the loop does not copy the other faults.
		f := &e.Faults[i]
		inEffect := !f.From.After(to) && !f.To.Before(from)
		if inEffect && slices.Contains(kinds, f.Kind) && (node == anyNode || slices.Contains(f.Nodes, node)) {
			found = append(found, *f)
		}
	}
	return found
}

// hit reports whether there are such faults.
func (e *Evidence) hit(node string, from, to time.Time, kinds ...Kind) bool {
	return len(e.faults(node, from, to, kinds...)) > 0
}

// unsettled reports whether a fault was in effect in a period, or so shortly before it that the cluster may
// not have adapted.
func (e *Evidence) unsettled(node string, from, to time.Time, kinds ...Kind) bool {
	return slices.ContainsFunc(e.faults(node, from.Add(-e.Setup.Failover), to, kinds...), func(f Fault) bool {
		return !f.isBriefStall() || !f.To.Before(from)
	})
}

// isBriefStall reports whether a fault is a stall that is too short to cause a failover.
func (f Fault) isBriefStall() bool { return f.Kind == Stall && f.To.Sub(f.From) < time.Second }

// healthy returns those of the nodes that were not unsettled in a period.
func (e *Evidence) healthy(nodes []string, from, to time.Time) []string {
	return filter(nodes, func(n string) bool { return !e.unsettled(n, from, to, outages...) })
}

// quorate reports whether enough nodes for Leader jobs were healthy during a period.
func (e *Evidence) quorate(from, to time.Time) bool {
	return e.isQuorum(len(e.healthy(e.voters(from, to), from, to)), from, to)
}

// afterLossOfMajority returns t if the cluster had a majority at that time. Otherwise it returns when the node had certainly
// been part of a majority again.
func (e *Evidence) afterLossOfMajority(node string, t time.Time) time.Time {
	if e.quorate(t, t) {
		return t
	}
	for t.Before(e.To) && (!e.quorate(t, t) || e.unsettled(node, t, t, outages...)) {
		t = t.Add(slack)
	}
	return t
}

// isQuorum reports whether a number of voters was enough for Leader jobs during a period.
func (e *Evidence) isQuorum(n int, from, to time.Time) bool {
	if e.Setup.Store != "" {
		return n > 0
	}
	size := len(e.Setup.Nodes) - len(e.workers(from, to))
	return n > size/2
}

// steady reports whether there was a quorum during a period, and the cluster had adapted to all faults. Faults of a
// minority may be in effect.
func (e *Evidence) steady(from, to time.Time) bool {
	isAdapting := func(f Fault) bool {
		failsOver := !f.From.After(to) && !f.From.Add(e.failover(f)).Before(from)
		handsBack := within(f.To, from.Add(-handBack), to)
		return !f.isBriefStall() && (failsOver || handsBack)
	}
	return e.quorate(from, to) && !e.unsettled(anyNode, from, to, Reload) &&
		!slices.ContainsFunc(e.faults(anyNode, from.Add(-e.Setup.Failover), to, outages...), isAdapting)
}

// wipedAfter reports whether a node lost its dataDir after t.
func (e *Evidence) wipedAfter(node string, t time.Time) bool { return e.hit(node, t, e.To, wipes...) }

// noticed returns when the agent of a node has certainly seen something that happened there at t.
func (e *Evidence) noticed(node string, t time.Time, kinds ...Kind) time.Time {
	return e.undisturbedFor(slack, node, t, kinds...)
}

// undisturbedFor returns the end of the first period of a given length after t in which a node had no fault of those kinds.
func (e *Evidence) undisturbedFor(length time.Duration, node string, t time.Time, kinds ...Kind) time.Time {
	for t = t.Add(length); ; {
		later := filter(e.faults(node, t.Add(-length), t, kinds...), func(f Fault) bool { return f.To.Add(length).After(t) })
		if len(later) == 0 {
			return t
		}
		t = later[0].To.Add(length)
	}
}

// aliveUntil returns the last time at which a run's process certainly existed.
func (e *Evidence) aliveUntil(r Run) time.Time {
	if !r.End.IsZero() {
		return r.End
	}
	end := r.Start.Add(e.job(r.Job).Lasts)
	for _, f := range e.faults(anyNode, r.Start, r.Start, Stuck) {
		if f.Job == r.Job && e.job(r.Job).Retries != Forever {
			end = f.Undoing
		}
	}
	for _, f := range e.faults(r.Node, r.Start, end, PowerOff, Wipe) {
		startedOnSuccessor := !f.Undoing.IsZero() && f.Undoing.Before(r.Start) // A deployment lasts until the old name is removed.
		if f.From.Before(end) && !startedOnSuccessor {
			end = f.From
		}
	}
	return end
}
