package simcluster

import (
	"fmt"
	"math/bits"
	"slices"
	"time"

	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/internal/simfault"
	"github.com/yacron2/yacron2/scheduler/history"
)

// converging is the time after which, when all is well again, all nodes see the same.
const converging = 6 * time.Second

// firings lists the instants of a job in a span of the run.
func (w *world) firings(job string, from, to time.Duration) (list []election.Firing) {
	every := period[job]
	for at := w.began.Add(from).Truncate(every); at.Before(w.began.Add(to)); at = at.Add(every) {
		if !at.Before(w.began.Add(from)) {
			list = append(list, election.Firing{Job: job, At: at.UTC()})
		}
	}
	return list
}

// reloads reports whether jobs change in the run.
func (w *world) reloads() bool {
	return slices.ContainsFunc(w.sc.Faults, func(f simfault.Fault) bool { return f.Kind == simfault.Reload || f.Kind == simfault.Roll })
}

// leaderJobs lists the Leader jobs that never change in the run.
func (w *world) leaderJobs() []string {
	if w.reloads() {
		return []string{jobSolo}
	}
	return []string{jobSolo, jobTick, jobFlaky}
}

// unrun lists the Leader firings of a span that did not run.
func (w *world) unrun(from, to time.Duration) (list []election.Firing) {
	for _, job := range w.leaderJobs() {
		for _, f := range w.firings(job, from, to) {
			if len(w.account.launches[f]) == 0 && !w.overlaps(f) {
				list = append(list, f)
			}
		}
	}
	return list
}

// overlaps reports whether a run of the firing could have met another one of a job whose
// runs must not overlap.
func (w *world) overlaps(f election.Firing) bool {
	if f.Job != jobSolo {
		return false
	}
	from := f.At.Sub(w.began)
	for g, runs := range w.account.launches {
		if g.Job != f.Job || g == f {
			continue
		}
		for _, x := range runs {
			if x.until > from-2*time.Second && x.at < from+simDeadline {
				return true
			}
		}
	}
	return false
}

// excuse says why a firing may be lost although the network was good from its instant
// on; "" if nothing excuses it.
func (w *world) excuse(f election.Firing) string {
	l := w.account
	quorum := election.Quorum(w.sc.N)
	there := 0 // processes that were there before, and stay
	for _, x := range l.lives {
		if x.from < f.At.Sub(w.began)-1500*time.Millisecond && x.to == 0 && w.sc.Gone>>x.machine&1 == 0 {
			there++
		}
	}
	if there < quorum {
		return "too few nodes were there"
	}
	switch holders := l.votes[f]; {
	case len(holders) > 1:
		return "split votes"
	case bits.OnesCount(l.refused[f][election.RefusedFenced]|w.sc.Gone) > w.sc.N-quorum:
		return "fenced majority"
	default:
		for instance := range holders {
			for _, x := range l.lives {
				if x.instance == instance && x.to != 0 {
					return "votes of a dead claimant"
				}
			}
		}
	}
	return ""
}

// lost returns what was lost in good times and must not have been.
func (w *world) lost() string {
	good := w.sc.Length + converging
	for _, f := range w.unrun(good, good+w.sc.Calm-converging-2*time.Second) {
		return "lost although all was well: " + w.tell(f)
	}
	for _, f := range w.unrun(w.sc.Length, good) {
		if w.excuse(f) == "" {
			return "lost although all was well from its instant on: " + w.tell(f)
		}
	}
	for _, f := range w.firings(jobCheap, good, good+w.sc.Calm-converging-2*time.Second) {
		n := len(w.account.launches[f])
		apart := bits.OnesCount(w.sc.Gone)
		if w.sc.Dead {
			apart = 0
		}
		if n != 1+apart {
			return fmt.Sprintf("ran %d times in %d parts: %s", n, 1+apart, w.tell(f))
		}
	}
	return ""
}

