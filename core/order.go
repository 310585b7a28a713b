package core

import "hash/fnv"

// follows returns Work.Follows for new work of a job.
func (j *Job) follows() uint32 {
	if j.sum == 0 && j.step() {
		for _, name := range j.After {
			h := fnv.New32a()
			_, _ = h.Write([]byte(name)) // never fails
			j.sum += h.Sum32()
		}
		j.sum = 1 + j.sum%(1<<21-1) // three bytes in the state
	}
	return j.sum
}

// upstream reports whether the work before a step is settled, and if so, what keeps the step from running.
//
// A restart or another owner may lack the definition with which the step was added. It then also needs all work that
// precedes it in the round, which includes what it followed by that definition. It never waits for later work, which
// may be waiting for the step.
func (c *Chain) upstream(r *Round, step *Work, j *Job) (settled bool, obstacle Result) {
	if step.Attempt > 1 {
		return true, 0
	}
	after, awaited := j.After, len(j.After)
	if step.Follows != 0 && step.Follows != j.follows() {
		after = nil
		for awaited = 0; r.Work[awaited].Job != step.Job; awaited++ {
			after = append(after, r.Work[awaited].Job)
		}
		after = append(after, j.After...)
	}
	for i, name := range after {
		result := Blocked
		switch w := c.work(r, name); {
		case w == nil && c.job(name) != nil && c.job(name).Disabled:
			continue
		case w == nil, i >= awaited && !w.Settled: // the round began with other definitions
		case !w.Settled:
			return false, 0
		default:
			result = w.Result
		}
		switch {
		case result == Succeeded, j.AllDone:
		case result == Skipped && obstacle != Blocked:
			obstacle = Skipped
		default:
			obstacle = Blocked
		}
	}
	return true, obstacle
}
