package history

import "strings"

// Versions up to 0.4 record these facts only as text, and drop the corresponding fields when they forward a record.
// They also compare the text, so new records must still contain it.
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
