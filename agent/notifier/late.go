package notifier

import (
	"slices"

	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/jobspec"
	"github.com/yacron2/yacron2/scheduler/report"
)

// addCausingRun adds the run that is behind an exceeded limit to its report: one that has failed, or that takes too long.
func (r Sender) addCausingRun(out *report.Report, job *jobspec.Job, hooks *report.Hooks, id string) {
	out.RunID = id
	out.URL = r.link("job", job.Name, "run", id)
	runs := r.History.ClusterRuns(job.Name, 2*history.DefaultLimits().RunsPerJob) // this node's and the others'
	i := slices.IndexFunc(runs, func(ended history.Run) bool { return ended.ID == id })
	if i < 0 || runs[i].Outcome == history.Success {
		return
	}
	failed := runs[i]
	out.ExitCode = failed.ExitCode
	out.Cause = out.FailReason + ". The last run"
	if failed.Node != "" {
		out.Cause += ", on " + failed.Node
	}
	out.Cause += ": " + failed.Cause()
	out.ErrorLine = failed.ErrorLine
	addOutput(out, job, hooks, r.lastOutput(job.Name, id, job.SaveLimit, job.SaveBytes()))
}
