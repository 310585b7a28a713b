package health

import (
	"slices"
	"time"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/scheduler/history"
)

// "job run STEP" runs one job outside of its round, so the steps after it do not follow. A round that has stopped at that
// job therefore stays a problem until those steps have succeeded too.

// ChainJob is a job in the chain of the evaluated job.
type ChainJob struct {
	Name     string
	After    []string
	Sources  []string // the jobs from which it takes values
	Approval bool
	Disabled bool
	Runs     []*history.Run // its recent ended runs
}

// stop is a failure or a miss of the evaluated job.
type stop struct {
	node   string
	firing time.Time
	at     time.Time // the end of the run, or the firing
}

// Remainder is the work that is left in a stopped round after its job has succeeded outside of the round.
type Remainder struct {
	Steps []string // the later steps with a command that have not succeeded
	// Next lists the steps at which the round can continue. It is empty if the job must be repeated within the round.
	Next []string
}

// isOutsideRound reports whether a later run of the job did not continue the round of a stop.
func (e *evaluator) isOutsideRound(s stop, later *history.Run) bool {
	return e.Chained && !s.firing.IsZero() && later.Firing.IsZero()
}

// resolution returns the first of the later runs that takes the place of a stop, or nil. If only the steps after the job
// are missing, it returns those.
func (e *evaluator) resolution(s stop, later []*history.Run) (by *history.Run, rest *Remainder) {
	var manualSuccess *history.Run
	for _, run := range later {
		switch {
		case !e.repairs(s.node, s.firing, run):
		case !e.isOutsideRound(s, run):
			return run, nil
		case succeeded(run):
			manualSuccess = run
		}
	}
	if manualSuccess == nil {
		return nil, nil
	}
	if e.Chain == nil {
		e.needs = NeedsChain
		return nil, nil
	}
	if rest := e.remainder(s); len(rest.Steps) > 0 {
		return nil, &rest
	}
	return manualSuccess, nil
}

// remainder assumes that the evaluated job has succeeded since the stop.
func (e *evaluator) remainder(s stop) (rest Remainder) {
	self := e.Entry.Name
	isLater, isDone := map[string]bool{self: true}, map[string]bool{self: true}
	needsRepeat := false
	for _, job := range e.Chain {
		if job.Name == self {
			continue
		}
		isLater[job.Name] = slices.ContainsFunc(job.After, func(name string) bool { return isLater[name] })
		isDone[job.Name] = job.Disabled || e.hasSucceededFor(s, &job, isLater[job.Name])
		if !isLater[job.Name] || isDone[job.Name] || job.Approval {
			continue
		}
		rest.Steps = append(rest.Steps, job.Name)
		if !slices.ContainsFunc(job.After, func(name string) bool { return !isDone[name] }) {
			rest.Next = append(rest.Next, job.Name)
		}
		needsRepeat = needsRepeat || slices.Contains(job.Sources, self) // A run outside of the round passes on no values.
	}
	if needsRepeat {
		rest.Next = nil
	}
	return rest
}

// hasSucceededFor reports whether a job has succeeded since a stop. For a job that does not follow the evaluated job, a
// success in the stopped round counts too.
func (e *evaluator) hasSucceededFor(s stop, job *ChainJob, isLater bool) bool {
	return slices.ContainsFunc(job.Runs, func(run *history.Run) bool {
		isSince := run.FinishedAt.After(s.at) && (run.Firing.IsZero() || !run.Firing.Before(s.firing))
		isOfRound := !isLater && run.Firing.Equal(s.firing)
		return succeeded(run) && (isSince || isOfRound) && e.replaces(s.node, run)
	})
}

// adviseContinuing changes the condition of a stopped round whose job has since succeeded outside of the round.
func (s subject) adviseContinuing(f *condition, firing api.Instant, rest *Remainder) {
	f.Detail += "; a manual run has succeeded since, but the round of " + instantText(firing) + " has not continued: " +
		namesText(rest.Steps, "step") + " left"
	f.Advice = "To continue the round"
	if len(rest.Next) == 0 {
		f.Advice = "To continue the round, repeat the job within it"
	}
	f.mayHaveRun = false
	s.adviseRerun(&f.Condition, f.Node, api.Rerun{Firing: firing, Again: true, From: rest.Next})
}
