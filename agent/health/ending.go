package health

import (
	"slices"
	"strings"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/internal/lists"
)

// Ending says why the problem of a job is over. It is empty if the reason is not known. The values are stored.
type Ending string

// The reasons for the end of a problem.
const (
	EndSucceeded Ending = "succeeded"
	EndDismissed Ending = "dismissed"
	EndDisabled  Ending = "disabled"
	EndRemoved   Ending = "removed"
	EndMoved     Ending = "moved"     // The job still exists, but not on the host that had the problem.
	EndHostGone  Ending = "host-gone" // The host that had the problem is no longer a member.
	EndPaused    Ending = "paused"
	EndReplaced  Ending = "replaced" // The problem continues, and newer alerts cover the hosts of a folded alert.
)

// JobIsGone reports whether the job will not run again where it had the problem.
func (e Ending) JobIsGone() bool {
	return e == EndDisabled || e == EndRemoved || e == EndMoved || e == EndHostGone
}

// jobStatus holds the facts about a job that EndingOf needs.
type jobStatus struct {
	name, nameInKeys, host             string
	alone, switchedOff, paused, hasRun bool
	byHost                             bool              // Each host has its own problems.
	places                             []string          // places is set only if byHost is set.
	unsuccessful                       []string          // The latest run did not succeed in these scopes.
	dismissed                          []string          // The latest result in these scopes was dismissed.
	leftUndone                         map[string]string // by scope; see List.LeftUndone
}

func (s subject) status() jobStatus {
	st := jobStatus{
		name: s.Name, nameInKeys: s.nameInKeys(), host: s.Host, alone: s.Alone, switchedOff: s.SwitchedOff, paused: s.Pause != nil, hasRun: s.LastRun != nil && !s.Reassigned,
		byHost: s.hasProblemsByHost(),
	}
	if st.byHost {
		st.places = s.PlaceNames()
	}
	st.unsuccessful = lists.Map(s.Results.Failures, func(f Failure) string { return s.scope(f.Node) })
	st.dismissed = lists.Map(s.Dismissed, s.scope)
	for _, left := range s.LeftUndone {
		if st.leftUndone == nil {
			st.leftUndone = make(map[string]string)
		}
		st.leftUndone[s.scope(left.Node)] = s.leftUndone(left)
	}
	return st
}

// EndingOf returns why a problem that is no longer in the list has ended.
func (l *List) EndingOf(p *Problem) Ending {
	if p.Code == api.CodeMemberMissing {
		return l.endingOfMissingHost(p.Node)
	}
	if p.Job == "" {
		return ""
	}
	ending := EndRemoved
	if job := l.jobOf(p); job != nil {
		ending = job.ending(p)
	}
	isOfHost := ending == EndMoved || ending == EndRemoved && strings.Contains(p.Key, keySeparator+p.Node)
	if isOfHost && p.Node != "" && len(l.hosts) > 0 && l.endingOfMissingHost(p.Node) == EndHostLeft {
		return EndHostGone
	}
	return ending
}

// LeftUndone says which firings of a problem that has ended are still undone, and how to repair them. It returns "" if
// there are none.
func (l *List) LeftUndone(p *Problem) string {
	job := l.jobOf(p)
	if job == nil || p.Kind != api.ConditionFailing && p.Kind != api.ConditionMissed || p.Code == api.CodeUndone || p.Code == api.CodeCleanup {
		return ""
	}
	return job.leftUndone[job.scopeOf(p)]
}

// jobOf returns the job of a problem, or nil if that job is gone.
func (l *List) jobOf(p *Problem) *jobStatus {
	namesakes := l.jobs[p.Job]
	if parts := strings.Split(p.Key, keySeparator); len(parts) > 1 {
		// The job may have been renamed, and a different crontab entry may have taken its name.
		isOtherEntry := func(s jobStatus) bool { return s.nameInKeys != s.name && s.nameInKeys != parts[1] }
		namesakes = slices.DeleteFunc(slices.Concat(l.jobs[parts[1]], namesakes), isOtherEntry)
	}
	i := slices.IndexFunc(namesakes, func(s jobStatus) bool { return s.host == p.Node })
	if i < 0 {
		i = slices.IndexFunc(namesakes, func(s jobStatus) bool { return s.host == "" || s.alone })
	}
	if i < 0 {
		return nil
	}
	return &namesakes[i]
}

func (s *jobStatus) scopeOf(p *Problem) string {
	if s.byHost {
		return p.Node
	}
	return ""
}

func (s *jobStatus) ending(p *Problem) Ending {
	switch host := s.scopeOf(p); {
	case s.switchedOff:
		return EndDisabled
	case host != "" && !slices.Contains(s.places, host):
		return EndMoved
	case p.Kind != api.ConditionStopped && slices.Contains(s.dismissed, host):
		return EndDismissed
	case p.Kind == api.ConditionFailing && s.hasRun && !slices.Contains(s.unsuccessful, host):
		return EndSucceeded
	case s.paused:
		return EndPaused
	}
	return ""
}
