package scheduler

import (
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/valuefile"
)

// createValueFile returns the file to which the instance writes its values. After an error, the instance fails without
// starting. If no step reads the values, it sets unreadFile instead, and returns "". mu is not held.
func (inst *instance) createValueFile(host runHost) string {
	if inst.valueError != "" {
		return ""
	}
	if !inst.job.IsSource {
		inst.unreadFile = valuefile.CreateUnread(inst.record.ID, credential(inst.job.RunAs))
		return ""
	}
	path, err := valuefile.Create(host.tempDir, credential(inst.job.RunAs))
	if err != nil {
		inst.valueError = "$" + valuefile.Variable + " cannot be created: " + err.Error()
	}
	return path
}

// collectValues moves the values that a finished instance has written into its record, which may be nil. A bad file
// fails a run that has otherwise succeeded. mu is not held.
func (inst *instance) collectValues(record *history.Run) {
	path := inst.record.OutputFile
	if path == "" {
		valuefile.RemoveUnread(inst.record.ID)
		return
	}
	defer valuefile.Remove(path)
	if record == nil {
		return
	}
	values := *inst.record.RecordedValues()
	var err error
	values.Output, err = valuefile.Read(path)
	switch {
	case err == nil:
		record.Values = values.Fitted()
	case record.Outcome == history.Success:
		record.Outcome, record.FailReason, record.Holder = history.Failure, err.Error(), inst.record.Holder
	default:
		record.Notes = append(record.Notes, err.Error())
	}
}
