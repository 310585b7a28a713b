package notifier

import (
	"slices"

	"github.com/yacron2/yacron2/scheduler/jobspec"
	"github.com/yacron2/yacron2/scheduler/report"
	"github.com/yacron2/yacron2/scheduler/run"
)

// addOutput adds the output of a run to a report for some hooks.
func addOutput(out *report.Report, job *jobspec.Job, hooks *report.Hooks, result *run.Result) {
	out.Stderr = reportOutput(result.Stderr)
	switch {
	case !job.OnlyStoresStdout():
		out.Stdout = reportOutput(result.Stdout)
	case hooks.NamesStdout():
		out.StoredStdout = reportOutput(result.Stdout)
	}
}

func reportOutput(s run.Stream) report.Output {
	return report.Output{Captured: s.Captured, Text: s.Text}
}

// lastOutput returns the last lines of a run on any node, within the limits of run.Retain.
func (r Sender) lastOutput(job, id string, saveLimit, saveBytes int) *run.Result {
	lines, _ := r.History.Output(job, id) // a report without output is better than none
	return run.Retain(slices.Values(lines), saveLimit, saveBytes)
}
