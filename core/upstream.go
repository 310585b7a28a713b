package core

import (
	"hash/fnv"
	"slices"
)

// upstream sums up the work that a step follows in its round.
type upstream struct {
	// settled says that all of it has ended for good.
	settled bool
	// obstacle is then Blocked or Skipped if the step must not run, and 0 if it may.
	obstacle Result
}

// allowsStart reports whether the round has reached the step.
func (u upstream) allowsStart() bool { return u.settled && u.obstacle == 0 }

// require adds the result of a job that a step follows. A failure outweighs a skip.
func (u *upstream) require(step *Job, result Result) {
	switch {
	case result == Succeeded || step.AllDone:
	case result == Skipped && u.obstacle != Blocked:
		u.obstacle = Skipped
	default:
		u.obstacle = Blocked
	}
}

// upstreamOf returns what some work follows. First jobs, retries and repeats follow nothing. j is nil for a removed job.
func (c *Chain) upstreamOf(r *Round, step *Work, j *Job) upstream {
	u := upstream{settled: true}
	if j == nil || step.isRetry() || step.Origin == Repeated {
		return u
	}
	if step.wasEdited(j) {
		return c.upstreamOfEditedStep(r, step, j)
	}
	for _, name := range j.After {
		before := c.work(r, name)
		switch {
		case before == nil && (step.isScheduled() || c.isDisabled(name)):
			// The round began without that job.
		case before == nil:
			u.require(j, Blocked)
		case before.Phase != Settled:
			return upstream{}
		default:
			u.require(j, before.Result)
		}
	}
	return u
}

// upstreamOfEditedStep implements "a step with a changed after needs those jobs and all that precede it in its round, so
// it passes no approval or failure". It applies if this agent lacks the definition with which the round began. The step
// never waits for later work, because that may be waiting for the step.
func (c *Chain) upstreamOfEditedStep(r *Round, step *Work, j *Job) upstream {
	u := upstream{settled: true}
	for i := 0; &r.Work[i] != step; i++ {
		if r.Work[i].Phase != Settled {
			return upstream{}
		}
		u.require(j, r.Work[i].Result)
	}
	for _, name := range j.After {
		before := c.work(r, name)
		switch {
		case before == nil && c.isDisabled(name):
		case before == nil || before.Phase != Settled:
			u.require(j, Blocked)
		default:
			u.require(j, before.Result)
		}
	}
	return u
}

func (c *Chain) isDisabled(job string) bool {
	j := c.job(job)
	return j != nil && j.Disabled
}

// wasEdited reports whether the work was added when its job followed other jobs.
func (w *Work) wasEdited(j *Job) bool { return w.AfterSum != 0 && w.AfterSum != AfterSum(j.After) }

// AfterSum returns the checksum of a Job.After, in any order. It is 0 only for an empty list.
func AfterSum(after []string) (sum uint32) {
	const sums = 1<<21 - 1 // One takes three bytes in a state.
	for _, name := range after {
		h := fnv.New32a()
		_, _ = h.Write([]byte(name)) // never fails
		sum = 1 + (sum+h.Sum32()%sums)%sums
	}
	return sum
}

// queueLength counts the first attempts of a job that wait, but not for a job before it. If those counted, a full
// queue before a step would push out each round that gets through.
func (c *Chain) queueLength(rounds Rounds, j *Job) (n int) {
	for i := range rounds {
		w := c.work(&rounds[i], j.Name)
		if w != nil && w.IsWaitingFirstAttempt() && c.upstreamOf(&rounds[i], w, j).settled {
			n++
		}
	}
	return n
}

// isOutOfReach reports whether a step needs the success of a process that has not even been granted. No single plan
// can then start the step.
func (c *Chain) isOutOfReach(r *Round, step *Work) bool {
	if !step.IsWaitingFirstAttempt() || step.Origin == Repeated {
		return false
	}
	j := c.jobOf(r, step)
	if j == nil || j.AllDone {
		return false
	}
	return slices.ContainsFunc(j.After, func(name string) bool {
		before := c.work(r, name)
		return before != nil && before.IsWaitingFirstAttempt()
	})
}
