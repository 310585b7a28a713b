package outcome

import (
	"time"

	"github.com/yacron2/yacron2/core"
	"github.com/yacron2/yacron2/scheduler/history"
)

// Record is what to write. The zero value is nothing.
type Record struct {
	// Record is for the history. It is empty for a skip that stands for no firing.
	history.Record
	// Decision is for the job's recent decisions, which "why" shows. It may be nil.
	Decision *Decided
	// Report says that people are to be notified, because no node that has run the job will do that.
	Report bool
	// Failed is the attempt before a retry that was given up, if it is known.
	Failed *history.Run
}

// Miss returns the record of firings that did not run.
func Miss(job Job, by Agent, v Decided) Record {
	m := &history.Missed{
		Job: job.Name, Firing: v.Firing, At: by.Now, Code: v.Code, Reason: v.Reason,
		Node: by.Node, HostJob: job.HostJob, EntryID: job.EntryID, Once: job.Scope == "",
	}
	if !v.First.Equal(v.Firing) {
		m.First = v.First
		m.Count = int64(v.Count)
	}
	record := Record{Record: history.Record{Missed: m}}

	isUnwanted := !job.isConfigured() || !job.Enabled || job.Retired
	nothingIsLost := v.Code == CodeCovered || (v.Code == CodeRemoved && isUnwanted)
	if !nothingIsLost {
		record.Report = true
		record.Decision = &v
	}
	return record
}

// newRun returns the fields that all records of the outcome's attempt have.
func (in *Input) newRun(trigger Trigger) *history.Run {
	var repeat time.Time
	if in.Firing != 0 {
		repeat = in.Asked.UTC()
	}
	return &history.Run{
		ID: in.NewID, Job: in.Job.Name, HostJob: in.Job.HostJob, EntryID: in.Job.EntryID, Trigger: string(trigger),
		Firing: in.Firing.UTC(), Repeat: repeat, Attempt: in.Attempt,
	}
}

// ResultOf returns the result that a record shows. It is 0 for a run in progress.
func ResultOf(o history.Outcome) core.Result {
	switch o {
	case history.Success:
		return core.Succeeded
	case history.Failure:
		return core.Failed
	case history.Cancelled:
		return core.Cancelled
	case history.Lost:
		return core.Lost
	}
	return 0
}
