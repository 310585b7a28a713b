package inspect

import (
	"slices"
	"time"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/scheduler"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/ledger"
)

// Standings returns api.Why.Standings. node is as in api.Why.OnNode, and at is zero unless the request is about one firing.
func (in *Inspector) Standings(job *scheduler.JobStatus, node string, at time.Time) (standings []api.Standing) {
	s := in.snapshot()
	src := s.sourceOn(job, node)
	var entries []*ledger.Entry
	if at.IsZero() {
		entries = slices.DeleteFunc(s.ledgerOf(src).entriesOf(job.Job.Name), func(e *ledger.Entry) bool { return !e.HasFiring })
	} else {
		round := s.roundAt(src, at)
		entries = round.Select(func(e *ledger.Entry) bool { return e.Job.Name == job.Job.Name && e.Cause != ledger.Absent })
	}
	slices.SortStableFunc(entries, func(a, b *ledger.Entry) int { return a.First.Compare(b.First) })
	for _, e := range entries {
		standing := api.Standing{
			First: api.At(e.First), Last: api.At(e.Last), Count: e.Count, Standing: string(e.Standing), Reason: e.Reason(), Problem: e.IsProblem,
			Node: src.host,
		}
		if e.Run != nil {
			standing.RunID = e.Run.ID
		}
		if e.Dismissal != nil {
			standing.Dismissal = new(APIDismissal(job.Job.Name, src.host, e.Dismissal))
		}
		standings = append(standings, standing)
	}
	return standings
}

// addStandings sets the standings of the steps in a round of one of this node's chains. If the round is before the horizon, it
// does nothing unless withArchive is set.
func (in *Inspector) addStandings(steps []api.Step, firing time.Time, withArchive bool) {
	job, exists := in.cfg.Dispatcher.Job(steps[0].Name)
	if !exists {
		return
	}
	s := in.snapshot()
	src := s.sourceOn(&job, "")
	if !withArchive && firing.Before(s.horizonOf(src)) {
		return
	}
	for _, e := range s.roundAt(src, firing).Entries {
		if i := slices.IndexFunc(steps, func(step api.Step) bool { return step.Name == e.Job.Name }); i >= 0 && e.Cause != ledger.Absent {
			steps[i].Standing, steps[i].Stopped = string(e.Standing), e.IsStop
		}
	}
}

// APIDismissal converts a dismissal.
func APIDismissal(job, host string, d *history.Dismissal) api.Dismissal {
	return api.Dismissal{
		Job: job, Host: host, First: api.At(d.First), Last: api.At(d.Last), UpTo: api.At(d.UpTo), Manual: d.Manual, Paused: d.Paused,
		Note: d.Note, By: d.By, At: api.At(d.At),
	}
}
