package core

import "slices"

// upstream reports whether the work before a step is settled, and if so, what keeps the step from running.
func (c *Chain) upstream(r *Round, j *Job) (settled bool, obstacle Result) {
	for _, name := range c.before(r, j) {
		switch w := c.work(r, name); {
		case w == nil:
		case !w.Settled:
			return false, 0
		case w.Result == Succeeded, j.AllDone:
		case w.Result == Skipped && obstacle != Blocked:
			obstacle = Skipped
		default:
			obstacle = Blocked
		}
	}
	return true, obstacle
}

// before returns the jobs that a step follows in a round. If the round began with other definitions, it may lack some
// of them. The step then follows the jobs before those, and the removed ones that they may have replaced.
func (c *Chain) before(r *Round, j *Job) []string {
	added := func(name string) bool { return c.work(r, name) == nil && c.job(name) != nil && !c.job(name).Disabled }
	if !slices.ContainsFunc(j.After, added) {
		return j.After
	}
	names, seen := slices.Clone(j.After), make(map[string]bool)
	for i := 0; i < len(names); i++ {
		if name := names[i]; !seen[name] && added(name) {
			names, seen[name] = append(names, c.job(name).After...), true
		}
	}
	for _, w := range r.Work { // each comes after those that it followed when the round began
		if w.Job == j.Name {
			break
		}
		if c.job(w.Job) == nil {
			names = append(names, w.Job)
		}
	}
	return names
}
