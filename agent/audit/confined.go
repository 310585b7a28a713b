package audit

import (
	"slices"
	"strings"
	"time"
)

// The work of an audit is the number of jobs times the number of segments. A confined worker chooses both, so only its
// newest ones count.
const (
	maxConfinedJobs     = 2000 // a step counts once for each job before it
	maxConfinedSegments = 200
)

// Omitted returns, for each confined worker that exceeds a limit, the time up to which its schedules are incomplete.
func (t *Timeline) Omitted() map[string]time.Time { return t.omitted }

func (t *Timeline) omit(node string, until int64) {
	if at := time.Unix(until, 0); at.After(t.omitted[node]) {
		t.omitted[node] = at
	}
}

// limitSegments applies maxConfinedSegments to the scope of a confined worker.
func (t *Timeline) limitSegments(s *scope) {
	if excess := len(s.segments) - maxConfinedSegments; excess > 0 {
		s.segments = s.segments[excess:]
		t.omit(s.node, s.segments[0].first)
	}
	// Restarts in quick succession do not begin a new segment.
	if excess := len(s.starts) - maxConfinedSegments; excess > 0 {
		s.starts = s.starts[excess:]
		s.segments = slices.DeleteFunc(s.segments, func(seg segment) bool { return seg.last < s.starts[0] })
		if len(s.segments) > 0 {
			s.segments[0].first = max(s.segments[0].first, s.starts[0])
		}
		t.omit(s.node, s.starts[0])
	}
	s.fresh = s.fresh[max(0, len(s.fresh)-maxConfinedSegments):]
}

// addConfinedSets adds the schedule sets that the scope of a confined worker uses, within maxConfinedJobs. It leaves
// out the jobs whose firings the nodes share, because those belong to the scope of the cluster.
func (t *Timeline) addConfinedSets(s *scope, setOf func(id string) (ScheduleSet, bool)) {
	quota := jobQuota{room: maxConfinedJobs, counted: make(map[string]int)}
	for _, seg := range slices.Backward(s.segments) {
		for _, of := range seg.sets {
			if _, tried := t.sets[of.set]; tried {
				continue
			}
			t.sets[of.set] = nil
			if set, known := setOf(of.set); known {
				allowed, complete := quota.take(set)
				t.addSet(of.set, allowed)
				if !complete {
					t.omit(s.node, seg.last)
				}
			}
		}
	}
}

// jobQuota counts the jobs in the schedule sets of one confined worker.
type jobQuota struct {
	room    int
	counted map[string]int // how often each job counts
}

// take returns the jobs that fit, and whether all did.
func (q *jobQuota) take(set ScheduleSet) (allowed ScheduleSet, complete bool) {
	complete = true
	for _, g := range set {
		if g.Backend != "" {
			continue
		}
		weight := 1 + strings.Count(g.After, "\n")
		for _, job := range g.Jobs {
			cost := max(0, weight-q.counted[job])
			if cost > q.room {
				complete = false
				continue
			}
			q.room -= cost
			q.counted[job] += cost
			allowed = append(allowed, Group{g.Definition, []string{job}})
		}
	}
	return allowed, complete
}
