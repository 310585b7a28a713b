package ledger

import (
	"time"

	"github.com/yacron2/yacron2/internal/lists"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/outcome"
)

// Ledger lists the firings of a chain that have had any result other than a scheduled success.
type Ledger struct {
	// Rounds has the rounds in the period that have a record other than a scheduled success, oldest first.
	Rounds []Round
	// WithoutFiring has the unsuccessful starts in the period that have no firing, such as manual runs and @reboot jobs.
	WithoutFiring []Entry

	chain *Chain
	byJob map[string][]*Entry
}

// Read returns the ledger of a chain. It builds an index in the unexported fields of c, and the result refers to c. The caller
// must therefore not change c while it uses the result.
func Read(c *Chain) *Ledger {
	c.buildIndex()
	l := &Ledger{chain: c, byJob: make(map[string][]*Entry)}
	for _, j := range c.Jobs {
		for _, e := range j.Earlier {
			e.Job = j
			c.judgeAgain(&e)
			l.note(&e)
		}
		l.WithoutFiring = append(l.WithoutFiring, c.startsWithoutFiring(j)...)
	}
	l.Rounds = lists.Map(c.candidates(), c.roundOf)

	for i := range l.WithoutFiring {
		l.note(&l.WithoutFiring[i])
	}
	for _, r := range l.Rounds {
		for i := range r.Entries {
			l.note(&r.Entries[i])
		}
	}
	return l
}

// note adds an entry to the result of Of, unless the job has succeeded, was skipped on purpose, or only waits for an earlier
// job.
func (l *Ledger) note(e *Entry) {
	isRetried := e.GoesOn() && e.Failure != nil
	isOwnFault := e.Cause.LeavesUndone() && (e.Cause != Blocked || e.IsStop)
	if isRetried || isOwnFault {
		l.byJob[e.Job.Name] = append(l.byJob[e.Job.Name], e)
	}
}

// Of returns the entries in which a job has been unsuccessful, including those that a dismissal or a later success has
// settled. It includes the failures that are being retried, but not the rounds in which an earlier job's failure has blocked
// the job.
func (l *Ledger) Of(job string) []*Entry { return l.byJob[job] }

// At returns the round of one firing.
func (l *Ledger) At(firing time.Time) Round { return l.chain.roundOf(single(firing)) }

// ReadRound is like Read and At, for a caller that needs only one round.
func ReadRound(c *Chain, firing time.Time) *Round {
	c.buildIndex()
	return new(c.roundOf(single(firing)))
}

// startsWithoutFiring returns the entries of a job's unsuccessful starts that have no firing.
func (c *Chain) startsWithoutFiring(j *Job) (entries []Entry) {
	add := func(e Entry, began time.Time) {
		if !contains(c.Period, began.Truncate(time.Second)) {
			return
		}
		e.Job, e.Span, e.Count = j, history.Span{First: began, Last: began}, 1
		e.Standing, e.IsStop, e.Remedy.Action = Undone, true, Start
		if e.Dismissal = j.Dismissals.Find(time.Time{}, e.At); e.Dismissal != nil {
			e.Standing, e.Why, e.IsStop = NotNeeded, dismissedText, false
		}
		c.judgeProblem(&e)
		entries = append(entries, e)
	}
	for _, run := range j.Runs {
		hasEnded := run.Outcome != "" && !run.IsAside() && !run.IsCheck()
		if run.Firing.IsZero() && hasEnded && run.Outcome != history.Success && !run.CancelledByUser() {
			add(Entry{Cause: Failed, Run: run, Failure: run, Failures: countFailures(run), At: run.FinishedAt}, Began(run))
		}
	}
	for _, m := range j.Misses {
		if m.Firing.IsZero() && !outcome.LosesNoWork(m.Code) {
			add(Entry{Cause: Missed, Miss: m, At: m.At}, m.At)
		}
	}
	return entries
}
