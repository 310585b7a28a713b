package replication

import (
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/yacron2/yacron2/internal/notify"
	"github.com/yacron2/yacron2/scheduler/history"
)

// pauses chooses the cluster pauses that a message has room for, and merges those of other nodes.
type pauses struct {
	db       *history.DB
	onNews   func([]history.ClusterPause)
	changed  chan struct{} // asks for a message
	outdated sync.Map      // job or pattern → when another node last sent a pause that has ended
	deciding sync.Mutex    // keeps concurrent decisions from exceeding the size limit together
	pruned   time.Time     // used only by Replicator.run
}

// prune drops the old pauses of removed jobs, once an hour.
func (s *pauses) prune(jobs func() []string) {
	if time.Since(s.pruned) < time.Hour {
		return
	}
	if names := jobs(); names != nil {
		s.pruned = time.Now()
		s.db.Pauses.Prune(names)
		s.outdated.Clear()
	}
}

// within returns the cluster pauses that fit into three quarters of limit bytes, and into room.
// Active pauses come first and recent resumes second, each group newest first. The DB also keeps old ended pauses. Those decided over an hour ago come
// last, and are added only until a quarter of the limit is used.
func (s *pauses) within(limit, room int) []history.ClusterPause {
	all := slices.DeleteFunc(s.db.Pauses.Cluster(), malformedPause)
	now := time.Now()
	slices.SortStableFunc(all, func(a, b history.ClusterPause) int { return a.Since.Compare(b.Since) })
	var active, recent, ended []history.ClusterPause
	pattern := false // a resume after an active pattern exempts its job
	for _, p := range all {
		p.Pause = p.Shortened()
		switch {
		case !p.Over && p.Active(now):
			active = append(active, p)
			pattern = pattern || p.Pattern
		case pattern && p.Over, now.Sub(p.Since) < time.Hour, s.outdatedElsewhere(p.Job):
			recent = append(recent, p)
		default:
			ended = append(ended, p)
		}
	}
	current := slices.Concat(recent, active)
	slices.Reverse(current)
	slices.Reverse(ended)
	current = truncate(current, min(limit*3/4, room))
	return append(current, truncate(ended, min(limit/4, room)-size(current))...)
}

// merge merges the pauses of another node. If that node still considers an ended pause active, the next message
// includes the end of the pause.
func (s *pauses) merge(theirs []history.ClusterPause) {
	if len(theirs) == 0 || slices.ContainsFunc(theirs, malformedPause) {
		return
	}
	if news := s.db.Pauses.Merge(theirs); len(news) > 0 {
		s.onNews(news)
	}
	active := make(map[string]bool)
	now := time.Now()
	for _, p := range theirs {
		active[p.Job] = !p.Over && p.Active(now)
	}
	for _, p := range s.db.Pauses.Cluster() {
		ended := p.Over || !p.Active(now)
		if active[p.Job] && ended && !s.outdatedElsewhere(p.Job) {
			s.outdated.Store(p.Job, now)
			notify.Send(s.changed)
		}
	}
}

func (s *pauses) outdatedElsewhere(job string) bool {
	at, ok := s.outdated.Load(job)
	return ok && time.Since(at.(time.Time)) < time.Minute
}

// decide stores a pause or a resume, if messages of limit bytes have room for it.
func (s *pauses) decide(p history.ClusterPause, owns func(job string) bool, limit int) (history.ClusterPause, error) {
	s.deciding.Lock()
	defer s.deciding.Unlock()
	if !s.hasRoomFor(p, limit) {
		return p, history.ErrTooManyPauses
	}
	if owns != nil && !s.withinShare(p, owns, limit/8) {
		return p, fmt.Errorf("%w for a token that is limited to some jobs", history.ErrTooManyPauses)
	}
	return s.db.Pauses.SetEverywhere(p.Pause, p.Over)
}

// hasRoomFor reports whether all active pauses and the new pause fit into half of limit bytes. Otherwise a new node
// might not receive the oldest pauses. Patterns may take a further eighth. Resumes and the pause of all jobs always
// fit.
func (s *pauses) hasRoomFor(p history.ClusterPause, limit int) bool {
	switch {
	case p.Over, p.Pattern && p.Job == "*":
		return true
	case s.sizeWith(p, inForce)+loadOf(s.db, nil).bytes > acceptedRoom(limit):
		return false
	case p.Pattern:
		return s.sizeWith(p, inForce) <= limit*5/8
	}
	return s.sizeWith(p, inForce) <= limit/2
}

// withinShare reports whether the decisions on a client's jobs, including p, fit into share bytes. Recent decisions on
// patterns count even if they have ended, because a client can invent any number of patterns.
func (s *pauses) withinShare(p history.ClusterPause, owns func(job string) bool, share int) bool {
	endsPause := slices.ContainsFunc(s.db.Pauses.Cluster(), func(q history.ClusterPause) bool { return sameSubject(p, q) && inForce(q) })
	if p.Over && (endsPause || !p.Pattern) {
		return true
	}
	counts := func(q history.ClusterPause) bool {
		recentPattern := q.Pattern && time.Since(q.Since) < time.Hour
		return owns(q.Job) && (inForce(q) || recentPattern)
	}
	return s.sizeWith(p, counts) <= share
}

// sizeWith returns the total size of p and of the stored decisions that counts selects, except for the decision that p
// replaces.
func (s *pauses) sizeWith(p history.ClusterPause, counts func(history.ClusterPause) bool) int {
	list := []history.ClusterPause{p}
	for _, q := range s.db.Pauses.Cluster() {
		if counts(q) && !sameSubject(p, q) {
			q.Pause = q.Shortened()
			list = append(list, q)
		}
	}
	return size(list)
}

// activeSize returns the size of the pauses that are in force.
func (s *pauses) activeSize() int {
	return size(slices.DeleteFunc(s.db.Pauses.Cluster(), func(p history.ClusterPause) bool { return !inForce(p) }))
}

func inForce(p history.ClusterPause) bool { return !p.Over && p.Active(time.Now()) }

func sameSubject(p, q history.ClusterPause) bool { return p.Job == q.Job && p.Pattern == q.Pattern }
