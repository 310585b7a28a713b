package scheduler

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/yacron2/yacron2/core"
	"github.com/yacron2/yacron2/internal/lists"
	"github.com/yacron2/yacron2/internal/timing"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/jobspec"
	"github.com/yacron2/yacron2/scheduler/ledger"
)

// prepareValues does the slow parts of a manual start. It recalls the records that the start needs, and
// returns the secrets that its record must not contain. It releases mu temporarily.
func (s *manualStarts) prepareValues(ctx context.Context, name string, q core.Request) (secrets []string) {
	e := s.plan.configured(name)
	if e == nil {
		return nil
	}
	job := e.job
	hasParameters := len(job.Parameters) > 0
	needsRecords := q.Again && (e.chained() || !firesAt(job, timeOf(q.Firing)))
	if q.Action == core.Backfill && (hasParameters || needsRecords) {
		s.runs.recallRound(ctx, name, timeOf(q.Firing))
	}
	if !hasParameters {
		return nil
	}
	s.mu.unlocked(func() { secrets = (&activeRun{job: job}).secrets(nil) })
	return secrets
}

// parametersFor returns the variables that a manual start sets. A repeat also gets the firing's own values.
func (s *manualStarts) parametersFor(e *trackedJob, q core.Request, given map[string]string) ([]jobspec.EnvVar, error) {
	values := make(map[string]string)
	maps.Copy(values, given)
	var unknown []string
	if q.Again {
		earlier := s.plan.valuesToRepeat(e, timeOf(q.Firing))
		for _, p := range e.job.Parameters {
			_, isGiven := values[p.Name]
			value, wasSet := earlier.Set[p.Name]
			switch {
			case isGiven:
			case wasSet:
				values[p.Name] = value
			case needsValueAgain(&p, earlier):
				unknown = append(unknown, p.Name)
			}
		}
	}
	if len(unknown) > 0 {
		return nil, unknownValuesError(unknown)
	}
	return parameterValues(e.job, values, q.Firing != 0)
}

// isTrial reports whether a manual start with some values is a trial.
func (p *jobTable) isTrial(e *trackedJob, q core.Request, values *history.RunValues) bool {
	at := timeOf(q.Firing)
	if q.Action == core.StartJob { // The start stands in for the newest firing, unless the job is never due.
		return !e.job.Schedule.Manual() && !ledger.HasOwnValues(e.job, values, p.ownStart(e, p.lastFiringRun(e)))
	}
	earlier := p.ownStart(e, at)
	beginsRound := earlier == nil && !e.job.IsStep() && !p.pastRound(e.chain, at).Of(e.name).WasDue()
	return !beginsRound && !ledger.HasOwnValues(e.job, values, earlier)
}

// lastFiringRun returns the newest firing for which a job has a recent run, or the zero time.
func (p *jobTable) lastFiringRun(e *trackedJob) (newest time.Time) {
	p.history.VisitRuns(e.name, p.nodeFilter(e.job), func(r *history.Run) { newest = timing.Later(newest, r.Firing) })
	return newest
}

// ownStart returns the last start of a job for a firing that was not a trial, or nil.
func (p *jobTable) ownStart(e *trackedJob, at time.Time) *history.Run {
	starts := p.starts(e, at)
	if at.IsZero() || len(starts) == 0 || e.chain == nil {
		return nil
	}
	if starts = slices.DeleteFunc(starts, p.pastRound(e.chain, at).Of(e.name).IsTrial); len(starts) == 0 {
		return nil
	}
	return slices.MaxFunc(starts, history.CompareAttempts)
}

// valuesToRepeat returns the values with which a job was last started in a round, apart from trials.
func (p *jobTable) valuesToRepeat(e *trackedJob, at time.Time) *history.RunValues {
	last := p.ownStart(e, at)
	newest := p.history.Attempt(e.name, at, p.nodeFilter(e.job))
	isInferredRepeat := newest != nil && newest.Inferred && !newest.RepeatedAt.IsZero() && !newest.Trial
	startIsUnrecorded := isInferredRepeat && (last == nil || newest.RepeatedAt.After(last.RepeatedAt))
	switch {
	case startIsUnrecorded, last == nil && beganManualRound(e.job, at):
		return &history.RunValues{Unknown: []string{history.AllUnknown}}
	case last == nil:
		return new(history.RunValues)
	}
	return last.RecordedValues()
}

// beganManualRound reports whether a job is a first job of a round that a user has started.
func beganManualRound(job *jobspec.Job, at time.Time) bool { return !job.IsStep() && !firesAt(job, at) }

