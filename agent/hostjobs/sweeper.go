package hostjobs

import (
	"cmp"
	"context"
	"sync"
	"time"

	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/internal/timing"
	"github.com/yacron2/yacron2/scheduler/history"
)

// KeptAfterRemoval is how long the jobs and alarms of a removed host are known at least, for the messages about it.
const KeptAfterRemoval = time.Hour

// ForgottenAfter is how long they are known at most.
const ForgottenAfter = renewAfter + 2*KeptAfterRemoval

// Sweeper makes the history forget removed hosts and jobs. Where these come and go, they would use up its limits.
type Sweeper struct {
	History *history.DB
	// Members returns the addresses of all members by name, or none if this node has no complete list.
	Members func() map[string]string

	// Jobs describes this node's jobs.
	Jobs func() history.JobNames

	gone   map[string]bool // at the previous sweep
	cancel context.CancelFunc
	loop   sync.WaitGroup
}

// Start begins the sweeps.
func (s *Sweeper) Start() {
	ctx, cancel := context.WithCancel(context.Background())
	s.cancel = cancel
	s.loop.Go(func() {
		for timing.Sleep(ctx, KeptAfterRemoval) == nil {
			s.sweep(time.Now())
			s.History.ForgetRemovedJobs(s.Jobs())
		}
	})
}

// Stop ends what Start has begun. The error is nil.
func (s *Sweeper) Stop(context.Context) error {
	s.cancel()
	s.loop.Wait()
	return nil
}

// sweep forgets the hosts that were already gone at the previous call.
func (s *Sweeper) sweep(now time.Time) {
	listed := make(map[string]bool)
	for name, address := range s.Members() {
		listed[name] = true
		listed[cmp.Or(address, election.ConfinedHost(name))] = true // as in the alarm of a missing member
	}
	goneBefore := s.gone
	s.gone = make(map[string]bool)
	if len(listed) == 0 {
		return
	}
	// A host that joins again does not repeat its younger annotations.
	before := now.Add(-renewAfter)
	if s.History.HostJobsAreFull() { // The members need the room.
		before = now
	}
	s.History.ForgetHosts(before, func(node string) bool {
		s.gone[node] = !listed[node]
		return s.gone[node] && goneBefore[node]
	})
}
