package history

import (
	"encoding/json"
	"strings"
)

// JournalPrefix begins the names of the values in which the scheduler keeps its journal of granted runs.
const JournalPrefix = "run "

// ReplacedText is the stored JournalRun.Cancelled of a run that a newer one replaces. Such a run leaves no record.
const ReplacedText = "replaced by a newer run"

// JournalRun is the part of a journal value that the history reads after a crash, so that the history and the scheduler
// record the same outcome for the run.
type JournalRun struct {
	ID        string
	Cancelled string `json:",omitempty"` // the reason, if the run is being ended
}

// cancelsInJournal returns why runs were being cancelled, by their IDs; mu is held.
func (v *Values) cancelsInJournal() map[string]string {
	reasons := make(map[string]string)
	for name, value := range v.byName {
		var run JournalRun
		if strings.HasPrefix(name, JournalPrefix) && json.Unmarshal(value, &run) == nil {
			reasons[run.ID] = run.Cancelled
		}
	}
	return reasons
}
