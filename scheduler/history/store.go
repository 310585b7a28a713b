package history

import (
	"time"

	"github.com/yacron2/yacron2/scheduler/slots"
)

// Store keeps runs, missed firings and pauses. Its methods are safe for concurrent
// use. None of them waits for a disk, apart from those that say so.
type Store interface {
	// AddStarted records a run in progress. If the agent dies, the next one finds it in Started while
	// its process exists, otherwise it is recorded as Lost. AddRun or DropStarted ends it.
	AddStarted(run Run) error
	// Started returns the runs in progress, unordered.
	Started() []Run
	// DropStarted ends a run that leaves no record.
	DropStarted(id string) error
	// AddRun records a finished run.
	AddRun(run Run) error
	// AddMissed records a firing that did not run.
	AddMissed(missed Missed) error

	// Reported clears pending notifications; keys are run IDs and ReportKeys.
	Reported(keys ...string)

	// LastRun returns the newest run of the job.
	LastRun(job string) (Run, bool)
	// Runs returns the retained runs of the job, oldest first.
	Runs(job string) []Run
	// RecentRuns returns the last n of them, oldest first.
	RecentRuns(job string, n int) []Run
	// Output returns the last lines that a retained run wrote, as far as they are
	// still kept. It may read from a disk.
	Output(job, id string) ([]Line, error)
	// Missed returns the last n missed firings of the job, oldest first.
	Missed(job string, n int) []Missed

	// SetPause pauses a job, in place of an earlier pause. It returns when the
	// pause is as durable as the store is.
	SetPause(pause Pause) error
	// ClearPause ends the pause of a job and reports whether there was one. It
	// returns when that is as durable as the store is.
	ClearPause(job string) (bool, error)
	// Pause returns the pause of a job, active or over.
	Pause(job string) (Pause, bool)

	// What the nodes of a cluster know of each other; see the methods of DB.
	Origin() (name string, number uint64)
	Marks() map[string]uint64
	Batch(origin string, after uint64, limit int) Batch
	Newest(limit int) Batch
	Merge(b Batch) (news []Entry, missing bool)
	Lose(over func(node, origin string) bool) (lost []Run)
	Resume(number uint64)
	OnChange(changed func())
	Skip(job string, firing time.Time)
	Remind(job string, firing time.Time)
	Propose(decision Run)
	Settled(job string, firing time.Time) bool
	Ran(job string, firing time.Time, node string) bool
	Attempt(job string, firing time.Time, node string) *Run
	Running(job string) []Run
	ClusterRuns(job string, n int) []Run
	RunsVersion(job string) [4]uint64
	ClusterMissed(job string, n int) []Missed
	ClusterStarted() []Run
	PauseEverywhere(pause Pause, over bool) (ClusterPause, error)
	MergePauses(pauses []ClusterPause) (news []ClusterPause)
	ClusterPauses() []ClusterPause

	// Alarm state; see the methods of DB.
	SetAlarm(a Alarm)
	Alarm(job, check, node string) Alarm
	Alarms(job string) []Alarm

	// Owed firings and scheduling progress; see the methods of DB.
	SetOwed(o Owed)
	Owed() []Owed
	Watched() Watch
	SetWatched(w Watch)
	Due()
	OnCommit(until func() time.Time)

	slots.Store

	// Close flushes pending writes. The store must not be used afterwards.
	Close() error
}

// Memory is a DB without a file.
type Memory = DB

// File is a DB with a file.
type File = DB
