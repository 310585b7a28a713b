package metrics

import (
	"cmp"
	"errors"
	"maps"
	"slices"
	"strings"
	"time"
	"unicode"

	dto "github.com/prometheus/client_model/go"

	"github.com/yacron2/yacron2/agent/alarm"
	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/internal/exposition"
	"github.com/yacron2/yacron2/internal/version"
	"github.com/yacron2/yacron2/scheduler"
	"github.com/yacron2/yacron2/scheduler/history"
)

// Scrape writes all metrics. If some cannot be read, it returns the others and an error.
func (m *Metrics) Scrape(format exposition.Format) ([]byte, error) {
	m.scrape.Lock() // one at a time: each holds all series in memory
	defer m.scrape.Unlock()
	p := exposition.Page{}
	families, err := m.registry.Gather()
	for _, f := range families {
		if f.GetHelp() == f.GetName() { // as go-metrics sets it
			f.Name, f.Help = new(seriesName(f.GetName(), f.GetType())), new("Collected with go-metrics; times are in milliseconds.")
		}
		err = errors.Join(err, p.Add(f))
	}
	if err != nil {
		m.scrapeErrors.Inc()
	}
	m.addAgent(p)
	m.addCluster(p)
	m.addJobs(p)
	m.addProblems(p)
	return p.Bytes(format), err
}

// seriesName turns a name of go-metrics into one of Prometheus.
func seriesName(name string, kind dto.MetricType) string {
	var b strings.Builder
	for _, r := range name {
		if unicode.IsUpper(r) {
			b.WriteByte('_')
		}
		b.WriteRune(unicode.ToLower(r))
	}
	if kind == dto.MetricType_COUNTER && !strings.HasSuffix(name, "_total") {
		b.WriteString("_total")
	}
	return b.String()
}

func boolValue(v bool) float64 {
	if v {
		return 1
	}
	return 0
}

// unixSeconds has the resolution of the API, one microsecond.
func unixSeconds(at time.Time) float64 { return float64(at.UnixMicro()) / 1e6 }

func (m *Metrics) addAgent(p exposition.Page) {
	cfg, enabled := m.Config(), 0.0
	for _, j := range cfg.Jobs {
		enabled += boolValue(j.Enabled)
	}
	p.Gauge("yacron2_info", "The version of this agent.", 1, "version", version.Version)
	p.Gauge("yacron2_start_time_seconds", "When this agent started, in Unix time.", unixSeconds(m.started))
	p.Gauge("yacron2_job_set_info", "The fingerprint of the configured jobs.", 1, "job_set_id", cfg.JobSetID)
	p.Gauge("yacron2_jobs", "Configured jobs.", float64(len(cfg.Jobs))-enabled, "state", "disabled")
	p.Gauge("yacron2_jobs", "Configured jobs.", enabled, "state", "enabled")
	p.Gauge("yacron2_reports_pending", "Reports queued or being delivered.", float64(m.Reports.Pending()))
	p.Counter("yacron2_reports_dropped_total", "Reports dropped because their queue was full.", float64(m.Reports.Dropped()))
	p.Counter("yacron2_reports_failed_total", "Reports that were not delivered, after all attempts.", float64(m.Reports.Failed()))
	for _, cert := range m.Certificates() {
		p.Gauge("yacron2_certificate_expiry_timestamp_seconds", "When a certificate in use expires, in Unix time.", unixSeconds(cert.Expires.Time), "use", cert.Use)
	}
}

