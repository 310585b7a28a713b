package judge

import (
	"cmp"
	"slices"
	"time"

	"github.com/yacron2/yacron2/api"
)

// shared reports whether a node could store something in the cluster that it learned at from, and no disk was lost
// before to.
func (e *Evidence) shared(node string, from, to time.Time) bool {
	stored := from.Add(slack)
	return stored.Before(to) && e.steady(from, stored) && !e.unsettled(node, from, stored, outages...) && !e.hit(anyNode, from, to, Wipe)
}

// ranAfterFailure checks that onlyIfLastSucceeded skips the firings after a failed or lost run, until a run succeeds.
// The report of that run shows when a node knew of it.
func ranAfterFailure(e *Evidence) []Finding {
	var fs findings
	for _, j := range filter(e.Jobs, func(j Job) bool { return j.OnlyIfLastSucceeded }) {
		runs := e.runsOf(j.Name)
		for _, m := range filter(e.Reports, func(m Report) bool { return m.Job == j.Name && m.Hook == onFailure }) {
			i := slices.IndexFunc(runs, func(r Run) bool { return r.ID == m.RunID })
			if i < 0 {
				continue
			}
			successes := filter(runs, func(s Run) bool { // a lost run counts as failed, however its process ended
				return s.succeeded() && (s.ID != m.RunID || e.recorded(j, s.Firing, s.Node, api.OutcomeSuccess))
			})
			for _, r := range filter(runs, func(r Run) bool { return r.Firing.After(m.At.Add(slack)) }) {
				known := r.Node == m.Sender && !e.hit(r.Node, runs[i].Start, r.Start, crashes...) || e.shared(m.Sender, m.At, r.Firing)
				if known && !slices.ContainsFunc(successes, func(s Run) bool { // an agent may see a success late
					return s.End.Before(r.Start) && e.noticed(s.Node, s.End, outages...).After(runs[i].Start)
				}) {
					fs.run(r, "follows the failure that %s reported at %s, without a success since", m.Sender, m.At)
				}
			}
		}
	}
	return fs
}

// mayFollowFailure reports whether onlyIfLastSucceeded may have skipped a firing: a run did not succeed, and the owner
// need not know of a later one that did.
func (e *Evidence) mayFollowFailure(j Job, firing time.Time) bool {
	if !j.OnlyIfLastSucceeded {
		return false
	}
	records, decided := e.Shown[j.Name].Runs, e.decided(j, firing)
	open := func(node string, start, end time.Time) bool {
		return start.Before(decided) && !slices.ContainsFunc(records, func(s api.Run) bool {
			return s.Outcome == api.OutcomeSuccess && s.StartedAt.After(e.noticed(node, end, outages...)) &&
				e.shared(s.Node, s.FinishedAt.Time, firing) && e.steady(firing, decided)
		})
	}
	return slices.ContainsFunc(records, func(s api.Run) bool {
		return s.Outcome != api.OutcomeSuccess && open(s.Node, cmp.Or(s.StartedAt.Time, s.Firing.Time), written(s))
	}) || slices.ContainsFunc(e.runsOf(j.Name), func(r Run) bool { // its record may be lost
		return !r.succeeded() && open(r.Node, r.Start, e.aliveUntil(r))
	})
}
