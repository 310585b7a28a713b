package judge

import (
	"slices"
	"time"
)

// Result sums up a run of the checker. Each result but Passed is a failure.
type Result string

// The results of a run.
const (
	Passed Result = "passed"
	// Unsafe means that a safety rule is broken. The load of the machine never excuses that.
	Unsafe Result = "unsafe"
	// NoProgress means that work, a record or a message is missing, although the machine had enough time.
	NoProgress Result = "no progress"
	// Inconclusive means that no safety rule is broken, but the machine was too busy for the rules about progress to be reliable.
	Inconclusive Result = "inconclusive"
)

// overloadShare is the share of stalls from which a run is inconclusive. Stalls excuse much of what happens during them,
// and a machine with so many stalls also delays the agents between them.
const overloadShare = 0.25

// StalledShare returns the share of the time from From until end in which the machine was too busy to run the checker on time.
func (e *Evidence) StalledShare(end time.Time) float64 {
	var stalled time.Duration
	for _, f := range e.faults(anyNode, e.From, end, Stall) {
		stalled += min(f.To.Sub(e.From), end.Sub(e.From)) - max(f.From.Sub(e.From), 0)
	}
	return stalled.Seconds() / end.Sub(e.From).Seconds()
}

// ResultOf returns the result of a run. gaveUp is set if the checker has itself failed, for example by waiting in vain for
// the cluster.
func ResultOf(findings []Finding, gaveUp bool, stalledShare float64) Result {
	switch {
	case slices.ContainsFunc(findings, func(f Finding) bool { return f.Concern == Safety }):
		return Unsafe
	case stalledShare >= overloadShare:
		return Inconclusive
	case len(findings) > 0, gaveUp:
		return NoProgress
	}
	return Passed
}
