package scheduler

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/yacron2/yacron2/scheduler/jobspec"
)

// parametersKey is the context key of WithParameters.
type parametersKey struct{}

// WithParameters returns a context for StartJob, StartFiring and StartRound with values for parameters of the
// job. These methods return a *jobspec.ParameterError if the values are not valid for the job.
func WithParameters(ctx context.Context, values map[string]string) context.Context {
	return context.WithValue(ctx, parametersKey{}, values)
}

// parameterValues returns the variables that a context sets for a run of the job, in the order of its parameters.
func parameterValues(ctx context.Context, j *jobspec.Job) (set []jobspec.EnvVar, err error) {
	values, _ := ctx.Value(parametersKey{}).(map[string]string)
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
	return set, nil
}

// parameterNotes returns the values that were set for a run, as its record shows them. Secrets are masked
// regardless of Job.MaskSecrets, because every node and every reader can see the record. mu is not held.
func (inst *instance) parameterNotes() (notes []string) {
	if len(inst.parameters) == 0 {
		return nil
	}
	secrets := inst.secrets(nil)
	for _, v := range inst.parameters {
		notes = append(notes, "started with "+maskedVariable(v, secrets))
	}
	return notes
}
