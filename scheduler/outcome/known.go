package outcome

import (
	"time"

	"github.com/yacron2/yacron2/core"
	"github.com/yacron2/yacron2/scheduler/history"
)

// Known is what the history of a node has about an outcome.
type Known struct {
	// Attempt is the record of that very attempt, and Newest that of the newest one for its firing. Either may be nil.
	Attempt, Newest *history.Run
	// Recent has the job's ended runs, oldest first. It is left out if Attempt has the final word.
	Recent []history.Run
}

// LookUp collects what a history has about an outcome. node is the name of its node, and scope is Job.Scope.
func LookUp(h *history.DB, o core.Outcome, node, scope string) Known {
	if core.LaneOf(o.Chain) == core.Shared {
		node = ""
	}
	known := Known{
		Attempt: h.RecordOf(o.Job, o.Firing.UTC(), o.Asked.UTC(), o.Attempt, node),
		Newest:  h.Attempt(o.Job, o.Firing.UTC(), scope),
	}
	switch {
	case known.Attempt != nil && known.Attempt.Certainty() >= history.ResultAgreed:
	case node == "":
		known.Recent = h.ClusterRuns(o.Job, history.DefaultLimits().RunsPerJob)
	default:
		known.Recent = h.Runs(o.Job) // The runs of other nodes do not displace these.
	}
	return known
}

// hasDroppedRunOf reports whether newer runs have displaced that of a firing.
func (k Known) hasDroppedRunOf(firing time.Time) bool {
	return len(k.Recent) == history.DefaultLimits().RunsPerJob && k.Recent[0].Firing.After(firing)
}
