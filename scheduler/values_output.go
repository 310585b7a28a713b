package scheduler

import (
	"cmp"
	"os"

	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/valuefile"
)

// createValueFile returns the file to which the run writes its values. After an error, the run fails without
// starting. If no step reads the values, it sets unreadFile instead, and returns "". mu is not held.
func (active *activeRun) createValueFile(host runHost) string {
	if active.valueError != "" || active.part() != history.CommandPart {
		return ""
	}
	if !active.job.IsSource {
		active.unreadFile = valuefile.CreateUnread(active.record.ID, credential(active.job.RunAs))
		return ""
	}
	path, err := valuefile.Create(host.tempDir, credential(active.job.RunAs))
	if err != nil {
		active.valueError = "$" + valuefile.Variable + " cannot be created: " + err.Error()
	}
	return path
}

// valueFile returns the path in the run's $YACRON2_OUTPUT, as far as this agent knows it. Only the command has values.
func (active *activeRun) valueFile() string {
	if active.part() != history.CommandPart {
		return os.DevNull
	}
	return cmp.Or(active.record.OutputFile, active.unreadFile, valuefile.Unavailable)
}

// collectValues moves the values that a finished run has written into its record, which may be nil. A bad file
// fails a run that has otherwise succeeded. mu is not held.
func (active *activeRun) collectValues(record *history.Run) {
	path := active.record.OutputFile
	if path == "" {
		valuefile.RemoveUnread(active.record.ID)
		return
	}
	defer valuefile.Remove(path)
	if record == nil {
		return
	}
	values := *active.record.RecordedValues()
	var err error
	values.Output, err = valuefile.Read(path)
	switch {
	case err == nil:
		record.Values = values.Fitted()
	case record.Outcome == history.Success:
		record.Outcome, record.FailReason, record.Holder = history.Failure, err.Error(), active.record.Holder
	default:
		record.Notes = append(record.Notes, err.Error())
	}
}
