package scheduler

import (
	"time"

	"github.com/yacron2/yacron2/core"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/jobspec"
)

// A job with renamedFrom has its own state, which knows nothing of the firings and runs under the former name. The history
// supplies them. Runs on this node pass to the new name as the runs of crontab entries do; see successor.go.

// formerNames returns the argument of history.DB.SetRenames.
func formerNames(jobs []*jobspec.Job) map[string]string {
	names := make(map[string]string)
	for _, job := range jobs {
		if job.RenamedFrom != "" {
			names[job.Name] = job.RenamedFrom
		}
	}
	return names
}

// formerName returns the renamedFrom of a job, or "".
func (p *jobTable) formerName(job string) string {
	if e := p.configured(job); e != nil {
		return e.job.RenamedFrom
	}
	return ""
}

// addRunsOfFormerName adds the runs that are recorded under a job's former name.
func (r *roles) addRunsOfFormerName(facts *core.JobFacts, job *jobspec.Job) {
	r.history.VisitRuns(job.RenamedFrom, r.plan.nodeFilter(job), func(run *history.Run) {
		record := recordOf(run)
		if run.Outcome != "" {
			facts.EndedUnderFormerName = append(facts.EndedUnderFormerName, record)
			return
		}
		record.Contact = r.contactWith(run.Node, job)
		facts.FormerName = append(facts.FormerName, record)
	})
}

// checkFormerNames implements "a backfill does not repeat the runs of a former name", for the job of a backfill without
// -again and for the steps that follow it.
func (p *jobTable) checkFormerNames(e *trackedJob, at time.Time) error {
	past := p.pastRound(e.chain, at)
	for _, member := range e.chain.members {
		isAffected := member == e || member.job.IsStep()
		if former := member.job.RenamedFrom; former != "" && isAffected && past.Ran(former, at) {
			return ErrRan
		}
	}
	if e.job.RenamedFrom == "" {
		return nil
	}
	// The state of a renamed first job begins with the rename. A step shares the state of its chain.
	since := p.loop.State(e.chain.key()).Progress.Since
	isAfterRename := !e.job.IsStep() && since != 0 && millis(at) > since
	former := &jobspec.Job{Name: e.job.RenamedFrom}
	if isAfterRename || past.recordShowsNoStart(e.job) || !past.MayLackRuns(former.Name, at) && past.recordShowsNoStart(former) {
		return nil
	}
	return ErrMayHaveRun
}
