package config

import (
	"sync"
	"time"

	"github.com/yacron2/yacron2/agent/config/diag"
	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/internal/timetext"
	"github.com/yacron2/yacron2/scheduler/schedule"
)

// splay checks the key splay. A value in defaults is ignored by the jobs that cannot have one.
func (b *jobBuilder) splay() {
	j := b.job
	if j.Splay <= 0 {
		return
	}
	refuse := func(message, hint string) {
		j.Splay = 0
		if n := b.own.Get("splay"); n != nil {
			b.Fail(n.Pos, "splay", message, hint)
		}
	}
	switch {
	case b.own.Get("after") != nil:
		refuse("a job with after cannot have splay", "set splay for the first job of the chain")
	case j.ClusterPolicy != election.EveryNode:
		refuse("splay needs the clusterPolicy EveryNode or Local", "set one of these policies, or remove splay")
	case j.Schedule == nil: // that was reported
	case !j.Schedule.Timed():
		refuse("splay delays scheduled starts, and "+diag.Quote(j.ScheduleText)+" has no scheduled starts", "remove splay")
	case j.Splay > shortestInterval(j.Schedule): // Each delay is below Splay.
		interval := timetext.FormatDuration(shortestInterval(j.Schedule))
		b.Fail(b.all.Get("splay").Pos, "splay", "splay must not be longer than the shortest interval of the schedule, which is "+interval,
			"set a shorter splay for this job")
	}
}

// These limits keep the search for the shortest interval fast. Four years include a leap day.
const (
	intervalYears   = 4
	intervalFirings = 20_000
)

// shortestIntervals has the results of shortestInterval by canonical schedule. A search can take 20 ms, and an apply loads
// each schedule at least twice.
var shortestIntervals sync.Map

// shortestInterval returns the least time between two firings. It ignores excepted dates, changes of the clock and
// the present date, so that a valid file stays valid.
func shortestInterval(s *schedule.Schedule) time.Duration {
	s = s.Plain()
	if known, ok := shortestIntervals.Load(s.Canonical()); ok {
		return known.(time.Duration)
	}
	shortest := forever
	at := s.Next(time.Date(2026, time.January, 1, 0, 0, 0, 0, time.UTC), time.UTC)
	end := at.AddDate(intervalYears, 0, 0)
	for i := 0; i < intervalFirings && !at.IsZero() && at.Before(end); i++ {
		next := s.Next(at, time.UTC)
		if !next.IsZero() {
			shortest = min(shortest, next.Sub(at))
		}
		at = next
	}
	shortestIntervals.Store(s.Canonical(), shortest)
	return shortest
}
