package replication

import (
	"slices"
	"sync"
	"time"

	"github.com/yacron2/yacron2/internal/notify"
	"github.com/yacron2/yacron2/scheduler/history"
)

// pauses chooses the cluster pauses that a message has room for, and merges those of other nodes.
type pauses struct {
	store    *history.Pauses
	onNews   func([]history.ClusterPause)
	changed  chan struct{} // asks for a message
	outdated sync.Map      // job or pattern → when another node last sent a pause that has ended
	pruned   time.Time     // belongs to Ledger.run
}

// prune drops the old pauses of removed jobs, once an hour.
func (s *pauses) prune(jobs func() []string) {
	if time.Since(s.pruned) < time.Hour {
		return
	}
	if names := jobs(); names != nil {
		s.pruned = time.Now()
		s.store.Prune(names)
		s.outdated.Clear()
	}
}

// within returns the cluster pauses that fit into three quarters of limit bytes: first the active ones, then
// recent resumes, each the newest first. The store keeps the ended pauses of its jobs, so those decided over an
// hour ago come last and fill only the first quarter.
func (s *pauses) within(limit int) []history.ClusterPause {
	all, now := slices.DeleteFunc(s.store.Cluster(), malformedPause), time.Now()
	slices.SortStableFunc(all, func(a, b history.ClusterPause) int { return a.Since.Compare(b.Since) })
	var active, recent, ended []history.ClusterPause
	pattern := false // a resume after an active pattern exempts its job
	for _, p := range all {
		p.Pause = p.Shortened()
		switch {
		case !p.Over && p.Active(now):
			active, pattern = append(active, p), pattern || p.Pattern
		case pattern && p.Over, now.Sub(p.Since) < time.Hour, s.outdatedElsewhere(p.Job):
			recent = append(recent, p)
		default:
			ended = append(ended, p)
		}
	}
	current := slices.Concat(recent, active)
	slices.Reverse(current)
	slices.Reverse(ended)
	current = truncate(current, limit*3/4)
	return append(current, truncate(ended, limit/4-size(current))...)
}

// merge merges the pauses of another node, and notes which of them have ended, so that the next message says so.
func (s *pauses) merge(theirs []history.ClusterPause) {
	if len(theirs) == 0 || slices.ContainsFunc(theirs, malformedPause) {
		return
	}
	if news := s.store.Merge(theirs); len(news) > 0 {
		s.onNews(news)
	}
	active, now := make(map[string]bool), time.Now()
	for _, p := range theirs {
		active[p.Job] = !p.Over && p.Active(now)
	}
	for _, p := range s.store.Cluster() {
		if active[p.Job] && (p.Over || !p.Active(now)) && !s.outdatedElsewhere(p.Job) {
			s.outdated.Store(p.Job, now)
			notify.Send(s.changed)
		}
	}
}

func (s *pauses) outdatedElsewhere(job string) bool {
	at, ok := s.outdated.Load(job)
	return ok && time.Since(at.(time.Time)) < time.Minute
}

// hasRoomFor reports whether all active pauses and a new one fit into half of limit bytes. Otherwise a new node
// might not receive the oldest. The rest of their room is for patterns and resumes, which are never refused.
func (s *pauses) hasRoomFor(pause history.Pause, limit int) bool {
	now := time.Now()
	active := slices.DeleteFunc(s.store.Cluster(), func(p history.ClusterPause) bool {
		return p.Over || !p.Active(now) || p.Job == pause.Job
	})
	for i := range active {
		active[i].Pause = active[i].Shortened()
	}
	return size(active)+size(pause) <= limit/2
}
