package scheduler

import (
	"github.com/yacron2/yacron2/scheduler/display"
	"github.com/yacron2/yacron2/scheduler/outcome"
)

// The events and statuses of a Dispatcher use these names, so its callers need not import the packages that define them.

type (
	// Trigger says why a run was started.
	Trigger = outcome.Trigger
	// Decided describes what happened to a firing, for example that it was run, skipped or missed. One value can cover
	// several consecutive firings with the same outcome.
	Decided = outcome.Decided
	// Skip says which firings of a job were skipped, and why. The history stores it as the data of an annotation whose
	// kind is SkipKind.
	Skip = outcome.Skip
	// StepState is the state of a job in one round of its chain.
	StepState = display.State
	// RetryStatus describes a pending retry.
	RetryStatus = display.Retry
	// OwedStatus describes the firings that a job must still run.
	OwedStatus = display.Owed
)

// The values of Trigger.
const (
	TriggerSchedule = outcome.TriggerSchedule
	TriggerLate     = outcome.TriggerLate
	TriggerRetry    = outcome.TriggerRetry
	TriggerReboot   = outcome.TriggerReboot
	TriggerManual   = outcome.TriggerManual
	TriggerAfter    = outcome.TriggerAfter
)

// The values of Decided.Outcome.
const (
	DecidedRun       = outcome.DecidedRun
	DecidedSkipped   = outcome.DecidedSkipped
	DecidedPending   = outcome.DecidedPending
	DecidedDenied    = outcome.DecidedDenied
	DecidedMissed    = outcome.DecidedMissed
	DecidedAbandoned = outcome.DecidedAbandoned
	DecidedRetired   = outcome.DecidedRetired
)

// The values of Decided.Code, in addition to the codes of package election.
const (
	CodeGranted          = outcome.CodeGranted
	CodeDenied           = outcome.CodeDenied
	CodeUnsettled        = outcome.CodeUnsettled
	CodeLate             = outcome.CodeLate
	CodeUnclaimed        = outcome.CodeUnclaimed
	CodeFenced           = outcome.CodeFenced
	CodeSuperseded       = outcome.CodeSuperseded
	CodeRunning          = outcome.CodeRunning
	CodeRunningElsewhere = outcome.CodeRunningElsewhere
	CodeReplaced         = outcome.CodeReplaced
	CodeAlreadyClaimed   = outcome.CodeAlreadyClaimed
	CodeRemoved          = outcome.CodeRemoved
	CodeDisabled         = outcome.CodeDisabled
	CodeDown             = outcome.CodeDown
	CodeOwed             = outcome.CodeOwed
	CodeSlot             = outcome.CodeSlot
	CodeCovered          = outcome.CodeCovered
	CodeAfter            = outcome.CodeAfter
	CodeUpstream         = outcome.CodeUpstream
	CodeLastFailed       = outcome.CodeLastFailed
	CodeCondition        = outcome.CodeCondition
	CodeManual           = outcome.CodeManual
	CodePaused           = outcome.CodePaused
	CodeCron             = outcome.CodeCron
	CodeBootRan          = outcome.CodeBootRan
)

// The values of StepState.
const (
	StepWaiting   = display.Waiting
	StepRunning   = display.Running
	StepUnknown   = display.Unknown
	StepRetrying  = display.Retrying
	StepSucceeded = display.Succeeded
	StepFailed    = display.Failed
	StepLost      = display.Lost
	StepBlocked   = display.Blocked
	StepSkipped   = display.Skipped
	StepMissed    = display.Missed
)

// Further names of package outcome.
const (
	SkipKind       = outcome.SkipKind
	OwedLimit      = outcome.OwedLimit
	RunningText    = outcome.RunningText
	CronText       = outcome.CronText
	LastFailedText = outcome.LastFailedText
	BlockedText    = outcome.BlockedText
)

// LacksRecordsText is the Step.Reason if this node cannot tell the state of a step.
const LacksRecordsText = display.LacksRecordsText