// HasSetValues reports whether a user may have set parameters of a job in a round.
func (cs Chains) HasSetValues(job string, at time.Time) bool {
	cs.mu.Lock()
	defer cs.mu.Unlock()
	e := cs.plan.configured(job)
	if e == nil || len(e.job.Parameters) == 0 {
		return false
	}
	values := cs.plan.valuesToRepeat(e, at)
	mayBeDropped := !cs.plan.history.RunsSince(job).Before(at)
	return len(values.Set)+len(values.Unknown) > 0 || mayBeDropped
}

// needsValueAgain reports whether the user must set a parameter again for a repeat, because the
// record lacks its value. If nothing is known about the start, a parameter that has a source gets
// its value from that source.
func needsValueAgain(p *jobspec.Parameter, earlier *history.RunValues) bool {
	return earlier.IsUnknown(p.Name) && (p.From == "" || slices.Contains(earlier.Unknown, p.Name))
}

func unknownValuesError(names []string) error {
	return &jobspec.ParameterError{Reason: fmt.Sprintf("the run was started with a value for %s that is secret or no longer known: set it again, as in -set %s=VALUE",
		strings.Join(names, ", "), names[0])}
}

// unreceivedError refuses a manual start whose sources lack a record. set holds the parameters of the start.
func unreceivedError(j *jobspec.Job, set []jobspec.EnvVar) error {
	sources := j.Sources(set...)
	i := slices.IndexFunc(j.Parameters, func(p jobspec.Parameter) bool { return slices.Contains(sources, p.From) })
	return &jobspec.ParameterError{Reason: fmt.Sprintf("this node lacks the values of %s in that round: try again later, or set them, as in -set %s=VALUE",
		strings.Join(sources, " or "), j.Parameters[max(0, i)].Name)}
}

// recordedParameters returns history.Run.Values for a manual start. Values that contain a secret are unknown.
func recordedParameters(parameters []jobspec.EnvVar, secrets []string) *history.RunValues {
	secrets = slices.Clone(secrets)
	for _, v := range parameters {
		secrets = append(secrets, v.Masked()...)
	}
	values := history.RunValues{Set: make(map[string]string)}
	for _, v := range parameters {
		if maskedVariable(v, secrets) == v.Key+"="+v.Value {
			values.Set[v.Key] = v.Value
		} else {
			values.Unknown = append(values.Unknown, v.Key)
		}
	}
	return values.Fitted()
}

// UnrecordedValues returns the parameters of a job whose given values the record of a run would not keep, because they are
// secret or too large.
func UnrecordedValues(job *jobspec.Job, values map[string]string) []string {
	var set []jobspec.EnvVar
	for _, p := range job.Parameters {
		if value, isGiven := values[p.Name]; isGiven {
			set = append(set, p.Variable(value))
		}
	}
	recorded := recordedParameters(set, (&activeRun{job: job}).secrets(nil))
	return lists.Map(slices.DeleteFunc(set, func(v jobspec.EnvVar) bool { return !recorded.IsUnknown(v.Key) }), func(v jobspec.EnvVar) string { return v.Key })
}

// parameterValues checks the values of a start, and returns their variables in the order of the job's parameters.
// inRound says that earlier jobs can supply parameters.
func parameterValues(j *jobspec.Job, values map[string]string, inRound bool) (set []jobspec.EnvVar, err error) {
	if err := j.CheckParameterSize(values); err != nil {
		return nil, err
	}
	var names []string
	for _, p := range j.Parameters {
		names = append(names, p.Name)
		value, ok := values[p.Name]
		if !ok {
			continue
		}
		if err := p.Check(value); err != nil {
			return nil, &jobspec.ParameterError{Reason: err.Error()}
		}
		set = append(set, p.Variable(value))
	}
	if len(values) > 0 && len(names) == 0 {
		return nil, &jobspec.ParameterError{Reason: "the job has no parameters"}
	}
	for name := range values {
		if !slices.Contains(names, name) {
			return nil, &jobspec.ParameterError{Reason: fmt.Sprintf("the job has no parameter %s: it has %s", name, strings.Join(names, ", "))}
		}
	}
	return set, j.CheckRequired(values, inRound)
}

// parameterNotes returns the values that were set for a run, as its record shows them. Secrets are masked
// regardless of Job.MaskSecrets, because every node and every reader can see the record. mu is not held.
func (active *activeRun) parameterNotes() (notes []string) {
	if len(active.parameters) == 0 {
		return nil
	}
	secrets := active.secrets(nil)
	for _, v := range active.parameters {
		notes = append(notes, "started with "+maskedVariable(v, secrets))
	}
	return notes
}
