package core

import (
	"cmp"
	"hash/fnv"
	"slices"
)

// Follows returns Work.Follows for a job with this Job.After, in any order.
func Follows(after []string) (sum uint32) {
	for _, name := range after {
		h := fnv.New32a()
		_, _ = h.Write([]byte(name)) // never fails
		sum = 1 + (sum+h.Sum32()%checksums)%checksums
	}
	return sum
}

// checksums is how many there are; one takes three bytes in a state.
const checksums = 1<<21 - 1

func (j *Job) follows() uint32 {
	if j.sum == 0 {
		j.sum = Follows(j.After)
	}
	return j.sum
}

// upstream reports whether the work before a step is settled, and if so, what keeps the step from running.
//
// A restart or another owner may lack the definition with which the step was added. It then also needs all work that
// precedes it in the round, which includes what it followed by that definition. It never waits for later work, which
// may be waiting for the step.
func (c *Chain) upstream(r *Round, step *Work, j *Job) (settled bool, obstacle Result) {
	if step.Attempt > 1 || step.Forced {
		return true, 0
	}
	need := func(result Result) {
		switch {
		case result == Succeeded, j.AllDone:
		case result == Skipped && obstacle != Blocked:
			obstacle = Skipped
		default:
			obstacle = Blocked
		}
	}
	changed := step.Follows != 0 && step.Follows != j.follows()
	for i := 0; changed && &r.Work[i] != step; i++ {
		if !r.Work[i].Settled {
			return false, 0
		}
		need(r.Work[i].Result)
	}
	for _, name := range j.After {
		switch w := c.work(r, name); {
		case w == nil && (!changed && step.Request == 0 || c.job(name) != nil && c.job(name).Disabled): // the round began without it
		case w == nil, changed && !w.Settled:
			need(Blocked)
		case !w.Settled:
			return false, 0
		default:
			need(w.Result)
		}
	}
	return true, obstacle
}

// reached counts the first attempts of a job that wait, but not for a job before it. If those counted, a full queue
// before a step would push out each round that gets through.
func (c *Chain) reached(rounds []Round, j *Job) (n int) {
	for i := range rounds {
		if w := c.work(&rounds[i], j.Name); w != nil && w.Waiting() && w.Attempt == 1 {
			if settled, _ := c.upstream(&rounds[i], w, j); settled {
				n++
			}
		}
	}
	return n
}

// displaced reports whether a job before a step was skipped because it had the firing in another chain. The round may
// still go on there, so not even a step with AllDone can tell that it has ended.
func (c *Chain) displaced(r *Round, j *Job) bool {
	return slices.ContainsFunc(j.After, func(name string) bool {
		w := c.work(r, name)
		return w != nil && w.Result == Skipped && w.Cause == Changed
	})
}

// reorder moves the work that a request has added behind the rest, if the round began with other definitions.
func (c *Chain) reorder(r *Round, request uint64) {
	if slices.IsSortedFunc(r.Work, func(a, b Work) int { return c.position(a.Job) - c.position(b.Job) }) {
		return
	}
	place := func(w Work) int {
		if w.Request != request || w.Settled {
			return -1
		}
		return c.position(w.Job)
	}
	slices.SortStableFunc(r.Work, func(a, b Work) int { return cmp.Compare(place(a), place(b)) })
}
