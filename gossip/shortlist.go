package gossip

import (
	"maps"
	"slices"
	"time"

	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/internal/lists"
)

// If each confined worker knew all workers of its Pool, each change of a worker would cost work on all the others. A
// voter therefore lists only the workers that matter at the moment.

// Contest describes which workers compete for each job, and which workers have runs. A voter computes its shortlist
// from the Contest. The shortlist contains the confined workers that currently affect who owns a job or that have a
// run, and that the other workers must therefore know about. A Contest must not be modified.
type Contest struct {
	Rankings []election.Ranking
	Holders  []string // the workers that have a run of a Leader or PreferLeader job
}

// shortlistLinger is how long a worker stays on the shortlist after it has ceased to matter. A worker counts the voters
// that list each pool peer, and hears of a change from one voter after the other. It may also still run the previous
// version of the jobs.
const shortlistLinger = time.Minute

// switchTime is how long after this voter has loaded different jobs it assumes that the first candidates will follow.
// Otherwise each worker that happens to switch before them would be listed.
const switchTime = 3 * time.Second

// shortlist tracks which confined workers a voter lists.
type shortlist struct {
	refresh func() // causes a further update

	jobSet     string
	switchEnds time.Time

	current []string
	until   map[string]time.Time
}

// update returns the workers to list from now on. A missing worker does not linger, because each worker of a starting
// fleet is the first missing one for a moment.
func (s *shortlist) update(v *election.View, c *Contest, now time.Time) map[string]bool {
	if s.until == nil {
		s.until = make(map[string]time.Time)
	}
	if s.jobSet != "" && s.jobSet != v.JobSetID() {
		s.switchEnds = now.Add(switchTime)
		time.AfterFunc(switchTime, s.refresh)
	}
	s.jobSet = v.JobSetID()

	renew := func() {
		for _, worker := range s.current {
			s.until[worker] = now.Add(shortlistLinger)
		}
	}
	renew() // These workers have mattered until now.
	s.current = append(v.Shortlist(c.Rankings, now.Before(s.switchEnds)), c.Holders...)
	renew()
	maps.DeleteFunc(s.until, func(_ string, end time.Time) bool { return !now.Before(end) })
	return lists.Set(slices.AppendSeq(v.FirstMissing(c.Rankings), maps.Keys(s.until)))
}
