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

// Versions up to 0.8 know the Ending of a run only by these texts, in records, journals and handovers. They compare
// the texts, so the texts must not change.
const (
	ReplacedText     = "replaced by a newer run"
	ShutdownText     = "cancelled: the agent was stopped"
	InterruptedText  = "interrupted: the agent was stopped" // replaces ShutdownText if the run counts as failed
	OutOfContactText = "its node ended it after losing contact with the cluster (lostAfter)"
	ExitUnknownText  = "the exit code is not known, because the process outlived the agent that started it"
)

// EndingInText returns the Ending for a reason that a version up to 0.8 has written. It returns "" for any other text.
func EndingInText(reason string) Ending {
	switch reason {
	case ReplacedText:
		return Replaced
	case ShutdownText, InterruptedText:
		return Shutdown
	case OutOfContactText:
		return OutOfContact
	case ExitUnknownText:
		return ExitUnknown
	}
	return ""
}

// ParameterNote begins the note that shows a parameter which a user has set. NAME=value follows.
const ParameterNote = "started with "

// namesInNotes returns the parameters that a user has set, according to a record from a version up to 0.8. The notes may
// be masked or shortened, so their values cannot be used.
func namesInNotes(notes []string) (names []string) {
	for _, note := range notes {
		pair, isParameter := strings.CutPrefix(note, ParameterNote)
		if name, _, hasValue := strings.Cut(pair, "="); isParameter && hasValue {
			names = append(names, name)
		}
	}
	return names
}