// disagree returns how the views of the nodes that can reach each other differ at the
// end.
func (w *world) disagree() string {
	leader := ""
	for i, v := range w.account.views {
		if v == nil || w.sc.Gone>>i&1 == 1 {
			continue
		}
		switch {
		case !v.Quorate() || v.Leader() == "":
			return fmt.Sprintf("node %d sees no leader", i)
		case leader == "":
			leader = v.Leader()
		case leader != v.Leader():
			return fmt.Sprintf("node %d sees %s lead, others %s", i, v.Leader(), leader)
		}
	}
	return ""
}

// unrecorded returns a Leader firing that did not run and that no node recorded,
// although a node was there to do so from its instant on.
func (w *world) unrecorded(until time.Duration) string {
	for _, f := range w.unrun(0, until) {
		if len(w.account.losses[f]) == 0 && w.witness(f) != "" && !w.unaware(f) {
			return fmt.Sprintf("nobody wrote down, though %s was there: %s", w.witness(f), w.tell(f))
		}
	}
	return ""
}

// unaware reports whether a firing was granted to a process that died long after that
// without having started it: answers were lost, so that it did not know. Who hears from a
// process that much later takes it that it has run the job, or has written down why not.
func (w *world) unaware(f election.Firing) bool {
	const startSlack = time.Second
	m, ok := w.account.majority[f]
	return ok && slices.ContainsFunc(w.account.lives, func(x *life) bool {
		return x.instance == m.instance && x.to > m.at+startSlack
	})
}

// witness returns a process that went through the whole time in which a firing could
// start, and some more.
func (w *world) witness(f election.Firing) string {
	at := f.At.Sub(w.began)
	from, to := at-2*time.Second, at+simDeadline+2*time.Second
	for _, x := range w.account.lives {
		if x.from > from || x.to != 0 && x.to < to || x.set {
			continue
		}
		if !slices.ContainsFunc(x.idle, func(s span) bool { return s.from < to && s.to > from }) {
			return x.instance
		}
	}
	return ""
}

// tell describes what is known of a firing.
func (w *world) tell(f election.Firing) string {
	l := w.account
	return fmt.Sprintf("%s at %v: launches %v, votes %v, refused %v, losses %v", f.Job, f.At.Sub(w.began),
		l.launches[f], l.votes[f], l.refused[f], l.losses[f])
}

// explain describes what happened, for a failure message.
func (w *world) explain() string {
	text := fmt.Sprintf("scenario %+v\ndecided %v", w.sc, w.account.decided)
	for _, m := range w.machines {
		if m.proc == nil {
			text += "\n" + m.name + " is down"
			continue
		}
		d := election.Decide(election.Leader, true, m.proc.member.view, jobTick)
		text += fmt.Sprintf("\n%s, %s: %s, owner %s: %s", m.proc.instance, m.proc.set.id, d.Action, d.Owner, d.Reason)
	}
	return text
}

// oneShots returns an @reboot job that was started twice under one job set, in a run in
// which no process ended: its votes don't outlive a process.
func (w *world) oneShots() string {
	if slices.ContainsFunc(w.account.lives, func(x *life) bool { return x.to != 0 }) || w.sc.Resize.By != 0 || w.sc.Joiners != 0 {
		return ""
	}
	for set, runs := range w.account.boots {
		if len(runs) > 1 {
			return fmt.Sprintf("the one-shot of %s ran %d times: %v", set, len(runs), runs)
		}
	}
	return ""
}

// handedOver returns what nodes that come and go one at a time lost or doubled.
func (w *world) handedOver() string {
	end := w.sc.Length + w.sc.Calm - simDeadline - time.Second
	for _, f := range w.unrun(converging, end) {
		if !w.died(f) && len(w.account.votes[f]) < 2 {
			return "lost in a hand-over: " + w.tell(f)
		}
	}
	for _, f := range w.firings(jobCheap, converging, end) {
		at, n, most := f.At.Sub(w.began), len(w.account.launches[f]), 1
		for _, x := range w.account.lives {
			if x.to != 0 && x.stop == 0 && at > x.to-500*time.Millisecond && at < x.to {
				most = 2 // it died before it could report that it ran the job
			}
		}
		if n < 1 || n > most {
			return fmt.Sprintf("ran %d times: %s", n, w.tell(f))
		}
	}
	return ""
}

