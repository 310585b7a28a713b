package judge

import (
	"maps"
	"slices"
	"time"
)

// The jobs of the chain whose attempts are in Evidence.Pipeline. Each attempt writes its random ID as a value, and each
// step receives the values of all jobs before it. Whenever a round stops, the checker repeats it with "chain retry".
const (
	AwaitJob    = "await" // polls
	LoadJob     = "load"
	AnnounceJob = "announce"
)

// WrongValues checks that a step gets exactly the value of its own round's last attempt, or does not start. The runs
// are sorted by start time.
func WrongValues(runs []Run) []Finding { return wrongValue(&Evidence{Pipeline: runs}).Findings }

func wrongValue(e *Evidence) Verdict {
	var v Verdict
	for i, r := range e.Pipeline {
		v.Cases += len(r.Received)
		for _, source := range slices.Sorted(maps.Keys(r.Received)) {
			attempts := filter(e.Pipeline[:i], func(a Run) bool { return a.Job == source && a.Firing.Equal(r.Firing) })
			got := r.Received[source]
			if len(attempts) == 0 {
				v.run(r, "got %q, although %s has not run in that round", got, source)
			} else if last := attempts[len(attempts)-1]; got != last.ID {
				v.run(r, "got %q, but the last attempt of %s wrote %q", got, source, last.ID)
			}
		}
	}
	return v
}

// UnfinishedRounds returns the first runs of the rounds whose last job has not succeeded.
func UnfinishedRounds(runs []Run) (firsts []Run) {
	handled := map[time.Time]bool{}
	for _, r := range runs {
		if r.Job == AnnounceJob && r.succeeded() {
			handled[r.Firing.UTC()] = true
		}
	}
	for _, r := range runs {
		if !handled[r.Firing.UTC()] {
			handled[r.Firing.UTC()] = true
			firsts = append(firsts, r)
		}
	}
	return firsts
}

// unfinishedRound checks that the pipeline runs, and that each round gets done. If a record was lost with its disk, a
// step waits ten minutes for that record, and holds up the later rounds.
func unfinishedRound(e *Evidence) Verdict {
	var v Verdict
	v.Cases = len(filter(e.Pipeline, func(r Run) bool { return r.Job == AwaitJob && r.Attempt == 1 }))
	if e.Setup.Pipeline && len(e.Pipeline) == 0 {
		v.add(AwaitJob, time.Time{}, "", e.To, "has never run")
	}
	for _, r := range UnfinishedRounds(e.Pipeline) {
		if within(r.Firing, e.From, e.To) && !e.mayAwaitLostRecord() {
			v.run(r, "began a round in which %s has not succeeded", AnnounceJob)
		}
	}
	return v
}

// mayAwaitLostRecord reports whether a node of the pipeline has lost its disk before it could share a record.
func (e *Evidence) mayAwaitLostRecord() bool {
	return slices.ContainsFunc(e.Pipeline, func(r Run) bool {
		shared := e.noticed(r.Node, r.End, silences...).Add(e.Setup.Failover)
		return r.Job != AnnounceJob && !r.End.IsZero() && e.hit(r.Node, r.Start, shared, wipes...)
	})
}
