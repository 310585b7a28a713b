package gossip

import (
	"maps"
	"time"

	"github.com/yacron2/yacron2/election"
)

// If each confined worker knew all workers of its Pool, each change of a worker would cost work on all the others. A
// voter therefore lists only the workers that matter at the moment. Workers before version 0.10 get the whole Pool,
// because they take a node that is not listed for a removed one.

// Contest says which confined workers matter to the other workers. It is never changed.
type Contest struct {
	Rankings []election.Ranking
	Holders  []string // the workers that have a run of a Leader or PreferLeader job
}

// shortlistLinger is how long a worker stays on the shortlist after it has ceased to matter. A worker counts the voters
// that list each rival, and hears of a change from one voter after the other. It may also still run the previous version
// of the jobs.
const shortlistLinger = time.Minute

// shortlist tracks which confined workers a voter lists.
type shortlist struct {
	current []string
	until   map[string]time.Time
}

// update returns the workers to list from now on. The caller must not change the result.
func (s *shortlist) update(v *election.View, c *Contest, now time.Time) map[string]time.Time {
	until := make(map[string]time.Time, len(s.until))
	maps.Copy(until, s.until)
	renew := func() {
		for _, worker := range s.current {
			until[worker] = now.Add(shortlistLinger)
		}
	}
	renew() // These workers have mattered until now.
	s.current = append(v.Shortlist(c.Rankings), c.Holders...)
	renew()
	maps.DeleteFunc(until, func(_ string, end time.Time) bool { return !now.Before(end) })
	s.until = until
	return until
}
