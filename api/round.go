package api

import (
	"cmp"
	"slices"
)

// HasEnded reports whether the job has ended in its round.
func (s *Step) HasEnded() bool {
	return s.HasEndedBadly() || s.State == StepSucceeded || s.State == StepSkipped
}

// HasEndedBadly reports whether the job has failed, was lost, was missed or was blocked.
func (s *Step) HasEndedBadly() bool {
	return slices.Contains([]string{StepFailed, StepLost, StepMissed, StepBlocked}, s.State)
}

// NeedsRepeat reports whether the round has stopped at the job, or may have, because the job's node does not answer. It is false
// for a blocked step.
func (s *Step) NeedsRepeat() bool {
	isTrial := s.Run != nil && s.Run.Trial
	hasFailed := (s.HasEndedBadly() || s.Stopped && isTrial) && s.State != StepBlocked
	// A step has no standing if the node knows its result only from the state of the chain.
	lacksRecord := s.Standing == "" || s.Standing == StandingPending
	return s.State == StepUnknown || hasFailed && (s.Stopped || lacksRecord)
}

// HasParameter reports whether the job declares a parameter.
func (s *Step) HasParameter(name string) bool {
	return slices.ContainsFunc(s.Parameters, func(p Parameter) bool { return p.Name == name })
}

// FirstJobs returns the jobs that follow no other job.
func (c *Chain) FirstJobs() []Step {
	return slices.DeleteFunc(slices.Clone(c.Steps), func(s Step) bool { return len(s.After) > 0 })
}

// Shows reports whether some jobs still have the states and the runs that an earlier response has shown. It is false for an
// empty list.
func (c *Chain) Shows(earlier []Step) bool {
	type key struct{ name, state, run string }
	keyOf := func(s Step) key { return key{s.Name, s.State, cmp.Or(s.Run, new(Run)).ID} }
	shown := make(map[key]bool)
	for _, s := range c.Steps {
		shown[keyOf(s)] = true
	}
	return len(earlier) > 0 && !slices.ContainsFunc(earlier, func(s Step) bool { return !shown[keyOf(s)] })
}

// WouldStartPartly reports whether the agent would accept only one of the first jobs of a past round, unless they are started
// with again. The first start uses up the agent's proof that the round has not run, so each further job needs its own record
// of a missed firing.
func (c *Chain) WouldStartPartly() bool {
	firsts := c.FirstJobs()
	return len(firsts) > 1 && slices.ContainsFunc(firsts, func(s Step) bool { return s.State == "" })
}
