package scheduler

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/yacron2/yacron2/core"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/jobspec"
)

// This file gives a granted run the values of its parameters. Package core has decided which records count.

// supplyValues completes the parameters and the record of a granted run. If a value is unknown or invalid, the
// run fails without starting.
func (s *supervisor) supplyValues(active *activeRun, g core.Start) {
	inRound := g.Firing != 0 && active.tracked.chained()
	if len(active.job.Parameters) == 0 && !inRound {
		return
	}
	var values history.RunValues
	var inheritErr error
	if g.Kind == core.Manual {
		values = *active.record.RecordedValues()
		s.rememberForPolls(active, g)
	} else if g.Firing != 0 && g.RequestedAt != 0 && len(active.job.Parameters) > 0 {
		values, inheritErr = s.inheritValues(active, g)
	}

	receiveErr := s.receiveValues(active, g, &values)
	if inRound {
		values.Defaults = active.defaults()
		values.Collected, values.Uncollected = active.job.IsSource, !active.job.IsSource
	}
	active.record.Values = values.Fitted()
	if err := cmp.Or(inheritErr, receiveErr); err != nil {
		active.valueError = err.Error()
		active.record.PollUntil = time.Time{}
		s.preventRetry(active)
	}
}

// defaults returns history.RunValues.Defaults.
func (active *activeRun) defaults() (defaults map[string]string) {
	for _, p := range active.job.Parameters {
		hasValue := slices.ContainsFunc(slices.Concat(active.parameters, active.received), func(v jobspec.EnvVar) bool { return v.Key == p.Name })
		if hasValue || p.Default == "" || p.Secret() {
			continue
		}
		if defaults == nil {
			defaults = make(map[string]string)
		}
		defaults[p.Name] = p.Default
	}
	return defaults
}

// roundStart identifies a manual start in a round. Its fields are as in core.Start.
type roundStart struct{ firing, requestedAt core.Time }

// rememberForPolls keeps the values of a manual start that cannot be stored in its record, so that
// later polls on this node can use them.
func (s *supervisor) rememberForPolls(active *activeRun, g core.Start) {
	e, open := active.tracked, s.loop.Rounds(g.Chain)
	maps.DeleteFunc(e.unrecorded, func(start roundStart, _ []jobspec.EnvVar) bool { return open.At(start.firing) == nil })
	if active.job.Poll == nil || g.Firing == 0 || len(active.record.RecordedValues().Unknown) == 0 {
		return
	}
	if e.unrecorded == nil {
		e.unrecorded = make(map[roundStart][]jobspec.EnvVar)
	}
	e.unrecorded[roundStart{g.Firing, g.RequestedAt}] = active.parameters
}

// inheritValues gives a job the values that a user has set for it in a round. The job is a poll, a step of a repeated round, or
// a first job whose own start did not happen.
func (s *supervisor) inheritValues(active *activeRun, g core.Start) (history.RunValues, error) {
	e, job := active.tracked, active.job
	last := s.plan.lastStart(e, active.record.Firing)
	continuesStart := last != nil && last.RepeatedAt.Equal(active.record.RepeatedAt)
	if !continuesStart {
		last = s.plan.ownStart(e, active.record.Firing)
	}
	var earlier history.RunValues
	switch {
	case job.Poll != nil && g.Attempt > 1 && !continuesStart:
		earlier.Unknown = []string{history.AllUnknown}
	case last != nil:
		earlier = *last.RecordedValues()
	case beganManualRound(job, active.record.Firing):
		// Only the request for this first job had its values, and that request was lost.
		earlier.Unknown = []string{history.AllUnknown}
	}

	values := history.RunValues{Set: make(map[string]string)}
	remembered := e.unrecorded[roundStart{g.Firing, g.RequestedAt}]
	var missing []string
	for _, p := range job.Parameters {
		value, isSet := earlier.Set[p.Name]
		i := slices.IndexFunc(remembered, func(v jobspec.EnvVar) bool { return v.Key == p.Name })
		switch {
		case p.From != "" && !continuesStart: // The source has run again.
		case isSet:
			active.parameters = append(active.parameters, p.Variable(value))
			values.Set[p.Name] = value
		case !needsValueAgain(&p, &earlier):
		case i >= 0:
			active.parameters = append(active.parameters, remembered[i])
			values.Unknown = append(values.Unknown, p.Name)
		default:
			missing = append(missing, p.Name)
		}
	}
	values.Unknown = append(values.Unknown, missing...)
	if len(missing) > 0 {
		return values, unknownValuesError(missing)
	}
	if wasWithdrawn := last != nil && last.StartedAt.IsZero() && last.Code == history.Requested; wasWithdrawn && !job.IsStep() {
		return values, errors.New("its start in this round was cancelled")
	}
	return values, nil
}

// receiveValues sets the parameters that come from earlier jobs, and checks that no required parameter lacks a value. It
// adds the result to values.
func (s *supervisor) receiveValues(active *activeRun, g core.Start, values *history.RunValues) error {
	values.Received = make(map[string]string)
	for _, p := range active.job.Parameters {
		if i := slices.IndexFunc(active.parameters, func(v jobspec.EnvVar) bool { return v.Key == p.Name }); i >= 0 {
			if err := p.Check(active.parameters[i].Value); err != nil { // The job may have changed since the value was set.
				values.Missing = p.Name
				return err
			}
			continue
		}
		value, err := s.valueFrom(g, p.From, p.Name)
		switch {
		case errors.Is(err, errNotRecorded):
			values.Missing = p.Name
			return fmt.Errorf("the value of %s is %w; set it, as in -set %s=VALUE", p.Name, err, p.Name)
		case err != nil:
			return fmt.Errorf("the value of %s is not known, because %w", p.Name, err)
		case value.suits(&p):
			if err := p.Check(value.text); err != nil {
				values.BadSource = p.From
				return fmt.Errorf("the value from %s is not valid: %w; %s", p.From, err, howToRepeat(p.From))
			}
			active.received = append(active.received, p.Variable(value.text))
			values.Received[p.Name] = value.text
		case p.NeedsValue() && p.From != "":
			values.BadSource = p.From
			return fmt.Errorf("%s is required, and %s has no such value in this round; %s", p.Name, p.From, howToRepeat(p.From))
		case p.Required:
			values.Missing = p.Name
			return fmt.Errorf("%s is required, and was not set", p.Name)
		}
	}
	return nil
}

// howToRepeat is the advice for a bad value. A repeat of the step alone would get the same value again.
func howToRepeat(source string) string {
	return "to get a new value, add -from " + source + " to chain retry"
}

// valueFrom returns a value of the job that a granted run names as its source. job may be "".
func (s *supervisor) valueFrom(g core.Start, job, name string) (passedValue, error) {
	id := s.plan.names().ID(job)
	i := slices.IndexFunc(g.Sources, func(s core.Source) bool { return s.Job == id })
	switch {
	case i < 0, g.Sources[i].Status == core.DidNotRun:
		return passedValue{}, nil
	case g.Sources[i].Status == core.NeverKnown:
		return passedValue{}, fmt.Errorf("the run of %s was lost or replaced", job)
	case g.Sources[i].Status == core.NotInRound:
		return passedValue{}, fmt.Errorf("%w, because this round began without a job named %s", errNotRecorded, job)
	}
	e := s.plan.recorded(id)
	record := s.plan.runWithID(e, s.plan.nodeFilterOfLane(core.LaneOf(g.Chain)), g.Sources[i].Record)
	if record == nil {
		return passedValue{}, fmt.Errorf("the record of %s has not reached this node within ten minutes", job)
	}
	return valueIn(record, e.lastJob, name)
}
