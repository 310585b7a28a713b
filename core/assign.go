package core

import (
	"cmp"
	"slices"
)

// A reload can move a job to another chain, and nodes reload at different times. So several states can have a round
// with the same job and firing. The job's home, which is the state with its name, assigns each firing to one of them.
// An assignment stands unless the clocks are set back, so a node that has stored one can rely on it, however old
// its jobs or its view are.

// assignmentsKept bounds State.Assigned.
const assignmentsKept = 6

// nobody is the chain of firings whose assignments are too old to keep.
const nobody = SlotsKey

// Assignment names the only chain in which a job may start for the firings in a span.
type Assignment struct {
	Span
	Chain string
}

// home returns the key of a job's own state, in the same store as another key.
func home(key, job string) string { return key[:len(key)-len(Name(key))] + job }

// assign gives a firing of the job in the key to a chain, unless another one has it. It reports whether the chain has it
// now. A chain also gets the firings between two of its own.
func (s *State) assign(chain string, firing Time) bool {
	l := s.Assigned
	i, _ := slices.BinarySearchFunc(l, firing, func(a Assignment, at Time) int { return cmp.Compare(a.Last, at) })
	switch {
	case i < len(l) && l[i].Has(firing):
		return l[i].Chain == chain
	case i > 0 && l[i-1].Chain == chain:
		l[i-1].Last = firing
	case i < len(l) && l[i].Chain == chain:
		l[i].First = firing
	default:
		if l = slices.Insert(l, i, Assignment{Span{firing, firing}, chain}); len(l) > assignmentsKept {
			l[1].First, l[1].Chain, l = l[0].First, nobody, l[1:]
		}
	}
	s.Assigned = l
	return true
}

// assignOwn is assign for the chain of the state. If it is the first, it also gets all earlier firings.
func (p *planner) assignOwn(firing Time) bool {
	if len(p.Assigned) == 0 {
		p.Assigned = []Assignment{{Span{1, firing}, p.chain.Key}}
	}
	return p.assign(p.chain.Key, firing)
}

// releaseUnrun gives up those earlier firings that have certainly not started here.
func (p *planner) releaseUnrun() {
	if u, a := p.Unrun, p.Assigned; len(u) > 0 && len(a) > 0 && u[0].First == 1 && a[0].Chain == p.chain.Key {
		a[0].First = min(u[0].Last+1, a[0].Last)
	}
}

// answer assigns the firings that other chains ask for. It first takes back what was assigned while the clocks were
// ahead, or a job that moves would be skipped until then.
func (p *planner) answer() {
	if n := len(p.Assigned); n > 0 && p.Assigned[n-1].Last > p.Now+SetBack {
		p.Assigned = slices.DeleteFunc(p.Assigned, func(a Assignment) bool { return a.First > p.Now })
		for i := range p.Assigned {
			p.Assigned[i].Last = min(p.Assigned[i].Last, p.Now)
		}
	}
	for _, ask := range p.Asks {
		p.releaseUnrun()
		p.out.Given = append(p.out.Given, p.assign(ask.Chain, ask.Firing))
	}
}

// assigned reports whether a firing of a job belongs to this chain. While that is not known, it asks the job's home.
func (p *planner) assigned(job string, firing Time) (ours, known bool) {
	if job == Name(p.chain.Key) {
		return p.assignOwn(firing), true
	}
	if ours, known = p.Ours[Mark{job, firing}]; !known {
		p.out.Asks = append(p.out.Asks, Run{Chain: p.chain.Key, Job: job, Firing: firing})
	}
	return ours, known
}
