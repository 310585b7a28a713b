package judge

import (
	"slices"
	"strings"
	"time"
)

// The parts of a run whose job has the keys if and finally. In Evidence.Parts, one of them follows the name of the job.
const (
	Condition = ":if"
	Command   = ":command"
	Cleanup   = ":finally"
)

// Is reports whether a process is the given part of its run.
func (r Run) Is(part string) bool { return strings.HasSuffix(r.Job, part) }

// allParts returns the processes of one part of all runs, by start time.
func (e *Evidence) allParts(part string) []Run {
	return filter(e.Parts, func(r Run) bool { return r.Is(part) })
}

// partOf returns the processes of one part of the run to which a process belongs.
func (e *Evidence) partOf(process Run, part string) []Run {
	return filter(e.Parts, func(r Run) bool { return r.ID == process.ID && r.Is(part) })
}

// ignoredCondition checks that a command starts only once, and only after the condition of its run has held.
func ignoredCondition(e *Evidence) Verdict {
	var v Verdict
	for _, command := range e.allParts(Command) {
		v.Cases++
		hasHeld := func(condition Run) bool { return condition.succeeded() && !condition.End.After(command.Start) }
		switch {
		case !slices.ContainsFunc(e.partOf(command, Condition), hasHeld):
			v.run(command, "started although its condition has not held")
		case len(e.partOf(command, Command)) > 1:
			v.run(command, "started more than once in one run")
		}
	}
	return v
}

// missingCommand checks that the command follows a condition that has held, unless the agent has ended in between.
func missingCommand(e *Evidence) Verdict {
	var v Verdict
	for _, condition := range e.allParts(Condition) {
		if !condition.succeeded() || condition.Start.After(e.To) || e.endedDuring(condition, downs...) {
			continue
		}
		v.Cases++
		if len(e.partOf(condition, Command)) == 0 {
			v.run(condition, "has held, but the command has not started")
		}
	}
	return v
}

// missingCleanup checks that a cleanup runs to its end after each command, unless the node has lost its disk before that.
func missingCleanup(e *Evidence) Verdict {
	var v Verdict
	for _, command := range e.allParts(Command) {
		cleanups := e.partOf(command, Cleanup)
		last := slices.MaxFunc(append(cleanups, command), func(a, b Run) int { return a.Start.Compare(b.Start) })
		mayBeLost := e.hit(command.Node, command.Start, e.noticed(command.Node, last.lastSeen(), outages...), wipes...)
		if command.Start.After(e.To) || mayBeLost {
			continue
		}
		v.Cases++
		if !slices.ContainsFunc(cleanups, Run.succeeded) {
			v.run(command, "was not followed by a complete cleanup")
		}
	}
	return v
}

// wrongCleanup checks that a cleanup runs after its command and on the same node, and is repeated only after a crash.
func wrongCleanup(e *Evidence) Verdict {
	var v Verdict
	for _, command := range e.allParts(Command) {
		previous := command
		for _, cleanup := range e.partOf(command, Cleanup) {
			v.Cases++
			switch {
			case cleanup.Node != command.Node:
				v.run(cleanup, "belongs to a command on %s", command.Node)
			case cleanup.Start.Before(previous.lastSeen()):
				v.run(cleanup, "overlaps %s, which ran until %s", previous.Job, previous.lastSeen())
			case previous.Is(Cleanup) && !e.endedDuring(previous, crashes...):
				v.run(cleanup, "repeats the cleanup of %s, although the agent has not died during it", previous.Start)
			}
			previous = cleanup
		}
	}
	return v
}

// lastSeen returns the time of the last line that a process has written.
func (r Run) lastSeen() time.Time {
	if r.End.IsZero() {
		return r.Start
	}
	return r.End
}

// endedDuring reports whether one of some faults has hit the node of a process before its agent had certainly seen the end.
func (e *Evidence) endedDuring(r Run, kinds ...Kind) bool {
	return e.hit(r.Node, r.Start, e.noticed(r.Node, r.lastSeen(), Freeze, Stall), kinds...)
}
