package health

import (
	"slices"

	"github.com/yacron2/yacron2/api"
)

// Ending says why the problem of a job is over. It is empty if the reason is not known. The values are stored.
type Ending string

// The reasons for the end of a problem.
const (
	EndSucceeded Ending = "succeeded"
	EndDisabled  Ending = "disabled"
	EndRemoved   Ending = "removed"
	EndMoved     Ending = "moved" // the job still exists, but not on the host that had the problem
	EndPaused    Ending = "paused"
)

// JobIsGone reports whether the job will not run again where it had the problem.
func (e Ending) JobIsGone() bool { return e == EndDisabled || e == EndRemoved || e == EndMoved }

// remember keeps the facts of a job for EndingOf.
func (l *List) remember(s subject) {
	if l.jobs == nil {
		l.jobs = make(map[string][]subject)
	}
	l.jobs[s.Name] = append(l.jobs[s.Name], s)
}

// EndingOf returns why a problem that is no longer in the list has ended.
func (l *List) EndingOf(p *Problem) Ending {
	if p.Job == "" {
		return ""
	}
	namesakes := l.jobs[p.Job]
	i := slices.IndexFunc(namesakes, func(s subject) bool { return s.Host == p.Node })
	if i < 0 {
		i = slices.IndexFunc(namesakes, func(s subject) bool { return s.Host == "" || s.Alone })
	}
	if i < 0 {
		return EndRemoved
	}
	return namesakes[i].ending(p)
}

func (s subject) ending(p *Problem) Ending {
	host := s.scope(p.Node)
	isHost := func(place Place) bool { return place.Name == host }
	unsuccessful := func(run api.Run) bool { return run.Outcome != api.OutcomeSuccess && s.scope(run.Node) == host }
	switch {
	case s.SwitchedOff:
		return EndDisabled
	case host != "" && !slices.ContainsFunc(s.Places, isHost):
		return EndMoved
	case p.Kind == api.ConditionFailing && s.LastRun != nil && !slices.ContainsFunc(s.Latest, unsuccessful):
		return EndSucceeded
	case s.Pause != nil:
		return EndPaused
	}
	return ""
}
