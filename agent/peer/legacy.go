package peer

import (
	"fmt"
	"slices"

	"github.com/yacron2/yacron2/agent/apply"
	"github.com/yacron2/yacron2/scheduler/history"
)

// legacyApplyReply stands in for the reply of a node before version 0.3, which has no apply.
func legacyApplyReply(node string, q apply.Request) (apply.Reply, error) {
	if q.Update {
		return apply.Reply{}, fmt.Errorf("node %s runs a version that does not support yacron2 apply", node)
	}
	return apply.Reply{Error: "it runs a version of yacron2 that does not support apply"}, nil
}

// legacyOutputPage stands in for the reply of a node before version 0.3. That keeps only the last lines of a run, and
// the history has those once the run has ended.
func legacyOutputPage(run history.Run) (OutputPage, error) {
	if run.Outcome == "" {
		return OutputPage{}, fmt.Errorf("node %s runs a version that keeps only the last lines of a run's output", run.Node)
	}
	return OutputPage{Ended: true}, nil
}

// dropLegacyMatches removes the lines of jobs that were not asked for. Nodes before version 0.3 search all jobs.
func dropLegacyMatches(found []Found, among JobPatterns) []Found {
	return slices.DeleteFunc(found, func(f Found) bool { return !among.Match(f.Job) })
}
