package history

import (
	"encoding/json"
	"strings"
	"time"
)

// A run has up to three parts, which are separate processes: the job's condition, its command and its cleanup.

// Part identifies a part of a run. The values are stored.
type Part string

// The parts, in their order.
const (
	ConditionPart Part = "if"
	CommandPart   Part = ""
	CleanupPart   Part = "finally"
)

// RunParts tells a later agent how far a run with several parts has come. Its JSON form is stored.
type RunParts struct {
	Current Part `json:"current,omitempty"`
	// Cleanup is a jobspec.StoredCleanup. It is set before the command starts, if the job has a cleanup.
	Cleanup json.RawMessage `json:"cleanup,omitempty"`
	// Ended is the record of the command. It is set before the cleanup starts.
	Ended *Run `json:"ended,omitempty"`
}

// partsPrefix begins the names of the values in the LocalKV that hold a RunParts.
const partsPrefix = "parts "

// SetParts stores the parts of a run in progress, or removes them if parts is nil.
func (v *LocalKV) SetParts(id string, parts *RunParts) {
	_ = v.change(func() { v.setParts(id, parts) })
}

func (v *LocalKV) setParts(id string, parts *RunParts) {
	var value []byte
	if parts != nil {
		value, _ = json.Marshal(parts) // Encoding times, numbers and text cannot fail.
	}
	v.set(partsPrefix+id, value)
}

// Parts returns what SetParts has stored, by the IDs of the runs.
func (v *LocalKV) Parts() map[string]*RunParts {
	v.mu.RLock()
	defer v.mu.RUnlock()
	return v.parts()
}

func (v *LocalKV) parts() map[string]*RunParts {
	all := make(map[string]*RunParts)
	for name, value := range v.byName {
		if id, ok := strings.CutPrefix(name, partsPrefix); ok {
			if parts := new(RunParts); json.Unmarshal(value, parts) == nil {
				all[id] = parts
			}
		}
	}
	return all
}

// CleanupResult says how the cleanup of a run has ended.
type CleanupResult struct {
	Failure string `json:"failure,omitempty"` // "" if the cleanup has succeeded
}

// CleanupFailure returns why the run's cleanup has failed or has not run, or "".
func (r *Run) CleanupFailure() string {
	if r.Cleanup == nil {
		return ""
	}
	return r.Cleanup.Failure
}

// MarkSkipped turns the record of a run into that of a skipped run. Such a record only keeps the condition's output. It has
// no Firing, because the firing gets the record of any other skip, or stays undone.
func (r *Run) MarkSkipped(reason string) {
	r.Outcome, r.FailReason, r.SkippedFiring = Skipped, reason, r.Firing
	r.Firing, r.RepeatedAt, r.AloneSince, r.Backfill = time.Time{}, time.Time{}, time.Time{}, false
	r.Holder, r.Request, r.SeenToEnd = 0, 0, false
	r.hideFromPrevious()
}

// TrailingSkip returns the newest of the skipped runs if it has ended after all other runs, and otherwise nil. Both lists
// are oldest first, and asides is the result of DB.Polls.
func TrailingSkip(asides, runs []*Run) *Run {
	if len(asides) == 0 {
		return nil
	}
	last := asides[len(asides)-1]
	if last.Outcome != Skipped || len(runs) > 0 && runs[len(runs)-1].FinishedAt.After(last.FinishedAt) {
		return nil
	}
	return last
}

// IsAside reports whether the run is a poll or was skipped. Such a run is not a result, and is not among the job's recent runs.
func (r *Run) IsAside() bool { return r.IsPoll() || r.Outcome == Skipped }
