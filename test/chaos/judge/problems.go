package judge

import (
	"slices"
	"time"

	"github.com/yacron2/yacron2/api"
)

// problemStays checks that each problem ends after the faults. That of a job may last until the job succeeds.
func problemStays(e *Evidence) Verdict {
	v := Verdict{Cases: len(e.Setup.Nodes)}
	for _, node := range e.Setup.Nodes {
		for _, p := range e.StillOpen[node] {
			if p.Job == "" || e.hasRecovered(p.Job) {
				v.add(p.Job, time.Time{}, node, e.To, "still has the problem %q: %s", p.Key, p.Cause)
			}
		}
	}
	return v
}

// hasRecovered reports whether the newest finished run of a job began after the faults, and succeeded. A failure on
// another node at about the same time may have been recorded last, so such a success does not count. Neither does a
// success that overlaps a failure which may have been recorded later.
func (e *Evidence) hasRecovered(job string) bool {
	finished := filter(e.runsOf(job), func(r Run) bool { return !r.End.IsZero() })
	if len(finished) == 0 {
		return false
	}
	last := finished[len(finished)-1]
	mayEndLater := func(r Run) bool { return !r.succeeded() && r.Node != last.Node && r.End.Add(slack).After(last.End) }
	return last.succeeded() && last.Start.After(e.Healed) && !slices.ContainsFunc(finished, mayEndLater) && !e.overlapsLaterFailure(last)
}

// overlapsLaterFailure reports whether a failed run overlaps a run, and has ended after it or at about the same time. An agent
// handles the ends of processes concurrently, so it may record them in either order.
func (e *Evidence) overlapsLaterFailure(run Run) bool {
	records := e.Shown[run.Job].Runs
	i := slices.IndexFunc(records, func(s api.Run) bool { return s.ID == run.ID })
	return i >= 0 && slices.ContainsFunc(records, func(s api.Run) bool {
		started, ended := records[i].StartedAt.Time, records[i].FinishedAt.Time
		overlaps := s.StartedAt.Before(ended) && s.FinishedAt.After(started)
		return s.Outcome == api.OutcomeFailure && overlaps && s.FinishedAt.Add(slack).After(ended)
	})
}

// wrongRoute checks that each problem and each recovery is sent only to the route of its job.
func wrongRoute(e *Evidence) Verdict {
	var v Verdict
	for _, m := range e.Messages {
		for _, p := range m.Problems {
			v.Cases++
			if want := e.Routes[p.Job]; m.Route != want {
				v.add(p.Job, time.Time{}, m.Sender, m.At, "sent the problem %q to the route %q instead of %q", p.Key, m.Route, want)
			}
		}
	}
	return v
}

// Silence is a silence of one job. All senders knew of it at From.
type Silence struct {
	Job         string
	From, Until time.Time
}

func (s Silence) covers(job string, at time.Time) bool {
	return job == s.Job && at.After(s.From) && at.Before(s.Until)
}

// sentWhileSilenced checks that only recoveries are sent about a silenced job. A sender with a wrong clock cannot know
// when the silence ends, and a sender that has lost its disk may not know of the silence at all.
func sentWhileSilenced(e *Evidence) Verdict {
	var v Verdict
	for _, in := range e.incidents() {
		v.Cases++
		if e.Silence.covers(in.Job, in.began) && !e.hit(in.sender, e.Silence.From, in.began, Wipe, WrongClock) {
			v.add(in.Job, time.Time{}, in.sender, in.began, "sent the problem %q at %s, although it was silenced until %s", in.Key, in.began, e.Silence.Until)
		}
	}
	return v
}
