package scheduler

import (
	"context"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// Parameter is a variable of a job's environment that can be set when the job is started manually. Other runs
// use the default.
type Parameter struct {
	Name        string
	Default     string
	Description string
	Pattern     *regexp.Regexp // the result of WholeMatch; nil allows any value
	Values      []string       // the allowed values; an empty list allows any value
	Secrecy     Secrecy        // copied from the variable that the parameter overrides
}

// WholeMatch compiles a regular expression, anchored so that it must match the whole value.
func WholeMatch(expression string) (*regexp.Regexp, error) {
	if _, err := regexp.Compile(expression); err != nil {
		return nil, err
	}
	return regexp.Compile("^(?:" + expression + ")$")
}

// Expression returns the expression of the pattern, "" for none.
func (p *Parameter) Expression() string {
	if p.Pattern == nil {
		return ""
	}
	return strings.TrimSuffix(strings.TrimPrefix(p.Pattern.String(), "^(?:"), ")$")
}

// Variable returns the variable that gives the parameter a value.
func (p *Parameter) Variable(value string) EnvVar {
	return EnvVar{Key: p.Name, Value: value, Secrecy: p.Secrecy}
}

// Secret reports whether the parameter has a default that must not be shown.
func (p *Parameter) Secret() bool {
	return len(p.Values) == 0 && p.Default != "" && len(p.Variable(p.Default).Secrets()) > 0
}

// Check returns an error if the value is not valid for the parameter.
func (p *Parameter) Check(value string) error {
	shown := strconv.Quote(value)
	if len(p.Variable(value).Secrets()) > 0 {
		shown = "this value"
	}
	switch {
	case strings.Contains(value, "\x00"):
		return fmt.Errorf("%s must not contain a NUL character", p.Name)
	case len(p.Values) > 0 && !slices.Contains(p.Values, value):
		return fmt.Errorf("%s must be one of %s, not %s", p.Name, strings.Join(p.Values, ", "), shown)
	case p.Pattern != nil && !p.Pattern.MatchString(value):
		return fmt.Errorf("%s must match %s, and %s does not", p.Name, p.Expression(), shown)
	}
	return nil
}

// ParameterError says why a job cannot be started with the given parameters.
type ParameterError struct{ Reason string }

func (e *ParameterError) Error() string { return e.Reason }

// parametersKey is the context key of WithParameters.
type parametersKey struct{}

// WithParameters returns a context for StartJob, StartFiring and StartRound with values for parameters of the
// job. These methods return a *ParameterError if the values are not valid for the job.
func WithParameters(ctx context.Context, values map[string]string) context.Context {
	return context.WithValue(ctx, parametersKey{}, values)
}

// MaxParameterBytes limits the total size of the parameter names and values in one start. It is half of what
// Linux allows for one variable, and fits into a request to another node. Values that equal their default do
// not count.
const MaxParameterBytes = 64 << 10

// CheckParameterSize returns a *ParameterError if the values exceed MaxParameterBytes.
func (j *Job) CheckParameterSize(values map[string]string) error {
	size := 0
	for name, value := range values {
		size += len(name) + len(value)
	}
	for _, p := range j.Parameters {
		if value, ok := values[p.Name]; ok && value == p.Default {
			size -= len(p.Name) + len(value)
		}
	}
	if size > MaxParameterBytes {
		return &ParameterError{fmt.Sprintf("the parameters have %d bytes, and the limit is %d: pass larger data in a file", size, MaxParameterBytes)}
	}
	return nil
}

// parameterValues returns the variables that a context sets for a run of the job, in the order of its parameters.
func (j *Job) parameterValues(ctx context.Context) (set []EnvVar, err error) {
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
			return nil, &ParameterError{err.Error()}
		}
		set = append(set, p.Variable(value))
	}
	if len(values) > 0 && len(names) == 0 {
		return nil, &ParameterError{"the job has no parameters"}
	}
	for name := range values {
		if !slices.Contains(names, name) {
			return nil, &ParameterError{fmt.Sprintf("the job has no parameter %s: it has %s", name, strings.Join(names, ", "))}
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
		notes = append(notes, "started with "+v.masked(secrets))
	}
	return notes
}
