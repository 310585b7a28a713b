package simulation

import (
	"fmt"
	"slices"
	"strings"

	"github.com/yacron2/yacron2/core"
)

// relief is when the runs of mixed jobs become short and stop failing. Until then they may overload their limits.
const relief = calmFrom - 20_000

func pick[T any](w *world, from ...T) T { return from[w.rand.IntN(len(from))] }

// drawJobs returns chains of random shapes, whose jobs have random settings.
func (w *world) drawJobs() jobSet {
	var list []chain
	for _, letter := range "abcdef" {
		c, firsts, steps := periodic(pick[Time](w, 2000, 3000, 5000)), 1, pick(w, 0, 0, 0, 1, 3)
		if steps > 0 {
			firsts = pick(w, 1, 2)
		}
		if !w.quiet && w.oneIn(3) {
			c.periods[1] = pick[Time](w, 2000, 3000, 5000)
		}
		for i := range firsts + steps {
			place := core.Job{ID: core.JobID(fmt.Sprint(string(letter), i, strings.Repeat("'", w.rand.IntN(3)))), Deadline: deadline} // see spread
			for k, before := range c.jobs {
				if i >= firsts && (i == firsts || w.oneIn(2) || k == i-1 && place.After == nil) {
					place.After, place.AllDone = append(place.After, before.ID), w.oneIn(4)
				}
			}
			j := &job{Job: w.drawSettings(place), lasts: pick[Time](w, 50, 50, 700, 2500, 3500), fails: pick(w, 0, 2, 8), pinned: w.oneIn(8)}
			if !w.quiet && w.oneIn(4) {
				j.edited = new(w.drawSettings(place))
				w.addToTrace("edited", *j.edited)
			}
			j.second = !w.quiet && i == firsts+steps-1 && (firsts == 1 || steps > 1) && (w.only != nil && steps > 0 || w.oneIn(5))
			w.addToTrace("job", c.periods, j.Job, j.lasts, j.fails, j.pinned, j.second)
			c.jobs = append(c.jobs, j)
		}
		list = append(list, c)
	}
	return newJobSet(list)
}

func (w *world) drawSettings(j core.Job) core.Job {
	j.Concurrency, j.OnlyIfLastSucceeded = pick(w, core.Allow, core.Forbid, core.Replace), w.oneIn(8)
	j.Uses = pick(w, nil, nil, nil, []string{"one"}, []string{"some"}, []string{"busy", "some"})
	j.Retry = pick(w, core.Retry{}, retry, core.Retry{Maximum: 1, InitialDelay: 4000, MaximumDelay: 4000, Multiplier: 1})
	if j.After == nil {
		j.OnMissed, j.MissedWithin = pick(w, core.Skip, core.Skip, core.RunOnce, core.RunAll), pick[Time](w, 0, 0, 9000)
		j.CatchUpDelay = pick[Time](w, 0, 0, 1500)
	}
	return j
}

// ever reports whether the settings of a job meet a condition in any edition.
func (j *job) ever(f func(*core.Job) bool) bool { return f(&j.Job) || j.edited != nil && f(j.edited) }

func queues(j *core.Job) bool { return j.OnMissed != core.Skip || len(j.Uses) > 0 }

// replacing sees that a run is cancelled, and notes the firing for which that happens.
func (a *agent) replacing(p *process) {
	if a.isSpoiled(p.Job) {
		return
	}
	a.check(a.jobs[p.Job].ever(func(j *core.Job) bool { return j.Concurrency == core.Replace }), "cancelled without Replace", p.Run)
	for _, r := range a.loop.Rounds(p.Chain) {
		if x := r.Of(p.Job); a.quiet && x != nil && x.Phase == core.Waiting && x.Attempt == 1 {
			a.replacers[core.Run{Chain: p.Chain, Job: p.Job, Firing: r.Firing, Attempt: 1}] = true
		}
	}
}

// checkRunOnce checks that a single agent does not start several firings of a run-once job together.
func (a *agent) checkRunOnce(starts []core.Start) {
	if a.store != local {
		return
	}
	started := make(map[core.JobID]bool)
	for _, s := range starts {
		isFiring := s.Attempt == 1 && (s.Kind == core.Scheduled || s.Kind == core.CatchUp)
		isAlwaysRunOnce := !a.jobs[s.Job].ever(func(j *core.Job) bool { return j.OnMissed != core.RunOnce })
		if isFiring && isAlwaysRunOnce {
			a.check(!started[s.Job], "a single agent started several firings of a run-once job together", s.Run)
			started[s.Job] = true
		}
	}
}

