package history

import "strings"

// Versions up to 0.4 state these facts only in words, and drop the fields when they pass a record on. They also
// compare the words, so new records keep them.
const (
	// ManualPrefix begins the Reason of a record with Missed.Manual.
	ManualPrefix = "manual start: "
	// OutOfMemorySuffix ends the FailReason of a record with Run.OutOfMemory.
	OutOfMemorySuffix = " (out of memory)"
)

// IsManual returns Manual, also for a record from an older version.
func (x *Missed) IsManual() bool {
	return x.Manual || strings.HasPrefix(x.Reason, ManualPrefix)
}

// FailedOutOfMemory returns OutOfMemory, also for a record from an older version.
func (r *Run) FailedOutOfMemory() bool {
	return r.OutOfMemory || strings.HasSuffix(r.FailReason, OutOfMemorySuffix)
}
