package outcome

import (
	"time"

	"github.com/yacron2/yacron2/core"
	"github.com/yacron2/yacron2/scheduler/history"
)

// Record describes what the caller must store and report. The zero value means that there is nothing to do.
type Record struct {
	// Record is added to the history. It is empty for a skipped retry, and for skipped work without a firing.
	history.Record
	// Decision is added to the job's recent decisions, which the command "why" shows. It may be nil.
	Decision *Decided
	// Report is set if the caller must send the notifications, because no node that ran the job will send them.
	Report bool
	// Failed is the failed attempt that preceded an abandoned retry, if known.
	Failed *history.Run
}

// Miss returns the record of firings that did not run.
func Miss(job Job, by Agent, v Decided) Record {
	m := &history.Missed{
		Job: job.Name, Firing: v.Firing, At: by.Now, Code: v.Code, Reason: v.Reason, Doubt: v.Doubt,
		Node: by.Node, HostJob: job.HostJob, EntryID: job.EntryID, Once: job.NodeFilter == "",
	}
	if !v.First.Equal(v.Firing) {
		m.First = v.First
		m.Count = int64(v.Count)
	}
	record := Record{Missed: m}

	isUnwanted := !job.isConfigured() || !job.Enabled || job.Retired
	nothingIsLost := v.Code == CodeCovered || (v.Code == CodeRemoved && isUnwanted)
	if !nothingIsLost {
		record.Report = true
		record.Decision = &v
	}
	return record
}

// newRun returns a run record with only the fields that identify the outcome's attempt.
func (in *Input) newRun(trigger Trigger) *history.Run {
	var repeat time.Time
	if in.Firing != 0 {
		repeat = in.RequestedAt.UTC()
	}
	return &history.Run{
		ID: in.NewID, Job: in.Job.Name, HostJob: in.Job.HostJob, EntryID: in.Job.EntryID, Trigger: string(trigger),
		Firing: in.Firing.UTC(), RepeatedAt: repeat, Attempt: in.Attempt, Trial: core.IsTrial(in.Request),
	}
}

// ResultOf returns the result that a record shows. It is 0 for a run in progress.
func ResultOf(o history.Outcome) core.Result {
	switch o {
	case history.Success:
		return core.Succeeded
	case history.Failure, history.NotYet:
		return core.Failed
	case history.Cancelled:
		return core.Cancelled
	case history.Lost:
		return core.Lost
	}
	return 0
}

// ForCore returns the parts of a record that the core reads.
func ForCore(run *history.Run) core.Record {
	return core.Record{
		ID: run.ID, Firing: core.TimeOf(run.Firing), RequestedAt: core.TimeOf(run.RepeatedAt), Attempt: run.Attempt,
		Started: core.TimeOf(run.StartedAt), Ended: core.TimeOf(run.FinishedAt), Result: ResultOf(run.Outcome),
		Manual: run.Trigger == string(TriggerManual), Inferred: run.Inferred, AloneSince: core.TimeOf(run.AloneSince),
		Node: run.Node, Request: run.Request, SeenToEnd: run.SeenToEnd, IsCheck: run.IsCheck(), IsTrial: run.Trial,
		RetryFollows: !run.RetryAt.IsZero() || !run.PollUntil.IsZero(),
	}
}
