package judge

import (
	"slices"
	"time"
)

// writesResume is the time within which an agent writes normally again after space was freed.
const writesResume = 10 * time.Second

// diskWait is how long the first starts wait for a disk that hangs. Later starts do not wait.
const diskWait = 5 * time.Second

// awaitsDiskTooLong reports whether a firing may have passed its deadline while it waited for a disk that had just begun
// to hang.
func (e *Evidence) awaitsDiskTooLong(j Job, firing time.Time, node string) bool {
	return j.Deadline <= diskWait && slices.ContainsFunc(e.faults(node, firing, firing, DiskHang), func(f Fault) bool {
		return f.From.After(firing.Add(-diskWait)) && f.To.After(firing.Add(j.Deadline))
	})
}

// RulesWithoutReserve returns the rules that still apply when an agent can store only its marker. The next agent then
// does not know which processes are running, how runs have ended, or which messages were sent.
func RulesWithoutReserve() []string {
	return []string{
		AgentFailed, RanTwice, "wrong-start", "ran-in-pause", UnrecordedFiring, WrongSkip, NotRun, "not-run-anywhere", "not-run-on-node",
		NoCatchUp, "false-miss", "false-record", "unrecorded-run", "nodes-disagree", "audit", "chain-stalled", "false-report", "problem-stays",
	}
}

// unstored reports whether a node's records of a period may have been only in memory when its agent ended. A full disk
// has that effect only if the write-ahead log lacks its reserve.
func (e *Evidence) unstored(node string, from, to time.Time) bool {
	return e.endedOnHungDisk(node, from, to) || e.endedWithoutReserve(node, from, to)
}

// endedOnHungDisk reports whether an agent may have left no trace of its starts in a period.
func (e *Evidence) endedOnHungDisk(node string, from, to time.Time) bool {
	return e.endedBeforeRecovery(node, from, to, DiskHang, slack)
}

// endedWithoutReserve reports whether an agent may have left only a marker, which says that the firings of a period may
// have run.
func (e *Evidence) endedWithoutReserve(node string, from, to time.Time) bool {
	return e.Setup.NoReserve && e.endedBeforeRecovery(node, from, to, DiskFull, writesResume)
}

// endedBeforeRecovery reports whether a node's disk had a fault in a period, and the agent ended before it could write again.
func (e *Evidence) endedBeforeRecovery(node string, from, to time.Time, kind Kind, recovery time.Duration) bool {
	return slices.ContainsFunc(e.faults(node, from.Add(-recovery), to.Add(slack), kind), func(f Fault) bool {
		return e.hit(node, from, e.noticed(node, f.To.Add(recovery-slack), Freeze, Stall, kind), downs...)
	})
}

// mayBeForgotten reports whether a single agent may have lost the result of a firing, after it had shown that result.
func (e *Evidence) mayBeForgotten(j Job, firing time.Time) bool {
	return len(e.Setup.Nodes) == 1 && slices.ContainsFunc(e.attempts(j, firing, anyNode), func(r Run) bool {
		return e.endedWithoutReserve(r.Node, r.Start, e.aliveUntil(r))
	})
}
