package ledger

import (
	"slices"
	"time"

	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/jobspec"
	"github.com/yacron2/yacron2/scheduler/outcome"
)

// A firing is done only when it has succeeded with its own values. These are the defaults of its parameters and the values
// that it has received from earlier jobs. For a round that a person has started, they also include the values that the person
// has set. A run with different values is a trial. The scheduler decides that when it admits the run, and sets history.Run.Trial.
// The rules are applied again to the records without that flag, which an earlier version may have written.

// splitTrials separates the runs of one firing into own runs and trials. The runs must be sorted, oldest first. earlierTrials
// lists the trials of the earlier jobs, because a step that a trial has started is a trial too.
func (j *Job) splitTrials(runs, earlierTrials []*history.Run) (own, trials []*history.Run) {
	var earlier *history.Run
	for _, run := range runs {
		inSameRepeat := func(trial *history.Run) bool { return trial.RepeatedAt.Equal(run.RepeatedAt) }
		isOwn := run.RepeatedAt.IsZero() || j.hasOwnValues(run.Values, earlier) || earlier == nil && !j.IsStep() && !j.wasDue(run.Firing)
		if isOwn && !run.Trial && !slices.ContainsFunc(earlierTrials, inSameRepeat) && !slices.ContainsFunc(trials, inSameRepeat) {
			own = append(own, run)
			if earlier == nil || run.Values != nil { // An inferred record has no values.
				earlier = run
			}
		} else {
			trials = append(trials, run)
		}
	}
	return own, trials
}

// wasDue reports whether a firing is on record as missed, or as skipped by a pause or a failure. The first run for such a firing
// does not define its values.
func (j *Job) wasDue(firing time.Time) bool {
	for skip := range j.skipsOf(firing) {
		if skip.Code == outcome.CodePaused || skip.Code == outcome.CodeLastFailed {
			return true
		}
	}
	return j.missOf(firing) != nil
}

// HasOwnValues reports whether each value that a user has set for a run either equals the firing's value, or supplies a value
// that the firing lacks. earlier is the firing's previous run that was not a trial. Both values and earlier may be nil.
func HasOwnValues(job *jobspec.Job, values *history.RunValues, earlier *history.Run) bool {
	return (&Job{Job: job}).hasOwnValues(values, earlier)
}

func (j *Job) hasOwnValues(values *history.RunValues, earlier *history.Run) bool {
	if values == nil {
		return true
	}
	before := new(history.RunValues)
	if earlier != nil {
		before = earlier.RecordedValues()
	}
	for name, value := range values.Set {
		if known, has := j.valueIn(before, name); (!has || value != known) && !j.lacksValue(before, name) {
			return false
		}
	}
	return !slices.ContainsFunc(values.Unknown, func(name string) bool { return !j.lacksValue(before, name) })
}

// valueIn returns the value that a parameter had in a run.
func (j *Job) valueIn(v *history.RunValues, name string) (value string, has bool) {
	for _, values := range []map[string]string{v.Set, v.Received, v.Defaults} {
		if value, has = values[name]; has {
			return value, true
		}
	}
	if p := j.parameter(name); p != nil && !p.NeedsValue() {
		return p.Default, true
	}
	return "", false
}

// lacksValue reports whether the value of a parameter in a run was missing, invalid or unknown.
func (j *Job) lacksValue(v *history.RunValues, name string) bool {
	if v.Missing == name || v.IsUnknown(name) {
		return true
	}
	p := j.parameter(name)
	if p == nil {
		return j.IsRemote && v.BadSource != ""
	}
	_, has := j.valueIn(v, name)
	return !has || p.From != "" && p.From == v.BadSource
}

func (j *Job) parameter(name string) *jobspec.Parameter {
	if i := slices.IndexFunc(j.Parameters, func(p jobspec.Parameter) bool { return p.Name == name }); i >= 0 {
		return &j.Parameters[i]
	}
	return nil
}

// trialsSoFar returns the trials of the jobs that already have their entries.
func (r *Round) trialsSoFar() (trials []*history.Run) {
	for i := range r.Entries {
		trials = append(trials, r.Entries[i].trials...)
	}
	return trials
}
