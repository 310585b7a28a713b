package scheduler

import (
	"slices"
	"time"

	"github.com/hashicorp/go-hclog"

	"github.com/yacron2/yacron2/core"
	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/scheduler/jobspec"
)

// trackedJob is the state of one job, also across renames. After the job is removed, it is kept until the last active run has
// finished.
type trackedJob struct {
	id      core.JobID
	name    string       // the present name
	job     *jobspec.Job // nil while no such job is configured
	lastJob *jobspec.Job // the last known definition; never nil
	chain   *jobChain    // nil if job is nil
	index   int          // the job's position in the configuration
	moved   time.Time    // when a reload last moved the job to another chain
	retired bool         // a removed step that open rounds still need

	owner  *election.Decision // the latest election result; may be shared with other jobs; never nil
	role   core.Role          // in the shared lane
	held   bool               // the job is waiting for this node to catch up; see roles_wait.go
	next   time.Time          // the next firing; zero if there is none
	passed core.Time          // the newest firing that was due while this node did not own it
	queued core.Time          // when a definition that allowed queueing was last replaced, or 0

	awaitsRecord bool // a decision has depended on a run that only the history shows

	kept       map[string]keptRun              // by ID; see values_kept.go
	unrecorded map[roundStart][]jobspec.EnvVar // see rememberForPolls

	activeRuns []*activeRun
	decided    decisionRing
}

var undecided = new(election.Decision)

// ifConfigured returns nil if e is nil or was removed, and otherwise e.
func (e *trackedJob) ifConfigured() *trackedJob {
	if e == nil || e.job == nil {
		return nil
	}
	return e
}

// chained reports whether the job is part of a DAG or of a chain with several jobs.
func (e *trackedJob) chained() bool {
	return e.chain != nil && (len(e.chain.members) > 1 || e.job.DAG != "")
}

// hasActiveRun reports whether a run of the job is in the journal of this agent.
func (e *trackedJob) hasActiveRun(run core.Run) bool {
	return slices.ContainsFunc(e.activeRuns, func(active *activeRun) bool { return active.run == run })
}

// processIDs returns JobStatus.PIDs.
func (e *trackedJob) processIDs() (pids []int) {
	for _, active := range e.activeRuns {
		if active.process == nil {
			continue
		}
		if pid := active.process.PID(); pid != 0 {
			pids = append(pids, pid)
		}
	}
	return pids
}

func (e *trackedJob) logOverlap(log hclog.Logger) {
	log.Warn("job is still running", "job", e.name, "instances", len(e.activeRuns), "concurrencyPolicy", e.lastJob.ConcurrencyPolicy)
}
