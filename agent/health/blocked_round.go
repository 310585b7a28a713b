package health

import (
	"slices"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/scheduler"
	"github.com/yacron2/yacron2/scheduler/history"
)

// The problem of the job that has stopped a round stands in for the blocked steps. That problem ends early if the job is
// removed or renamed, or if many manual runs push its failure out of the recent records. The first blocked step then counts as
// missed, because its work is still undone.

// Prerequisite holds the recent records of a job that the evaluated job directly follows, oldest first.
type Prerequisite struct {
	Runs    []*history.Run // the ended runs
	Running []history.Run
	Misses  []history.Missed
	Skips   []scheduler.Skip
}

// addBlockedRound adds the job's newest skip to its missed firings, if the job was blocked and no earlier job explains why.
func (e *evaluator) addBlockedRound() {
	skip := e.NewestSkip
	if skip == nil || !skip.Blocked {
		return
	}
	isRepair := func(run *history.Run) bool {
		return succeeded(run) && !run.Firing.Before(skip.Firing) && e.replaces(skip.Node, run)
	}
	if slices.ContainsFunc(e.Runs, isRepair) {
		return
	}
	if e.Prerequisites == nil {
		e.needs = NeedsPrerequisites
		return
	}
	if slices.ContainsFunc(e.Prerequisites, func(p Prerequisite) bool { return p.explains(skip) }) {
		return
	}
	miss := history.Missed{
		Job: e.Entry.Name, Node: skip.Node, Firing: skip.Firing, At: skip.Firing, Code: skip.Code, Reason: "a job before it did not succeed",
	}
	e.Misses = append(slices.Clone(e.Misses), miss)
	slices.SortStableFunc(e.Misses, func(a, b history.Missed) int { return a.Firing.Compare(b.Firing) })
}

// explains reports whether the rules for this job still see what has blocked a step, or whether a repair has continued the round.
func (p *Prerequisite) explains(blocked *scheduler.Skip) bool {
	round := blocked.Firing
	if precedesRecent(round, p.Runs) {
		return false
	}
	stopsOrRepairs := func(run *history.Run) bool {
		return run.Firing.Equal(round) && (!succeeded(run) || run.RepeatedAt.After(blocked.RepeatedAt))
	}
	return slices.ContainsFunc(p.Runs, stopsOrRepairs) ||
		slices.ContainsFunc(p.Running, func(run history.Run) bool { return run.Firing.Equal(round) }) ||
		slices.ContainsFunc(p.Misses, func(m history.Missed) bool { return m.Covers(round) }) ||
		slices.ContainsFunc(p.Skips, func(s scheduler.Skip) bool { return s.Covers(round) })
}

// firstUndone returns the jobs at which a blocked round must continue: the earliest jobs before the step that have not
// succeeded in the round, or else the step itself. A renamed job is among them, because its new name has no records.
func (e *evaluator) firstUndone(m *history.Missed) (first []ChainJob) {
	if e.Chain == nil {
		e.needs = NeedsChain
		return nil
	}
	isDone := make(map[string]bool)
	for _, job := range e.Chain {
		isDone[job.Name] = slices.ContainsFunc(job.Runs, func(run *history.Run) bool {
			return run.Firing.Equal(m.Firing) && succeeded(run) && e.replaces(m.Node, run)
		})
	}
	isNeeded := map[string]bool{e.Entry.Name: true}
	for _, job := range slices.Backward(e.Chain) {
		if !isNeeded[job.Name] {
			continue
		}
		undone := slices.DeleteFunc(slices.Clone(job.After), func(name string) bool { return isDone[name] })
		for _, name := range undone {
			isNeeded[name] = true
		}
		if len(undone) == 0 {
			first = append(first, job)
		}
	}
	slices.Reverse(first)
	return first
}

// adviseUnblocking sets the advice for a step that counts as missed because it was blocked.
func (s subject) adviseUnblocking(c *api.Condition, m *Miss) {
	rerun := api.Rerun{Firing: m.Firing, Again: true}
	for _, job := range m.FirstUndone {
		// If a user has started the round, its values are recorded only under the former name of the first job.
		if len(job.After) == 0 && !job.firesAt(m.Firing.Time) {
			c.Advice = "The round cannot be continued. To start a new round"
			c.Command = commandLine("chain run", job.Name)
			return
		}
		rerun.From = append(rerun.From, job.Name)
	}
	c.Advice = "To continue the round"
	c.Rerun = &rerun
	c.Command = s.retryCommand(rerun)
}
