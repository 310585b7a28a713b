package core

import (
	"maps"
	"slices"
	"strings"
)

// enrol lists the jobs of the chain. For one that joins it, it notes the newest firing so far: the history may have
// dropped the older ones by the time the backlog reaches them. It returns the members that have left.
func (p *planner) enrol() (gone []string) {
	had := p.had()
	p.Members = nil
	for _, j := range p.chain.Jobs {
		if j.Name == Name(p.chain.Key) {
			continue
		}
		newest, known := had[j.Name]
		if !known && p.Timetable != 0 { // a new state begins after those firings
			for _, s := range p.Handled(p.chain.Key, 0, j.Name) {
				newest = max(newest, s.Last, min(p.Loaded, p.Now))
			}
		}
		if newest > p.Now+SetBack { // the clocks were ahead
			newest = p.Now
		}
		p.Members = append(p.Members, Member{j.Name, newest})
		delete(had, j.Name)
	}
	// Two nodes that list the jobs in different orders must not keep overwriting each other's state.
	slices.SortFunc(p.Members, func(a, b Member) int { return strings.Compare(a.Job, b.Job) })
	return slices.Sorted(maps.Keys(had))
}

// had returns Member.Had by job.
func (s *State) had() map[string]Time {
	had := make(map[string]Time, len(s.Members))
	for _, m := range s.Members {
		had[m.Job] = m.Had
	}
	return had
}

// moved reports whether the history shows that a job may have had the firing of a round in the chain that it belonged to
// before. Unlike an assignment, that covers other stores and lost states. Firings that repeat after the clock was set back
// do not count.
func (p *planner) moved(r *Round, w *Work) bool {
	return len(r.Work) > 1 && w.Attempt == 1 && (!p.chain.Repeats || r.Firing <= p.Loaded) &&
		(w.Moved || w.Request == 0 && p.hasRun(w.Job, r.Firing)) // its record may be newer than Member.Had
}

// hasRun reports whether this node knows of a run of a firing that the state need not have.
func (p *planner) hasRun(job string, firing Time) bool {
	return slices.Contains(p.Handled(p.chain.Key, firing, job), Span{firing, firing})
}

// overtaken reports whether a first job gets its firings in another state now, and has had a newer one there.
func (p *planner) overtaken(r *Round, j *Job) bool {
	return !j.step() && r.Firing != 0 && p.chain.Timetable.Sum == Never.Sum &&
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
