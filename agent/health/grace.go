package health

import (
	"cmp"
	"math"
	"slices"
	"time"

	"github.com/yacron2/yacron2/scheduler/history"
)

const (
	// maxInterval limits how much the time until the next firing adds to a grace period. It is also the grace period of
	// a job whose run time is unknown.
	maxInterval = 24 * time.Hour
	// slowFactor is how many times longer than its longest successful run a job may take.
	slowFactor = 3
	// RunTimeWindow is how far back the longest successful run is searched for. It includes a monthly peak.
	RunTimeWindow = 35 * 24 * time.Hour
)

// GraceInput is what the grace period of a firing depends on, apart from health.minGrace.
type GraceInput struct {
	Interval time.Duration // Interval is the time until the next firing, or 0 if there is none.
	Longest  time.Duration // Longest is the duration of the longest recent successful run.
	Measured bool          // Measured is false if no successful run is on record.

	// Limit is the executionTimeout or sla.maxRuntimeSeconds of one attempt, or 0 if neither is set.
	Limit       time.Duration
	Retries     int           // Retries is 0 if the job is retried without limit.
	RetryDelays time.Duration // RetryDelays is the sum of the delays before those retries.
}

// Period returns the grace period.
func (g GraceInput) Period() time.Duration {
	return max(min(cmp.Or(g.Interval, maxInterval), maxInterval), g.allowance())
}

// allowance returns the part of the grace period that does not depend on the schedule.
func (g GraceInput) allowance() time.Duration {
	usual := maxInterval
	if g.Measured {
		usual = slowFactor * g.Longest
	}
	attempts := float64(g.Retries+1)*float64(max(g.Limit, g.Longest)) + float64(g.RetryDelays)
	return max(usual, time.Duration(min(attempts, math.MaxInt64/2)))
}

// graceOf collects the input of a firing's grace period from the job and its recent runs.
func (e *evaluator) graceOf(firing time.Time) GraceInput {
	g := e.runTimesOf(e.Firings.Ended)
	if next := e.nextFiring(firing); !next.IsZero() {
		g.Interval = next.Sub(firing)
	}
	return g
}

// runTimesOf returns the input of a grace period without the interval.
func (e *evaluator) runTimesOf(ended []*history.Run) GraceInput {
	g := GraceInput{Limit: e.Definition.timeLimit(), RetryDelays: e.Definition.Retry.TotalDelay()}
	g.Retries = max(0, e.Definition.Retry.Maximum)
	if e.Definition.Sensor || e.Definition.Polls { // Each poll is a sign of life, so only the delay before the next poll matters.
		g.Retries, g.RetryDelays = 1, 2*e.Definition.Retry.MaximumDelay
	}
	for _, run := range slices.Backward(ended) {
		took, known := run.Duration()
		counts := !g.Measured || e.now.Sub(run.FinishedAt) <= RunTimeWindow // The newest success always counts.
		if succeeded(run) && known && counts {
			g.Longest = max(g.Longest, took)
			g.Measured = true
		}
	}
	return g
}

// beyondGrace describes a firing that has waited for longer than its grace period. It returns nil
// while the firing is within that period.
func (e *evaluator) beyondGrace(firing time.Time, waited time.Duration) *Outstanding {
	grace := e.graceOf(firing)
	if waited <= grace.Period() || !e.hasDetails() {
		return nil
	}
	switch archived := e.Details.LongestSuccess; {
	case !grace.Measured:
	case archived == nil: // The archive is read only now, because that is slow.
		e.needs = NeedsLongestSuccess
	default:
		grace.Longest = max(grace.Longest, *archived)
	}
	if waited <= grace.Period() {
		return nil
	}
	return &Outstanding{Firing: firing.UTC(), Waited: waited, Grace: grace.Period()}
}
