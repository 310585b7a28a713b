package scheduler

import (
	"context"
	"encoding/json"
	"maps"
	"slices"

	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/jobspec"
	"github.com/yacron2/yacron2/scheduler/run"
)

// Before each part of a run starts, the agent stores how far the run has come. A run whose command may have started stays
// in progress until its cleanup has ended, whatever happens to the agent; see history.RunParts.

// startPart implements partRunner.
func (s *supervisor) startPart(active *activeRun, part history.Part) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if active.parts.isInherited {
		active.restoreValues()
	}
	active.parts.Current, active.parts.isInherited = part, false
	s.startWatched(active, false)
}

// awaitPart implements partRunner.
func (s *supervisor) awaitPart(active *activeRun) bool {
	if s.handedOver(active) {
		return false
	}
	if active.process != nil {
		<-active.process.Done()
	}
	return true
}

// storeParts records that the current part is about to start. mu is not held.
func (s *supervisor) storeParts(active *activeRun) {
	parts := &active.parts.RunParts
	if parts.Current == history.CommandPart && active.job.HasCleanup() {
		parts.Cleanup, _ = json.Marshal(active.job.StoredCleanup()) // Encoding numbers and text cannot fail.
	}
	s.history.LocalKV.SetParts(active.record.ID, parts)
	if followsCondition := parts.Current == history.CommandPart && active.process != nil; followsCondition {
		// Remove the condition's process from the record, so that the next agent searches for the command's process after a
		// crash.
		r := active.record
		r.Process = nil
		s.outcomes.logHistoryError(active.job, s.history.AddStarted(r))
	}
	ctx, cancel := context.WithTimeout(context.Background(), journalWait)
	defer cancel()
	if err := s.history.AddStarting(ctx, nil, parts.Cleanup != nil); err != nil {
		s.log.Warn("starting a part of a run before it is recorded on disk: a crash now could lose the cleanup", "job", active.job.Name, "error", err)
	}
}

// forgetParts removes what storeParts has stored, once the run is recorded.
func (s *supervisor) forgetParts(active *activeRun) {
	if active.parts != nil {
		s.history.LocalKV.SetParts(active.record.ID, nil)
		active.parts.log.End()
	}
}

// forgetPartsOfOthers removes the stored parts of the runs that have ended.
func (s *supervisor) forgetPartsOfOthers(stored map[string]*history.RunParts, inProgress []string) {
	for id := range stored {
		if !slices.Contains(inProgress, id) {
			s.history.LocalKV.SetParts(id, nil)
		}
	}
}

// inheritParts lets an adopted run continue with the parts that the earlier agent has left.
func (active *activeRun) inheritParts(r HandedRun) {
	if r.Parts == nil {
		return
	}
	active.parts = &runParts{RunParts: *r.Parts, log: run.NewLog(), isInherited: true, followsCrash: r.Process == nil}
	var cleanup jobspec.StoredCleanup
	if json.Unmarshal(r.Parts.Cleanup, &cleanup) == nil {
		active.job = active.job.WithCleanup(cleanup)
	} else if r.Parts.Current != history.ConditionPart && active.job.HasCleanup() { // The job got its cleanup after the command had started.
		active.job = new(*active.job)
		active.job.Cleanup = jobspec.Command{}
	}
}

// restoreValues gives an adopted run its values again, for its next part. If the job's variables are no longer known, that part
// fails without starting, because a shell would replace them by nothing.
func (active *activeRun) restoreValues() {
	job, values := active.job, active.record.RecordedValues()
	switch {
	case job.OnFailure == UnknownHooks, job.Excluded, job.Approval:
		active.valueError = "the agent was restarted, and no longer has the job's variables"
	case job.DisabledReason != "":
		active.valueError = job.DisabledReason
	case values.Partial, active.parameters == nil && len(values.Unknown) > 0:
		active.valueError = "the agent was restarted, and the values of the run's parameters are not stored"
	case active.parameters == nil:
		active.parameters = variablesOf(values.Set)
	}
	active.received = variablesOf(values.Received)
}

func variablesOf(values map[string]string) (variables []jobspec.EnvVar) {
	for _, name := range slices.Sorted(maps.Keys(values)) {
		variables = append(variables, jobspec.EnvVar{Key: name, Value: values[name]})
	}
	return variables
}

// owesCleanup reports whether a run of an earlier agent has only its cleanup left. The job's next run waits for it.
func (active *activeRun) owesCleanup() bool {
	return active.isAdopted && active.part() == history.CleanupPart
}
