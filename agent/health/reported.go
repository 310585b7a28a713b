package health

import (
	"slices"

	"github.com/yacron2/yacron2/api"
)

// This file finds the problems that are also reported in a different way than through onProblem.

// hookReports reports whether a hook of the job or cron mail reports a run that has not succeeded.
func (s subject) hookReports(run *api.Run) bool {
	reported := s.Definition.Reported
	switch run.Outcome {
	case api.OutcomeFailure:
		return reported.Failures || reported.Output && run.OutputLines > 0
	case api.OutcomeLost:
		return reported.Failures
	}
	return false
}

func (s subject) isReportedByHook(f *condition) bool {
	switch {
	case f.Code == api.CodeUndone: // A hook has reported the failure, but not that it still counts.
		return false
	case f.Kind == api.ConditionMissed:
		return s.Definition.Reported.Misses
	case f.Code == api.CodeSLA:
		return s.Definition.Reported.Limits
	}
	return f.reported
}

// IsCheckOfOnTrouble reports whether cluster.onTrouble covers the problem.
func (p *Problem) IsCheckOfOnTrouble() bool {
	checks := []string{CodeNoQuorum, CodeConflict, CodeJobsDiffer, CodeNoDataDir, CodeCertificate, CodeDisk, api.CodeMemberMissing}
	return p.Kind == api.KindTrouble && slices.Contains(checks, p.Code)
}
