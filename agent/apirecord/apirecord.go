// Package apirecord converts the records of the history to the types of package api.
package apirecord

import (
	"cmp"
	"fmt"

	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/scheduler/history"
)

// Duration returns how long a run took in seconds, nil if that is unknown.
func Duration(r *history.Run) *float64 {
	if took, ok := r.Duration(); ok {
		return new(took.Seconds())
	}
	return nil
}

// Run converts a finished run.
func Run(r history.Run) api.Run {
	out := api.Run{
		Outcome:    string(r.ShownOutcome()),
		ExitCode:   r.ExitCode,
		StartedAt:  api.At(r.StartedAt),
		FinishedAt: api.At(r.FinishedAt),
		Duration:   Duration(&r),
		FailReason: api.NullString(r.FailReason),
		Cause:      r.Cause(),
		ID:         r.ID,
		Firing:     api.At(cmp.Or(r.Firing, r.SkippedFiring)),
		Trigger:    r.Trigger,
		Attempt:    r.Attempt,
		Node:       r.Node,
		By:         r.By,
		Key:        r.Key,
		Notes:      r.Notes,
		Version:    r.Version,
		Trial:      r.Trial,
		Checksum:   Checksum(r.Checksum),

		RetryAt:     api.At(r.RetryAt),
		MaxRSSBytes: r.MaxRSS,
		OutOfMemory: r.OutOfMemory,
		ErrorLine:   r.ErrorLine,
		Values:      Values(&r),

		CleanupFailure: r.CleanupFailure(),
	}
	if r.Outcome != history.Skipped {
		out.PollUntil = api.At(r.PollUntil)
	}
	out.OutputLines, _ = r.Printed()
	if cpu := r.UserCPU + r.SystemCPU; cpu > 0 {
		out.CPUSeconds = new(cpu.Seconds())
	}
	return out
}

// Checksum formats the checksum of a job or a run. It returns "" for 0, which stands for an unknown checksum.
func Checksum(sum uint32) string {
	if sum == 0 {
		return ""
	}
	return fmt.Sprintf("%08x", sum)
}

// Values returns nil if a run has no values.
func Values(r *history.Run) *api.Values {
	if r.Values == nil && len(r.Notes) == 0 {
		return nil
	}
	v := r.RecordedValues()
	if len(v.All())+len(v.Unknown) == 0 && v.BadSource+v.Missing == "" {
		return nil
	}
	return &api.Values{Set: v.Set, Received: v.Received, Output: v.Output, Unknown: v.Unknown, BadSource: v.BadSource, Missing: v.Missing}
}

// Missed converts a missed firing.
func Missed(m history.Missed) api.Missed {
	return api.Missed{
		Firing: api.At(m.Firing), At: api.At(m.At), Code: m.Code, Reason: m.Reason, MayHaveRun: m.Doubt != "",
		First: api.At(m.First), Count: m.Count,
	}
}

// ClusterMissed is Missed with the node that recorded it.
func ClusterMissed(m history.Missed) api.Missed {
	out := Missed(m)
	out.Node = m.Node
	return out
}
