package history

import (
	"cmp"
	"strings"
	"time"
)

// Earlier versions recorded some facts only as text. This file has those texts as they were written, so the texts of new
// records are free to change.

// Migrate adds the fields that a record of an earlier version lacks, and reports whether it has changed anything. It
// changes the value that the record points to, so that value must not be stored yet.
func (r Record) Migrate() (changed bool) {
	switch {
	case r.Run != nil:
		return r.Run.migrate()
	case r.Missed != nil:
		return r.Missed.migrate()
	}
	// Version 0.3 dropped HostJob from the annotations that it stored.
	return r.Annotation != nil && fill(&r.Annotation.HostJob, r.Annotation.Kind == HostJobKind)
}

// fill sets a field that is not set, and reports whether that has changed it.
func fill[T comparable](field *T, value T) bool {
	var zero T
	if *field != zero || value == zero {
		return false
	}
	*field = value
	return true
}

func (r *Run) migrate() bool {
	// Version 0.2 did not mark a manual run of a firing as a repeat.
	var repeatedAt time.Time
	hadProcess := r.ExitCode != nil || r.Outcome == Lost || r.Outcome == ""
	if r.Trigger == "manual" && !r.Firing.IsZero() && !r.Backfill && r.Request == 0 && hadProcess {
		repeatedAt = r.StartedAt
	}
	return cmp.Or(
		fill(&r.RepeatedAt, repeatedAt),
		fill(&r.OutOfMemory, strings.HasSuffix(r.FailReason, " (out of memory)")), // up to 0.4
		fill(&r.Code, endingInText(r.FailReason)),                                 // up to 0.8
		fill(&r.Values, valuesInNotes(r.Notes)),                                   // up to 0.8
		fill(&r.Failure, failureInText(r.FailReason, r.Notes)),                    // up to 0.10
	)
}

func (x *Missed) migrate() bool {
	return cmp.Or(
		fill(&x.Once, x.Code == "unclaimed"),                           // 0.1
		fill(&x.Manual, strings.HasPrefix(x.Reason, "manual start: ")), // up to 0.4
		fill(&x.Doubt, doubtInText(x.Reason)),                          // up to 0.10
	)
}

func endingInText(reason string) Ending {
	switch reason {
	case "replaced by a newer run":
		return Replaced
	case "cancelled: the agent was stopped", "interrupted: the agent was stopped":
		return Shutdown
	case "its node ended it after losing contact with the cluster (lostAfter)":
		return OutOfContact
	case "the exit code is not known, because the process outlived the agent that started it":
		return ExitUnknown
	}
	return ""
}

// valuesInNotes returns the names of the parameters that a user has set, or nil. The notes may be masked or shortened, so
// their values cannot be used.
func valuesInNotes(notes []string) *RunValues {
	var names []string
	for _, note := range notes {
		pair, isParameter := strings.CutPrefix(note, "started with ")
		if name, _, hasValue := strings.Cut(pair, "="); isParameter && hasValue {
			names = append(names, name)
		}
	}
	if names == nil {
		return nil
	}
	return &RunValues{Unknown: names}
}

func failureInText(reason string, notes []string) (f RuleFailure) {
	rule, byRule := strings.CutPrefix(reason, "failsWhen=")
	if !byRule {
		return f
	}
	key, _, _ := strings.Cut(rule, " ")
	f.Rule = FailRule(key)
	if len(notes) == 0 {
		return f
	}
	if limit, timedOut := strings.CutPrefix(notes[0], "ended by its executionTimeout of "); timedOut {
		f.Timeout, _ = time.ParseDuration(limit) // A damaged note is an ordinary note.
		f.NoteHasCause = f.Timeout != 0
	}
	for _, prefix := range []string{"not started: ", "out of memory: ", "ended by signal "} {
		f.NoteHasCause = f.NoteHasCause || strings.HasPrefix(notes[0], prefix)
	}
	return f
}

func doubtInText(reason string) Doubt {
	switch {
	case reason == "it was pending when the job was moved to another chain, which may have run it":
		return Moved
	case strings.HasSuffix(reason, "; a node that is out of reach may have run it"):
		return OutOfReach
	}
	return ""
}
