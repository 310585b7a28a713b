package history

import (
	"encoding/json"
	"strings"

	"github.com/yacron2/yacron2/scheduler/run"
)

// JournalPrefix begins the names of the values in which the scheduler keeps its journal of granted runs.
const JournalPrefix = "run "

// Cancellation says why a run is being cancelled. The zero value means that the run is not being cancelled. The field
// names are stored.
type Cancellation struct {
	Text string `json:"Cancelled,omitempty"` // becomes Run.FailReason
	Code Ending `json:"CancelCode,omitempty"`
}

// JournalRun is part of an entry in the journal, the list of granted runs that the scheduler keeps in the LocalKV.
// The history reads this part after a crash, so that the history and the scheduler record the same outcome for the
// run.
type JournalRun struct {
	ID string
	Cancellation
	Left        *LeftRunning     `json:",omitempty"`
	Termination *run.Termination `json:",omitempty"` // set once the run is about to be signalled
}

// LeftRunning marks a run that an agent has deliberately left running when it stopped.
type LeftRunning struct {
	Boot    string         // the boot of the machine at that time; "" if every start of the agent counts as a boot
	Readers []run.Identity `json:",omitempty"` // the processes that discard the run's output
}

// endedWithMachine reports whether the machine has rebooted since the run was left. The receiver may be nil.
func (l *LeftRunning) endedWithMachine(boot string) bool {
	return l != nil && (l.Boot != boot || boot == "")
}

// journalRuns returns the runs in the journal, by their IDs. An orderly reboot counts as a cancellation of the runs that
// were left running. mu is held.
func (v *LocalKV) journalRuns(boot string) map[string]JournalRun {
	runs := make(map[string]JournalRun)
	for name, value := range v.byName {
		var entry JournalRun
		if !strings.HasPrefix(name, JournalPrefix) || json.Unmarshal(value, &entry) != nil {
			continue
		}
		if entry.Left.endedWithMachine(boot) {
			entry.Cancellation = Cancellation{Text: ShutdownText, Code: Shutdown}
		}
		runs[entry.ID] = entry
	}
	return runs
}