// owed returns a firing that was still to run and did not, or not once, or that no node recorded.
func (w *world) owed() string {
	for _, f := range w.firings(jobOwed, converging, w.sc.Length+converging) {
		runs, losses := len(w.account.launches[f]), len(w.account.losses[f])
		if runs > 1 || runs == 0 && losses == 0 || runs == 0 && len(w.account.votes[f]) == 0 {
			return fmt.Sprintf("owed, and ran %d times: %s", runs, w.tell(f))
		}
	}
	return ""
}

// forgotten returns a step that was to follow a job and did not, although no node recorded that.
func (w *world) forgotten() string {
	for _, f := range w.firings(jobNext, 0, w.sc.Length) {
		next := w.account.launches[f]
		x := w.account.newest(jobOwed, f.At)
		if x == nil || len(next) > 0 || len(w.account.losses[f]) > 0 || (w.died(f) || len(w.account.votes[f]) > 1) && w.lostEverywhere(f) {
			continue
		}
		if l := w.account.lives[slices.IndexFunc(w.account.lives, func(l *life) bool { return l.instance == x.instance })]; l.to == 0 || l.to > x.until+time.Second {
			return "a step was forgotten: " + w.tell(f)
		}
	}
	return ""
}

// lostEverywhere reports whether all running nodes have a lost run for f. That is the record of a step
// whose node died between claim and start, or whose votes were split.
func (w *world) lostEverywhere(f election.Firing) bool {
	lost := func(r history.Run) bool { return r.Outcome == history.Lost && r.Firing.Equal(f.At) }
	return !slices.ContainsFunc(w.machines, func(m *machine) bool {
		return m.proc != nil && !slices.ContainsFunc(m.records.ClusterRuns(f.Job, 50), lost)
	})
}

// misreported returns a firing that a node has on record as missed at the end although it ran,
// or that was reported more than once in a run without faults.
func (w *world) misreported() string {
	for f, losses := range w.account.losses {
		if len(losses) > 1 && w.sc.Orderly && !crossed(losses) {
			return "reported twice: " + w.tell(f)
		}
		runs := w.account.launches[f]
		if len(runs) == 0 || f.At.Sub(w.began) > w.sc.Length {
			continue
		}
		if x := w.account.lives[slices.IndexFunc(w.account.lives, func(x *life) bool { return x.instance == runs[0].instance })]; x.to != 0 {
			continue // it may have died before it reported that it ran the job
		}
		if w.sc.Gone>>runs[0].machine&1 == 1 {
			continue // a node that is never reachable runs PreferLeader jobs, and can't report that
		}
		for _, m := range w.machines {
			if m.proc != nil && w.sc.Gone>>m.index&1 == 0 && slices.ContainsFunc(m.records.ClusterMissed(f.Job, 50), func(x history.Missed) bool { return x.Firing.Equal(f.At) }) {
				return fmt.Sprintf("node %d has it as missed, and it ran: %s", m.index, w.tell(f))
			}
		}
	}
	return ""
}

// died reports whether a process that got votes for a firing ended soon after it was due. For a step, which
// may be claimed long after its round began, the time counts from the grant.
func (w *world) died(f election.Firing) bool {
	due := f.At.Sub(w.began)
	if after[f.Job] != nil {
		due = max(due, w.account.majority[f].at)
	}
	for instance := range w.account.votes[f] {
		for _, x := range w.account.lives {
			if x.instance == instance && x.to != 0 && x.to < due+3*time.Second {
				return true
			}
		}
	}
	return false
}

// stoodDown returns what ran, or did not, although two nodes bear one name.
func (w *world) stoodDown() string {
	end := w.sc.Length + w.sc.Calm - 2*time.Second
	for _, job := range w.leaderJobs() {
		for _, f := range w.firings(job, converging, end) {
			if len(w.account.launches[f]) > 0 {
				return "ran in spite of a conflict: " + w.tell(f)
			}
		}
	}
	for _, f := range w.firings(jobCheap, converging, end) {
		if n := len(w.account.launches[f]); n != 1 {
			return fmt.Sprintf("ran %d times: %s", n, w.tell(f))
		}
	}
	return ""
}
