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
	// causes has the job that blocks the steps after each job that was evaluated, or "".
	causes map[hostJob]string
}

func (s *snapshot) healthReader() *healthReader {
	return &healthReader{snapshot: s, silences: s.Silences(), causes: make(map[hostJob]string)}
}

// addHealth evaluates a job, and completes its entry.
func (r *healthReader) addHealth(entry *api.Job, status *scheduler.JobStatus) {
	verdict := r.evaluateJob(entry, status)
	entry.Health = r.silences.HealthOf(verdict)
	if !status.Chained {
		return
	}
	id := hostJob{status.Host, entry.Name}
	r.causes[id] = "" // The jobs that a host publishes could form a cycle.
	cause := r.blockerOf(status)
	if cause != "" {
		blocked := health.BlockedCondition(entry.Name, entry.Host, cause)
		blocked.Silenced = r.silences.CoverWholeJob(verdict)
		entry.Health.Conditions = append(entry.Health.Conditions, blocked)
	}
	if verdict.BlocksSteps() {
		cause = entry.Name
	}
	r.causes[id] = cause
}

// blockerOf returns the earlier job whose problem keeps a step from running, or "".
func (r *healthReader) blockerOf(step *scheduler.JobStatus) string {
	definition := health.DefinitionOf(step.Job)
	for _, name := range definition.Prerequisites() {
		before := hostJob{step.Host, name}
		if _, isKnown := r.causes[before]; !isKnown {
			if status, exists := r.statusOf(before); exists {
				r.addHealth(new(r.briefJob(status)), &status)
			}
		}
		if cause := r.causes[before]; cause != "" {
			return cause
		}
	}
	return ""
}
