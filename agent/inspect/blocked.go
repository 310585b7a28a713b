package inspect

import (
	"github.com/yacron2/yacron2/agent/health"
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/scheduler"
)

// healthReader returns the health of jobs as the API shows it. That includes whether an earlier job blocks a step. It is
// not safe for concurrent use.
type healthReader struct {
	*snapshot
	silences health.Silences
	// causes has the job that blocks the steps after each job that was evaluated.
	causes map[hostJob]blocker
}

// blocker is a job whose problem keeps the later steps from running. It is zero if there is no such job.
type blocker struct {
	job   string
	round api.Instant // see health.Verdict.OlderStoppedRound
}

func (s *snapshot) healthReader() *healthReader {
	return &healthReader{snapshot: s, silences: s.Silences(), causes: make(map[hostJob]blocker)}
}

// addHealth evaluates a job, and completes its entry.
func (r *healthReader) addHealth(entry *api.Job, status *scheduler.JobStatus) {
	verdict := r.evaluateJob(entry, status)
	entry.Health = r.silences.HealthOf(verdict)
	if !status.Chained {
		return
	}
	id := hostJob{status.Host, entry.Name}
	r.causes[id] = blocker{} // The jobs that a host publishes could form a cycle.
	cause := r.blockerOf(status)
	if cause.job != "" {
		blocked := health.BlockedCondition(entry.Name, entry.Host, cause.job, cause.round)
		blocked.Silenced = r.silences.CoverWholeJob(verdict)
		entry.Health.Conditions = append(entry.Health.Conditions, blocked)
	}
	if verdict.BlocksSteps() {
		cause = blocker{entry.Name, verdict.OlderStoppedRound()}
	}
	r.causes[id] = cause
}

// blockerOf returns the earlier job whose problem keeps a step from running.
func (r *healthReader) blockerOf(step *scheduler.JobStatus) blocker {
	definition := health.DefinitionOf(step.Job)
	for _, name := range definition.Prerequisites() {
		before := hostJob{step.Host, name}
		if _, isKnown := r.causes[before]; !isKnown {
			if status, exists := r.statusOf(before); exists {
				r.addHealth(new(r.briefJob(status)), &status)
			}
		}
		if cause := r.causes[before]; cause.job != "" {
			return cause
		}
	}
	return blocker{}
}
