package metrics

import (
	"maps"
	"slices"
	"time"

	"github.com/yacron2/yacron2/internal/exposition"
	"github.com/yacron2/yacron2/scheduler"
	"github.com/yacron2/yacron2/scheduler/history"
)

// job is a snapshot of one job for a scrape.
type job struct {
	jobCounts
	*scheduler.JobStatus // nil: removed from the configuration, and still running
	label                exposition.Labels
	limits               []Limit
}

// snapshot returns all jobs in the order of their names, and the bounds of their histograms.
func (m *Metrics) snapshot() (list []job, bounds []exposition.Labels) {
	states := m.Jobs()
	status := make(map[string]*scheduler.JobStatus, len(states))
	for i := range states {
		status[states[i].Job.Name] = &states[i]
	}
	limits := m.Limits()
	m.mu.Lock()
	defer m.mu.Unlock()
	list = make([]job, 0, len(m.jobs))
	for _, name := range slices.Sorted(maps.Keys(m.jobs)) {
		list = append(list, job{m.jobs[name].clone(), status[name], exposition.AppendLabel(nil, "job_name", name), limits[name]})
	}
	return list, exposition.Bounds(m.bounds)
}

// jobSeries is a metric of each job.
type jobSeries struct {
	name, help string
	kind       exposition.Kind
	write      func(w *exposition.Writer, j *job)
}

// allJobSeries lists the series of jobs by name. bounds are those of the histograms.
func allJobSeries(bounds []exposition.Labels) []jobSeries {
	const counter, gauge = exposition.Counter, exposition.Gauge
	var policy, schedule exposition.Labels // of one job after the other
	var statuses [len(countedOutcomes)]exposition.Labels
	for i, outcome := range countedOutcomes {
		statuses[i] = exposition.AppendLabel(nil, "status", string(outcome))
	}
	return []jobSeries{
		{"yacron2_job_duration_seconds", "How long runs took.", exposition.Histogram, func(w *exposition.Writer, j *job) {
			for i := 1; i < len(j.buckets); i++ {
				j.buckets[i] += j.buckets[i-1]
			}
			w.Buckets(bounds, j.buckets, j.duration, j.timed, j.label)
		}},
		{"yacron2_job_enabled", "Whether a job is enabled.", gauge, configured(func(w *exposition.Writer, j *job) {
			w.Value(boolValue(j.Job.Enabled), j.label)
		})},
		{"yacron2_job_firings_missed_total", "Firings that this node should have run but missed.", counter, func(w *exposition.Writer, j *job) {
			for _, reason := range slices.Sorted(maps.Keys(j.missed)) {
				w.Value(float64(j.missed[reason]), j.label, exposition.AppendLabel(nil, "reason", reason))
			}
		}},
		{"yacron2_job_info", "The schedule and the cluster policy of a job.", exposition.Info, configured(func(w *exposition.Writer, j *job) {
			policy = exposition.AppendLabel(policy[:0], "cluster_policy", string(j.Job.ClusterPolicy))
			schedule = exposition.AppendLabel(schedule[:0], "schedule", j.Job.ScheduleText)
			w.Value(1, policy, j.label, schedule)
		})},
		{"yacron2_job_last_failure_timestamp_seconds", "When a run last failed, in Unix time.", gauge, func(w *exposition.Writer, j *job) {
			writeTime(w, j.lastFailure, j.label)
		}},
		{"yacron2_job_last_run_duration_seconds", "How long the newest run took.", gauge, lastRun(func(w *exposition.Writer, j *job, last *history.Run) {
			if took, ok := last.Duration(); ok {
				w.Value(took.Seconds(), j.label)
			}
		})},
		{"yacron2_job_last_run_exit_code", "The exit code of the newest run, negative for signals.", gauge, lastRun(func(w *exposition.Writer, j *job, last *history.Run) {
			if last.ExitCode != nil {
				w.Value(float64(*last.ExitCode), j.label)
			}
		})},
		{"yacron2_job_last_run_success", "Whether the newest run succeeded.", gauge, lastRun(func(w *exposition.Writer, j *job, last *history.Run) {
			w.Value(boolValue(last.Outcome == history.Success), j.label)
		})},
		{"yacron2_job_last_run_timestamp_seconds", "When the newest run ended, in Unix time.", gauge, lastRun(func(w *exposition.Writer, j *job, last *history.Run) {
			writeTime(w, last.FinishedAt, j.label)
		})},
		{"yacron2_job_last_success_timestamp_seconds", "When a run last succeeded, in Unix time.", gauge, func(w *exposition.Writer, j *job) {
			writeTime(w, j.lastSuccess, j.label)
		}},
		{"yacron2_job_late", "Whether the job exceeds a limit of its sla.", gauge, configured(func(w *exposition.Writer, j *job) {
			for _, l := range j.limits {
				w.Value(boolValue(l.Late), exposition.AppendLabel(nil, "check", l.Check), j.label)
			}
		})},
		{"yacron2_job_next_run_timestamp_seconds", "When a job is due next, in Unix time.", gauge, configured(func(w *exposition.Writer, j *job) {
			if j.Job.Enabled {
				writeTime(w, j.NextAt, j.label)
			}
		})},
		{"yacron2_job_paused", "Whether a job is paused on this node.", gauge, configured(func(w *exposition.Writer, j *job) {
			w.Value(boolValue(j.Pause != nil), j.label)
		})},
		{"yacron2_job_permanent_failures_total", "Failures after which no retry was left.", counter, func(w *exposition.Writer, j *job) {
			w.Value(float64(j.permanent), j.label)
		}},
		{"yacron2_job_retries_total", "Retries that were started.", counter, func(w *exposition.Writer, j *job) {
			w.Value(float64(j.retries), j.label)
		}},
		{"yacron2_job_running", "Running instances of a job.", gauge, configured(func(w *exposition.Writer, j *job) {
			w.Value(float64(j.Instances), j.label)
		})},
		{"yacron2_job_runs_total", "Finished runs.", counter, func(w *exposition.Writer, j *job) {
			for i, n := range j.runs {
				w.Value(float64(n), j.label, statuses[i])
			}
		}},
		{"yacron2_job_sla_breaches_total", "SLA breaches reported by this node.", counter, configured(func(w *exposition.Writer, j *job) {
			for _, l := range j.limits {
				w.Value(float64(l.Problems), exposition.AppendLabel(nil, "check", l.Check), j.label)
			}
		})},
		{"yacron2_job_start_failures_total", "Runs that could not be started.", counter, func(w *exposition.Writer, j *job) {
			w.Value(float64(j.startFailures), j.label)
		}},
	}
}

// configured leaves out jobs that the configuration no longer has.
func configured(write func(*exposition.Writer, *job)) func(*exposition.Writer, *job) {
	return func(w *exposition.Writer, j *job) {
		if j.JobStatus != nil {
			write(w, j)
		}
	}
}

// lastRun leaves out jobs without a run.
func lastRun(write func(*exposition.Writer, *job, *history.Run)) func(*exposition.Writer, *job) {
	return configured(func(w *exposition.Writer, j *job) {
		if j.LastRun != nil {
			write(w, j, j.LastRun)
		}
	})
}

// writeTime writes an instant in Unix time, unless it is zero.
func writeTime(w *exposition.Writer, at time.Time, label exposition.Labels) {
	if !at.IsZero() {
		w.Value(unixSeconds(at), label)
	}
}
