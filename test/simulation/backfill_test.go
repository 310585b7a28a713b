package simulation

import (
	"slices"

	"github.com/yacron2/yacron2/core"
)

// These checks make sure that a backfill never displaces a current firing.

var backfillScenario = scenario{name: "quiet, mixed jobs, backfills", store: gossip, size: 3, mixed: true, quiet: true, only: (*world).backfill}

// backfill keeps running past firings of first jobs, on any node, while the other scenarios have their faults.
func (w *world) backfill() {
	for at := faultsFrom; at < faultsTo; at += 500 + w.upTo(2500) {
		w.at(at, func() {
			c, n := &w.chains[w.rand.IntN(len(w.chains))], w.member()
			if first := c.jobs[0]; !first.pinned {
				past := every(c.periods[0]).Prev(n.now() - 20_000 - w.upTo(30_000))
				n.submit(core.Request{Action: core.Backfill, Job: first.ID, Firing: past, Again: true})
			}
		})
	}
}

func (w *world) isBackfill(request uint64) bool {
	q := w.requests[request]
	return q != nil && q.Action == core.Backfill
}

// checkBackfills sees each proposed state. It notes the firings that wait for a backfill, or for a firing that has waited in
// this way. They may start late, and after their deadline.
func (w *world) checkBackfills(key string, old, s *core.State) {
	for _, r := range s.Rounds {
		for _, x := range r.Work {
			isHeldUp := x.Request == 0 && w.heldUp[core.Run{Chain: key, Job: x.Job, Firing: r.Firing, Attempt: x.Attempt}]
			delaysOthers := x.Phase == core.Granted && (w.isBackfill(x.Request) || isHeldUp)
			if !delaysOthers {
				continue
			}
			waiting := waitingFirings(s, x.Job)
			for _, firing := range waiting {
				w.heldUp[core.Run{Chain: key, Job: x.Job, Firing: firing, Attempt: 1}] = true
			}
			c := w.chainOf[x.Job]
			mayHaveLeftTimetable := c.periods[0] != c.periods[1]
			nodeMayBeAbsent := !w.quiet || w.rolling
			if isHeldUp || mayHaveLeftTimetable || nodeMayBeAbsent {
				continue
			}
			isNewSkip := func(o core.Outcome) bool {
				return o.Job == x.Job && o.Cause == core.Running && !slices.Contains(old.Outbox, o)
			}
			wasRunning := old.Rounds.At(r.Firing).Of(x.Job) != nil && old.Rounds.At(r.Firing).Of(x.Job).Phase == core.Granted
			w.check(!wasRunning || len(waiting) > 0 || !slices.ContainsFunc(s.Outbox, isNewSkip), "skipped for a backfill", x)
			w.check(x.Cause != core.Superseded || w.wasStartedByHand(x.Job, x.RequestedAt), "a firing has replaced a backfill", x)
		}
	}
}

// catchesUp reports whether a backfill has delayed the firing of a process, and by less than the job's previous firing.
func (w *world) catchesUp(p *process) bool {
	for _, previous := range slices.Backward(w.processes) {
		isScheduledFirstAttempt := previous.Request == 0 && previous.Attempt == 1
		if previous.Job == p.Job && isScheduledFirstAttempt && previous.Firing < p.Firing {
			return w.heldUp[p.Run] && p.plan.at-p.Firing < previous.plan.at-previous.Firing
		}
	}
	return false
}

func waitingFirings(s *core.State, job core.JobID) (firings []Time) {
	for _, r := range s.Rounds {
		if x := r.Of(job); x != nil && x.Request == 0 && x.IsWaitingFirstAttempt() {
			firings = append(firings, r.Firing)
		}
	}
	return firings
}

// wasStartedByHand reports whether a person may have started a job for the present, which replaces any run.
func (w *world) wasStartedByHand(job core.JobID, since Time) bool {
	for _, q := range w.requests {
		isRecent := q.reply == 0 || q.At >= since-core.RequestLimit
		if q.Job == job && isRecent && (q.Action == core.StartJob || q.Action == core.StartRound) {
			return true
		}
	}
	return false
}
