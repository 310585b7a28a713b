package scheduler

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/yacron2/yacron2/core"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/jobspec"
)

// This file gives a granted run the values of its parameters. Package core has decided which records count.

// supplyValues completes the parameters and the record of a granted instance. If a value is unknown or invalid, the
// instance fails without starting.
func (s *supervisor) supplyValues(inst *instance, g core.Start) {
	if len(inst.job.Parameters) == 0 {
		return
	}
	var values history.RunValues
	var inheritErr error
	if g.Origin == core.Manual {
		values = *inst.record.RecordedValues()
		s.rememberForPolls(inst, g)
	} else if g.Firing != 0 && g.Asked != 0 {
		values, inheritErr = s.inheritValues(inst, g)
	}

	values.Received = make(map[string]string)
	receiveErr := s.receiveValues(inst, g.Sources)
	for _, v := range inst.received {
		values.Received[v.Key] = v.Value
	}
	inst.record.Values = values.Fitted()
	if err := cmp.Or(inheritErr, receiveErr); err != nil {
		inst.valueError = err.Error()
		inst.record.PollUntil = time.Time{}
		s.preventRetry(inst)
	}
}

// roundStart identifies a manual start in a round. Its fields are as in core.Start.
type roundStart struct{ firing, asked core.Time }

// rememberForPolls keeps the values of a manual start that its record cannot carry, for the further polls on this node.
func (s *supervisor) rememberForPolls(inst *instance, g core.Start) {
	e, open := inst.tracked, s.loop.Rounds(g.Chain)
	maps.DeleteFunc(e.unrecorded, func(start roundStart, _ []jobspec.EnvVar) bool { return open.At(start.firing) == nil })
	if inst.job.Poll == nil || g.Firing == 0 || len(inst.record.RecordedValues().Unknown) == 0 {
		return
	}
	if e.unrecorded == nil {
		e.unrecorded = make(map[roundStart][]jobspec.EnvVar)
	}
	e.unrecorded[roundStart{g.Firing, g.Asked}] = inst.parameters
}

// inheritValues gives a poll, or a step of a repeated round, the values that a user has set for the job in that round.
func (s *supervisor) inheritValues(inst *instance, g core.Start) (history.RunValues, error) {
	e, job := inst.tracked, inst.job
	last := s.plan.lastStart(e, inst.record.Firing)
	continuesStart := last != nil && last.Repeat.Equal(inst.record.Repeat)
	var earlier history.RunValues
	switch {
	case job.Poll != nil && g.Attempt > 1 && !continuesStart:
		earlier.Unknown = []string{history.AllUnknown}
	case last != nil:
		earlier = *last.RecordedValues()
	}

	values := history.RunValues{Set: make(map[string]string)}
	remembered := e.unrecorded[roundStart{g.Firing, g.Asked}]
	var missing []string
	for _, p := range job.Parameters {
		value, isSet := earlier.Set[p.Name]
		i := slices.IndexFunc(remembered, func(v jobspec.EnvVar) bool { return v.Key == p.Name })
		switch {
		case p.From != "" && !continuesStart: // The source has run again.
		case isSet:
			inst.parameters = append(inst.parameters, p.Variable(value))
			values.Set[p.Name] = value
		case !needsValueAgain(&p, &earlier):
		case i >= 0:
			inst.parameters = append(inst.parameters, remembered[i])
			values.Unknown = append(values.Unknown, p.Name)
		default:
			missing = append(missing, p.Name)
		}
	}
	values.Unknown = append(values.Unknown, missing...)
	if len(missing) > 0 {
		return values, unknownValuesError(missing)
	}
	return values, nil
}

// receiveValues sets the parameters that come from earlier jobs, and checks that no required parameter lacks a value.
func (s *supervisor) receiveValues(inst *instance, sources []core.Source) error {
	for _, p := range inst.job.Parameters {
		if i := slices.IndexFunc(inst.parameters, func(v jobspec.EnvVar) bool { return v.Key == p.Name }); i >= 0 {
			if err := p.Check(inst.parameters[i].Value); err != nil { // The job may have changed since the value was set.
				return err
			}
			continue
		}
		var source core.Source
		if i := slices.IndexFunc(sources, func(s core.Source) bool { return s.Job == p.From }); i >= 0 {
			source = sources[i]
		}
		value, found, err := s.valueFrom(source, p.Name)
		switch {
		case err != nil:
			return fmt.Errorf("the value of %s is not known, because %w", p.Name, err)
		case found && (value != "" || !p.Required): // As in a manual start, a required value must not be empty.
			if err := p.Check(value); err != nil {
				return fmt.Errorf("the value from %s is not valid: %w; %s", p.From, err, howToRepeat(p.From))
			}
			inst.received = append(inst.received, p.Variable(value))
		case p.Required && p.From != "":
			return fmt.Errorf("%s is required, and %s has no such value in this round; %s", p.Name, p.From, howToRepeat(p.From))
		case p.Required:
			return fmt.Errorf("%s is required, and was not set", p.Name)
		}
	}
	return nil
}

// howToRepeat is the advice for a bad value. A repeat of the step alone would get the same value again.
func howToRepeat(source string) string {
	return "to get a new value, add -from " + source + " to chain retry"
}

// valueFrom returns the value that a source has written, or else the value of the source's parameter with that name.
func (s *supervisor) valueFrom(source core.Source, name string) (value string, found bool, err error) {
	if source.Status == core.DidNotRun {
		return "", false, nil
	}
	if source.Status == core.NeverKnown {
		return "", false, fmt.Errorf("the run of %s was lost or replaced", source.Job)
	}
	e := s.plan.recorded(source.Job)
	record := s.plan.runWithID(e, source.Record)
	if record == nil {
		return "", false, fmt.Errorf("the record of %s has not reached this node within ten minutes", source.Job)
	}
	values := record.RecordedValues()
	if value, found := values.All()[name]; found {
		return value, true, nil
	}
	p := e.lastJob.Parameter(name)
	switch {
	case p == nil:
		return "", false, nil
	case values.IsUnknown(name) || p.From != "" && values.Partial:
		return "", false, fmt.Errorf("%s was started with a value that is secret or too large to pass on", source.Job)
	}
	return p.Default, p.Default != "", nil
}
