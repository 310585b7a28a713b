package chaos

import (
	"maps"
	"slices"
	"time"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/test/chaos/judge"
	"github.com/yacron2/yacron2/test/lib/testcluster"
)

// version has the edits that are in effect.
type version map[string]bool

// toggled returns the version with an edit made or undone.
func (v version) toggled(edit string) version {
	next := version{}
	maps.Copy(next, v)
	next[edit] = !v[edit]
	return next
}

// extraJob is the edit of all setups: it adds a job that changes only the job-set ID.
const extraJob = "extra"

// movingJob has the schedule of the chain, or is one of its steps.
const movingJob = "mover"

// The edits that move jobs to a different chain.
const (
	renamingEdit = "a first job that renames the state"
	joiningEdit  = "a job joins the chain"
)

// movedBy lists the jobs that each of those edits moves.
var movedBy = map[string][]string{
	renamingEdit: {firstStep, "left", "right", "join", "tidy", gateStep, "ship", movingJob},
	joiningEdit:  {movingJob},
}

// chainEdits are the edits of +edit. They keep the order that the workload gives to its own jobs, which is what the
// rules check.
var chainEdits = map[string]func(jobs []job) []job{
	"a step before the others":  func(jobs []job) []job { return insertStep(jobs, "lint", firstStep) },
	"a step after the approval": func(jobs []job) []job { return insertStep(jobs, "sign", gateStep) },
	renamingEdit: func(jobs []job) []job {
		first := *named(jobs, firstStep)
		first.Name = "assets"
		named(jobs, "tidy").After = append(slices.Clip(named(jobs, "tidy").After), first.Name)
		return append(jobs, first)
	},
	joiningEdit: func(jobs []job) []job {
		j := named(jobs, movingJob)
		j.Period, j.OnMissed, j.After = 0, "", []string{firstStep}
		return jobs
	},
	"a step uses the limit": func(jobs []job) []job {
		named(jobs, "right").Uses = limit
		return jobs
	},
}

func named(jobs []job, name string) *job {
	return &jobs[slices.IndexFunc(jobs, func(j job) bool { return j.Name == name })]
}

// insertStep puts a new step between a job and those that follow it.
func insertStep(jobs []job, name, after string) []job {
	for i := range jobs {
		if slices.Equal(jobs[i].After, []string{after}) && jobs[i].Name != movingJob {
			jobs[i].After = []string{name}
		}
	}
	return append(jobs, job{Job: judge.Job{Name: name, Policy: judge.Leader, After: []string{after}, Lasts: time.Second}})
}

// of returns the jobs of this version.
func (v version) of(jobs []job) []job {
	jobs = slices.Clone(jobs)
	for _, name := range slices.Sorted(maps.Keys(chainEdits)) {
		if v[name] {
			jobs = chainEdits[name](jobs)
		}
	}
	return jobs
}

// edits returns reloads with chainEdits, independent of the other faults so that they overlap.
func (p planner) edits(duration time.Duration) []step {
	var steps []step
	names := slices.Sorted(maps.Keys(chainEdits))
	for at := p.between(1, 5); p.setup.edit && at < duration; at += p.between(4, 10) {
		steps = append(steps, step{at: at, length: p.between(0.1, 0.8), fault: judge.Reload, nodes: p.shuffled(), edit: names[p.IntN(len(names))]})
	}
	return steps
}

// collectBlocked notes the steps that a node shows as blocked, or as skipped by a move. Their records are not among
// the records of runs.
func (r *run) collectBlocked(n *testcluster.Node) {
	if !r.setup.edit {
		return
	}
	var from, to time.Time
	r.withEvidence(func(e *judge.Evidence) { from, to = e.From, e.To })
	period := named(r.jobs, firstStep).Period
	for round := from.Truncate(period); !round.After(to); round = round.Add(period) {
		chain, _ := n.Client.Chain(r.ctx, firstStep, round) // after an error it has no steps
		r.withEvidence(func(e *judge.Evidence) {
			for _, s := range chain.Steps {
				if s.State == api.StepBlocked && !slices.ContainsFunc(e.Blocked[s.Name], round.Equal) {
					e.Blocked[s.Name] = append(e.Blocked[s.Name], round)
				}
			}
		})
		for _, s := range chain.Steps {
			if s.State == api.StepSkipped {
				_ = r.collectSkip(n, s.Name, round) // The next pass asks again.
			}
		}
	}
}