// checkCause checks that the settings of a job explain why it did not start.
func (w *world) checkCause(run core.Run, o core.Outcome, j *job) {
	ran := func(f func(*process) bool) bool {
		return slices.ContainsFunc(w.processes, func(p *process) bool { return p.Job == j.ID && f(p) })
	}
	switch calm := w.quiet && !w.rolling; o.Cause {
	case core.Running:
		overlaps := ran(func(p *process) bool { return p.ended == 0 || p.ended >= run.Firing-2*skew })
		// The same write may have granted a retry, which starts after this outcome is published.
		starting := calm && w.claims(func(c claim) bool { return c.Job == j.ID && c.Attempt > 1 && w.ran[c.Run] == nil }) > 0
		w.check(j.Concurrency != core.Allow && (!calm || overlaps || starting || len(j.Uses) > 0), "skipped although nothing ran", o)
		w.check(j.OnMissed == core.Skip || len(j.Uses) == 0 || run.Request != 0, "skipped although it queues", o)
		w.check(j.OnMissed == core.Skip || run.Request != 0 || slices.ContainsFunc(w.authors[o], func(a author) bool {
			return a.at <= run.Firing+deadline || w.clocks
		}), "skipped although it catches up", o)
		w.check(!w.replacers[run], "a run was replaced by none", o)
	case core.LastFailed:
		w.check(j.OnlyIfLastSucceeded && (!calm || ran(func(p *process) bool { return p.result == core.Failed })), "halted without a failure", o)
	case core.Superseded:
		newestOnly := j.OnMissed == core.RunOnce || j.Concurrency == core.Replace && o.Result == core.Skipped || w.store == local && !queues(&j.Job)
		overdue := !queues(&j.Job) && w.time+2*skew > run.Firing+deadline
		w.check(!j.step() && (run.Attempt > 1 || newestOnly || overdue), "superseded against its policy", o)
		w.check(run.Attempt == 1 || w.claims(func(c claim) bool { return c.Job == run.Job && c.Firing > run.Firing }) > 0, "superseded by an older firing", o)
	case core.Overflow:
		w.check(!calm || w.time+2*skew >= run.Firing+maxWaiting*w.chainOf[j.ID].periods[0], "overflow of a short queue", o)
		w.check(!calm || j.lasts > 1000 || len(j.Uses) > 0 || j.Retry.Maximum > 0 || !j.step() || j.AllDone || w.time > relief, "overflow of an idle step", o)
	default:
	}
}

// checkSequence checks the runs of a job against each other. They are in the order of their grants.
func (w *world) checkSequence(j *job) {
	if j.edited != nil || w.ahead {
		return
	}
	var runs []*process
	lastFiring := make(map[core.JobID]Time) // of the scheduled starts, by chain: one does not know what waits in another
	for _, p := range w.processes {
		if p.Job != j.ID {
			continue
		}
		if before := w.ran[attempt(p.Run, p.Job, p.Attempt-1)]; before != nil && w.outcomes[before.Run].Result == core.Failed && !w.clocks {
			w.check(p.plan.at+skew >= before.ended+j.Retry.InitialDelay/2, "retry before its delay", p.Run)
		}
		if p.Attempt == 1 && p.Request == 0 {
			// Elsewhere a node may report its failure late. Only the history knows that of a job which was removed since.
			if n := len(runs) - 1; n >= 0 && j.OnlyIfLastSucceeded && !j.second && w.store == local && runs[n].seen < p.plan.order {
				w.check(w.outcomes[runs[n].Run].Result != core.Failed, "started after a failure", p.Run)
			}
			firing := lastFiring[core.JobOf(p.Chain)]
			if !j.step() && j.Concurrency != core.Allow && p.Firing < firing && w.repeats(p.Chain, firing) == 0 {
				returned := w.claims(func(c claim) bool { return c.Run == p.Run && w.absent(c.Run, c.holder, suspectAfter) }) > 0
				w.check(returned && (j.OnMissed == core.RunAll || j.Concurrency == core.Forbid), "not the oldest first", p.Run)
			}
			lastFiring[core.JobOf(p.Chain)] = p.Firing
		}
		runs = append(runs, p)
	}
	if w.quiet && w.mixed && !j.step() && !j.OnlyIfLastSucceeded && j.MissedWithin == 0 {
		w.check(slices.ContainsFunc(runs, func(p *process) bool { return p.plan.at > relief-60_000 && p.plan.at < relief }), "starved", j.ID)
	}
}

// claims counts the grants that match, whether or not they were stored.
func (w *world) claims(match func(claim) bool) (n int) {
	for c := range w.claimed {
		if match(c) {
			n++
		}
	}
	return n
}
