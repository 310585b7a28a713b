package metrics

import (
	"slices"
	"time"

	"github.com/yacron2/yacron2/scheduler"
	"github.com/yacron2/yacron2/scheduler/history"
)

// countedOutcomes are the outcomes of runs that are counted.
var countedOutcomes = [...]history.Outcome{history.Cancelled, history.Failure, history.Success}

// jobCounts holds the counters of one job.
type jobCounts struct {
	runs          [len(countedOutcomes)]uint64
	retries       uint64
	permanent     uint64 // failures without a retry left
	startFailures uint64
	missed        map[string]uint64 // firings by reason

	buckets  []uint64 // runs up to each bound, and above the one before
	timed    uint64
	duration float64 // seconds in all

	lastSuccess, lastFailure time.Time
}

func newJobCounts(bounds int) *jobCounts { return &jobCounts{buckets: make([]uint64, bounds)} }

// observe counts an event of the job. isResult says that the event's run has become the job's latest result.
func (c *jobCounts) observe(e scheduler.Event, isResult bool, bounds []float64) {
	switch e.Kind {
	case scheduler.RunStarted, scheduler.StartFailed:
		if isPoll := e.Job != nil && e.Job.Poll != nil; e.Trigger == scheduler.TriggerRetry && !isPoll {
			c.retries++
		}
		if e.Kind == scheduler.StartFailed {
			c.startFailures++
		}
	case scheduler.RunFinished, scheduler.RunAbandoned:
		if e.Run != nil && !e.Run.IsAside() {
			c.recorded(e.Run, bounds)
		}
		if isResult {
			c.updateLast(e.Run)
		}
		if e.Permanent {
			c.permanent++
		}
	case scheduler.FiringMissed:
		if c.missed == nil {
			c.missed = make(map[string]uint64)
		}
		c.missed[e.Missed.Code] += uint64(max(1, e.Missed.Count))
	}
}

// recorded counts a run that entered the history.
func (c *jobCounts) recorded(r *history.Run, bounds []float64) {
	if i := slices.Index(countedOutcomes[:], r.Outcome); i >= 0 {
		c.runs[i]++
	}
	took, ok := r.Duration()
	if !ok {
		return
	}
	c.timed++
	c.duration += took.Seconds()
	if i, _ := slices.BinarySearch(bounds, took.Seconds()); i < len(bounds) {
		c.buckets[i]++
	}
}

// updateLast updates the time of the last success or failure with a run that has been the job's latest result.
func (c *jobCounts) updateLast(r *history.Run) {
	switch {
	case r.Outcome == history.Success && r.FinishedAt.After(c.lastSuccess):
		c.lastSuccess = r.FinishedAt
	case r.Outcome == history.Failure && r.FinishedAt.After(c.lastFailure):
		c.lastFailure = r.FinishedAt
	}
}
