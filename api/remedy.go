package api

import "slices"

// The values of Remedy.Action. Each is a command of yacron2, except that RemedyDismiss stands for "repair -dismiss". Later
// versions may add actions.
const (
	RemedyRepair   = "repair"
	RemedyDismiss  = "dismiss"
	RemedyRun      = "run"
	RemedyRunChain = "chain run"
	RemedyRetry    = "chain retry"
	RemedyApprove  = "chain approve"
	RemedyCancel   = "cancel"
	RemedyResume   = "resume"
	RemedyReload   = "reload"

	// These only show information.
	RemedyWhy       = "why"
	RemedyShowChain = "chain show"
	RemedyHistory   = "job history"
	RemedyLogs      = "job logs"
)

// Remedy is the command of a Condition as data. The fields are the options of that command.
type Remedy struct {
	Action string `json:"action"`
	Job    string `json:"job,omitempty"`
	Node   string `json:"node,omitempty"`
	// At is one firing or round. From and To are a period of firings, and To is absent if the period has no end.
	At    Instant `json:"at,omitzero"`
	From  Instant `json:"from,omitzero"`
	To    Instant `json:"to,omitzero"`
	Again bool    `json:"again,omitempty"`
	// Lost makes a repair include work that may have been done. With RemedyCancel, it gives up a run whose node does not
	// answer.
	Lost bool `json:"lost,omitempty"`
	// Steps lists the jobs at which a round continues.
	Steps []string `json:"steps,omitempty"`
	// Set lists parameters as NAME=VALUE, or as NAME if the user must supply the value.
	Set   []string `json:"set,omitempty"`
	RunID string   `json:"run_id,omitempty"`
}

// Is reports whether the remedy has one of some actions. r may be nil.
func (r *Remedy) Is(actions ...string) bool { return r != nil && slices.Contains(actions, r.Action) }

// Undone describes some firings of a job whose work is not done.
type Undone struct {
	First Instant `json:"first"`
	Last  Instant `json:"last"`
	Count int64   `json:"count"`
	// InDoubt is set if the work of some of the firings may have been done.
	InDoubt bool `json:"in_doubt,omitempty"`
}

// The values of Standing.Standing and Step.Standing.
const (
	StandingPending   = "pending"
	StandingDone      = "done"
	StandingUndone    = "undone"
	StandingUnknown   = "unknown" // the work may have been done
	StandingNotNeeded = "not-needed"
)

// IsLeft reports whether a standing means that the work is not done, or may not be, and that only a person can change that.
func IsLeft(standing string) bool { return standing == StandingUndone || standing == StandingUnknown }

// Standing says whether the work of a job is done, for one firing or for consecutive firings with the same result.
type Standing struct {
	First    Instant `json:"first"`
	Last     Instant `json:"last"`
	Count    int64   `json:"count"`
	Standing string  `json:"standing"`
	Reason   string  `json:"reason,omitempty"`
	// Node is set if each host of a cluster has its own firings.
	Node string `json:"node,omitempty"`
	// Problem is set if status reports the firings.
	Problem bool `json:"problem,omitempty"`
	// RunID is the newest attempt with the firing's own values. Dismissal is set if a dismissal has settled the firings.
	RunID     string     `json:"run_id,omitempty"`
	Dismissal *Dismissal `json:"dismissal,omitempty"`
}