func (m *Metrics) addCluster(p exposition.Page) {
	v := m.View()
	p.Gauge("yacron2_cluster_enabled", "Whether this agent is a member of a cluster.", boolValue(v != nil))
	m.mu.Lock()
	changes := m.transitions
	m.mu.Unlock()
	cluster := m.Config().Cluster
	elect := cluster != nil && cluster.ElectLeader
	if elect || changes.leader > 0 {
		p.Counter("yacron2_cluster_leader_transitions_total", "Number of times this node gained or lost leadership.", changes.leader)
	}
	if elect || changes.quorum > 0 {
		p.Counter("yacron2_cluster_quorum_transitions_total", "Number of times this node gained or lost quorum.", changes.quorum)
	}
	if v == nil {
		return
	}
	p.Gauge("yacron2_cluster_info", "Cluster settings of this node.", 1,
		"backend", v.State().Backend, "distribution", string(v.Distribution()), "node_name", v.NodeName())
	p.Gauge("yacron2_cluster_size", "Configured nodes, this one included.", float64(v.Size()))
	p.Gauge("yacron2_cluster_quorum", "Number of nodes required for a quorum.", float64(v.Quorum()))
	p.Gauge("yacron2_cluster_quorate", "Whether a majority of the nodes agree with each other.", boolValue(v.Quorate()))
	single := v.Distribution() != election.Spread // else every job has an owner of its own
	p.Gauge("yacron2_cluster_is_leader", "Whether this node is the leader.", boolValue(single && v.IsLeader()))
	if leader := v.Leader(); single && leader != "" {
		p.Gauge("yacron2_cluster_leader_info", "The leader as this node sees it.", 1, "leader", leader)
	}
	p.Gauge("yacron2_cluster_is_worker", "Whether this node has no vote.", boolValue(v.Worker()))
	p.Gauge("yacron2_cluster_impaired", "Whether this node cannot store the states of the jobs on its disk.", boolValue(v.State().Impaired))
	p.Gauge("yacron2_cluster_drained", "Whether this node is drained.", boolValue(v.Drained(v.NodeName())))
	const conflict = "Whether nodes have conflicting settings."
	p.Gauge("yacron2_cluster_conflict", conflict, boolValue(len(v.Conflicts().Names) > 0), "kind", "nodename")
	p.Gauge("yacron2_cluster_conflict", conflict, boolValue(len(v.Conflicts().Sizes) > 0), "kind", "size")
	p.Gauge("yacron2_cluster_conflict", conflict, boolValue(len(v.Conflicts().Policies) > 0), "kind", "policy")
	if v.Lease() == nil && len(v.Peers()) > 0 {
		m.addPeers(p, v)
	}
}

// addPeers adds the other nodes of a gossip cluster. Voters have their own series, because alerts compare it with
// the quorum. The only voter of a cluster lacks that series, with or without workers.
func (m *Metrics) addPeers(p exposition.Page, v *election.View) {
	voters := make(map[election.Status]int)
	workers := make(map[election.Status]int)
	away := 0
	for _, peer := range v.Peers() {
		switch {
		case !peer.Worker:
			voters[peer.Status]++
		case m.Away(peer.NodeName, peer.Status):
			away++
		default:
			workers[peer.Status]++
		}
		if peer.Skew != nil {
			p.Gauge("yacron2_cluster_peer_clock_skew_seconds", "Clock offset of a peer; positive if it is ahead of this node.",
				peer.Skew.Ahead.Round(time.Microsecond).Seconds(), "host", peer.Host)
		}
	}
	const workersHelp = "Peers without a vote, by their status."
	for _, status := range election.Statuses() {
		p.Gauge("yacron2_cluster_peers", "Peers by their status.", float64(voters[status]+workers[status]), "status", string(status))
		if len(voters) > 0 {
			p.Gauge("yacron2_cluster_voters", "Peers with a vote, by their status.", float64(voters[status]), "status", string(status))
		}
		p.Gauge("yacron2_cluster_workers", workersHelp, float64(workers[status]), "status", string(status))
	}
	if away > 0 {
		p.Gauge("yacron2_cluster_workers", workersHelp, float64(away), "status", "away")
	}
}

// snapshot returns copies of the counters of all jobs, and the bounds of their histograms.
func (m *Metrics) snapshot() (map[string]*jobCounts, []float64) {
	m.mu.Lock()
	defer m.mu.Unlock()
	jobs := make(map[string]*jobCounts, len(m.jobs))
	none := newJobCounts(len(m.bounds))
	for name, counts := range m.jobs {
		c := *cmp.Or(counts, none)
		c.missed, c.buckets = maps.Clone(c.missed), slices.Clone(c.buckets)
		jobs[name] = &c
	}
	return jobs, m.bounds
}

// addJobs adds the series of all jobs in the order of their names. A job that was removed from the
// configuration and still runs has only its counters.
func (m *Metrics) addJobs(p exposition.Page) {
	jobs, bounds := m.snapshot()
	for _, name := range slices.Sorted(maps.Keys(jobs)) {
		addCounts(p, name, jobs[name], bounds)
	}
	states, limits := m.Jobs(), m.Limits()
	slices.SortFunc(states, func(a, b scheduler.JobStatus) int { return strings.Compare(a.Job.Name, b.Job.Name) })
	for i := range states {
		addState(p, &states[i], limits[states[i].Job.Name])
	}
}

