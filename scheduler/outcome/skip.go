package outcome

import (
	"cmp"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"time"

	"github.com/yacron2/yacron2/core"
	"github.com/yacron2/yacron2/scheduler/history"
)

// SkipKind is the history.Annotation.Kind of annotations about skipped firings. The time of such an annotation is the
// time of the newest firing that it covers.
const SkipKind = history.SkipKind

// Skip is the data of an annotation of SkipKind.
type Skip struct {
	First time.Time `json:"first,omitzero"` // First is the oldest firing, if there are several.
	// Count is the number of firings if there are several, or 0 if the number is unknown.
	Count      int64     `json:"count,omitzero"`
	RepeatedAt time.Time `json:"repeat,omitzero"` // See history.Run.RepeatedAt.
	Code       string    `json:"code"`
	// Blocked is set if an upstream job did not succeed. That job may have left the chain since.
	Blocked bool `json:"blocked,omitzero"`

	// ReadSkips copies these fields from the enclosing annotation.
	Firing time.Time `json:"-"`
	Node   string    `json:"-"`
}

// Covers reports whether a firing is among the skipped firings.
func (s Skip) Covers(firing time.Time) bool {
	return !firing.Before(cmp.Or(s.First, s.Firing)) && !firing.After(s.Firing)
}

// Reason explains the skip.
func (s Skip) Reason() string { return skipTexts[s.Code] }

// ConditionText is the reason of work that the job's condition has skipped.
const ConditionText = "its condition (if) was not met"

var skipTexts = map[string]string{
	CodePaused:           PausedText,
	CodeCondition:        ConditionText,
	CodeCron:             CronText,
	CodeRunning:          RunningText,
	CodeLastFailed:       LastFailedText,
	CodeRunningElsewhere: "the job was still running on another node",
	CodeUpstream:         "a job before it did not succeed, or was skipped",
	CodeReplaced:         "a newer firing replaced it",
	CodeRemoved:          "when it was due, it or a job before it was removed, disabled or in another chain",
}

// ReadSkips decodes the annotations of SkipKind that pass a node filter; see history.PassesNodeFilter.
func ReadSkips(nodeFilter string, annotations []history.Annotation) (skips []Skip) {
	for _, n := range annotations {
		skip := Skip{Firing: n.At, Node: n.Node}
		if history.PassesNodeFilter(nodeFilter, n.Node, n.HostJob) && json.Unmarshal(n.Data, &skip) == nil {
			skips = append(skips, skip)
		}
	}
	return skips
}

// Replaced returns the annotation that takes the place of the record of a replaced run. requestedAt is as in core.Work.
func Replaced(job Job, by Agent, run core.Run, requestedAt core.Time) Record {
	return skipRecord(job, by, core.Outcome{Run: run, First: run.Firing, RequestedAt: requestedAt}, CodeReplaced)
}

// LeftToCron returns the skip of a firing that a running cron starts.
func LeftToCron(job Job, by Agent, run core.Run) Record {
	record := skipRecord(job, by, core.Outcome{Run: run, First: run.Firing}, CodeCron)
	record.Decision = new(DecisionOn(run).With(DecidedSkipped, CodeCron, CronText))
	return record
}

// skipRecord returns the annotation for a skip. Work without a firing does not get an annotation. Neither does a retry,
// because the first attempt has already left a record for the firing.
func skipRecord(job Job, by Agent, o core.Outcome, code string) Record {
	if o.Firing == 0 || o.Attempt != 1 {
		return Record{}
	}
	skip := Skip{Code: code, RepeatedAt: o.RequestedAt.UTC(), Blocked: o.Result == core.Blocked}
	if o.First != o.Firing {
		skip.First = o.First.UTC()
		skip.Count = o.Count
	}
	data, _ := json.Marshal(skip) // Encoding a Skip cannot fail.

	// All nodes that write this annotation give it the same ID.
	sum := sha256.Sum256(fmt.Appendf(nil, "%s%q%q", data, job.Name, job.NodeFilter))
	return Record{Annotation: &history.Annotation{
		ID: fmt.Sprintf("%012x%x", o.Firing, sum[:8]), Kind: SkipKind, At: o.Firing.UTC(), Data: data,
		Job: job.Name, Node: by.Node, HostJob: job.HostJob, EntryID: job.EntryID,
	}}
}
