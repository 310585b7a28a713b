package core

import "slices"

// enrol lists the jobs of the chain, and returns the members that have left.
func (p *planner) enrol() (gone []string) {
	gone = slices.DeleteFunc(slices.Clone(p.Members), func(job string) bool { return p.chain.job(job) != nil })
	p.Members = nil
	for _, j := range p.chain.Jobs {
		if j.Name != Name(p.chain.Key) {
			p.Members = append(p.Members, j.Name)
		}
	}
	slices.Sort(p.Members) // two nodes that list the jobs in different orders must not keep overwriting each other's state
	return gone
}

// moved reports whether the firing of some waiting work belongs to another chain.
func (p *planner) moved(r *Round, w *Work, j *Job) (moved, known bool) {
	if w.Attempt > 1 || w.Request != 0 && !w.Once || r.Firing == 0 || j.Approval {
		return false, true
	}
	ours, known := p.assigned(w.Job, r.Firing)
	return known && !ours, known
}

// ranOutside reports whether a scheduled job has had the firing of its round in a state that assigns nothing to this
// one: in another store, or one that was lost. Firings that repeat after the clock was set back do not count.
func (p *planner) ranOutside(r *Round, w *Work) bool {
	return len(r.Work) > 1 && w.Attempt == 1 && w.Request == 0 && (!p.chain.Repeats || r.Firing <= p.Loaded) && p.hasRun(w.Job, r.Firing)
}

// hasRun reports whether this node knows of a run of a firing that the state need not have.
func (p *planner) hasRun(job string, firing Time) bool {
	return slices.Contains(p.Handled(p.chain.Key, firing, job), Span{firing, firing})
}

// overtaken reports whether a first job gets its firings in another state now, and has had a newer one there.
func (p *planner) overtaken(r *Round, j *Job) bool {
	return !j.step() && r.Firing != 0 && (p.chain.job(j.Name) == nil || p.chain.Timetable.Sum == Never.Sum) &&
		slices.ContainsFunc(p.Handled(p.chain.Key, r.Firing+1, j.Name), func(s Span) bool { return s.First > r.Firing })
}

// regroup records the firings that jobs leave behind when they leave the chain, or first jobs are disabled. Their next
// state begins when they were loaded.
func (p *planner) regroup() {
	left, gone := p.firsts(), p.enrol()
	p.Firsts = nil
	for _, j := range p.chain.firsts() {
		if !j.Disabled {
			p.Firsts = append(p.Firsts, j.Name)
		}
	}
	if slices.Sort(p.Firsts); len(p.Firsts) == 1 && p.Firsts[0] == Name(p.chain.Key) {
		p.Firsts = nil
	}
	if len(gone) == 0 && slices.Equal(left, p.firsts()) {
		return
	}
	for r, w := range p.all() { // as a step, it would have no outcome in a round that never begins
		if j := p.chain.jobOf(r, w); j != nil && j.step() && w.Waiting() && w.Attempt == 1 && w.Request == 0 && slices.Contains(left, w.Job) {
			w.Result, w.Cause = Missed, Changed
		}
	}
	stays := func(job string) bool { return slices.Contains(p.firsts(), job) }
	if len(p.chain.Jobs) > 0 && slices.ContainsFunc(left, stays) { // else the rounds never begin, and their steps have no outcome
		left = slices.Compact(slices.Sorted(slices.Values(slices.Concat(left, gone))))
	}
	pending := p.pending(min(max(p.Loaded, p.Outvoted(p.chain.Key)), p.Now))
	for _, job := range left {
		if len(pending) == 0 || stays(job) {
			continue
		}
		for _, s := range pending {
			p.recordFor(job, s, 0, Missed, Changed)
		}
		p.Left = append(slices.DeleteFunc(p.Left, func(m Mark) bool { return m.Job == job }), Mark{job, min(pending.last(), p.Now)})
	}
}

// firsts returns the jobs that State.Firsts stands for.
func (p *planner) firsts() []string {
	if len(p.Firsts) == 0 {
		return []string{Name(p.chain.Key)}
	}
	return p.Firsts
}