// addCounts adds the counters of a job, and makes the buckets of c cumulative for that.
func addCounts(p exposition.Page, name string, c *jobCounts, bounds []float64) {
	label := []string{"job_name", name}
	for i := 1; i < len(c.buckets); i++ {
		c.buckets[i] += c.buckets[i-1]
	}
	p.Histogram("yacron2_job_duration_seconds", "How long runs took.", bounds, c.buckets, c.duration, c.timed, label...)
	for i, outcome := range countedOutcomes {
		p.Counter("yacron2_job_runs_total", "Finished runs.", float64(c.runs[i]), "job_name", name, "status", string(outcome))
	}
	for _, reason := range slices.Sorted(maps.Keys(c.missed)) {
		p.Counter("yacron2_job_firings_missed_total", "Firings that this node should have run but missed.", float64(c.missed[reason]), "job_name", name, "reason", reason)
	}
	p.Counter("yacron2_job_permanent_failures_total", "Failures after which no retry was left.", float64(c.permanent), label...)
	p.Counter("yacron2_job_retries_total", "Retries that were started.", float64(c.retries), label...)
	p.Counter("yacron2_job_start_failures_total", "Runs that could not be started.", float64(c.startFailures), label...)
	addTime(p, "yacron2_job_last_failure_timestamp_seconds", "When a run last failed, in Unix time.", c.lastFailure, label)
	addTime(p, "yacron2_job_last_success_timestamp_seconds", "When a run last succeeded, in Unix time.", c.lastSuccess, label)
}

// addState adds the state of a configured job.
func addState(p exposition.Page, j *scheduler.JobStatus, limits []alarm.Check) {
	name, label := j.Job.Name, []string{"job_name", j.Job.Name}
	p.Gauge("yacron2_job_info", "The schedule and the cluster policy of a job.", 1,
		"cluster_policy", j.Job.PolicyName(), "job_name", name, "schedule", j.Job.ScheduleText)
	addLabels(p, name, j.Job.Labels)
	p.Gauge("yacron2_job_enabled", "Whether a job is enabled.", boolValue(j.Job.Enabled), label...)
	p.Gauge("yacron2_job_paused", "Whether a job is paused on this node.", boolValue(j.Pause != nil), label...)
	p.Gauge("yacron2_job_running", "Running instances of a job.", float64(j.ActiveRuns), label...)
	if j.Job.Enabled {
		addTime(p, "yacron2_job_next_run_timestamp_seconds", "When a job is due next, in Unix time.", j.NextAt, label)
	}
	for _, l := range limits {
		p.Gauge("yacron2_job_late", "Whether the job exceeds a limit of its sla.", boolValue(l.Late), "check", l.Name, "job_name", name)
		p.Counter("yacron2_job_sla_breaches_total", "SLA breaches reported by this node.", float64(l.Problems), "check", l.Name, "job_name", name)
	}
	last := j.LastRun
	if last == nil {
		return
	}
	p.Gauge("yacron2_job_last_run_success", "Whether the newest run succeeded.", boolValue(last.Outcome == history.Success), label...)
	addTime(p, "yacron2_job_last_run_timestamp_seconds", "When the newest run ended, in Unix time.", last.FinishedAt, label)
	if took, ok := last.Duration(); ok {
		p.Gauge("yacron2_job_last_run_duration_seconds", "How long the newest run took.", took.Seconds(), label...)
	}
	if last.ExitCode != nil {
		p.Gauge("yacron2_job_last_run_exit_code", "The exit code of the newest run, negative for signals.", float64(*last.ExitCode), label...)
	}
}

// addLabels adds the labels of a job. Their prefix keeps them apart from the labels of Prometheus, such as job. A job without
// labels has the series too, so that a join does not drop its alerts.
func addLabels(p exposition.Page, job string, labels map[string]string) {
	pairs := []string{"job_name", job}
	for _, key := range slices.Sorted(maps.Keys(labels)) {
		pairs = append(pairs, "label_"+key, labels[key])
	}
	p.Gauge("yacron2_job_labels", "The labels of a job, each with the prefix label_.", 1, pairs...)
}

// addTime adds an instant in Unix time, unless it is zero.
func addTime(p exposition.Page, name, help string, at time.Time, labels []string) {
	if !at.IsZero() {
		p.Gauge(name, help, unixSeconds(at), labels...)
	}
}
