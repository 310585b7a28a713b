// Package metrics collects an agent's metrics. Start with [Metrics], which combines its own counters with
// current values from [Sources] and formats them for Prometheus. [Statsd] sends metrics to the server in the
// telemetry section.
package metrics

import (
	"maps"
	"slices"
	"sync"
	"time"

	gometrics "github.com/hashicorp/go-metrics"
	metricsink "github.com/hashicorp/go-metrics/prometheus"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"
	"github.com/prometheus/client_golang/prometheus/promauto"

	"github.com/yacron2/yacron2/agent/alarm"
	"github.com/yacron2/yacron2/agent/config"
	"github.com/yacron2/yacron2/agent/health"
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/scheduler"
	"github.com/yacron2/yacron2/scheduler/history"
	"github.com/yacron2/yacron2/scheduler/jobspec"
)

// delayBuckets are the bounds, in seconds, of how late runs start.
var delayBuckets = []float64{0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10, 30, 60, 300}

// Sources are what the metrics are read from, besides the counters of this package.
type Sources struct {
	Config       func() *config.Config // in effect
	Jobs         func() []scheduler.JobStatus
	View         func() *election.View // of the cluster; nil: none
	Reports      ReportCounts
	Away         health.Away
	Certificates func() []api.Certificate
	Limits       func() map[string][]alarm.Check // by job
	Problems     func() []health.Problem
	// Results returns the recent runs that have been a job's latest result on a node, oldest first.
	Results func(job *jobspec.Job, node string) []*history.Run
}

// ReportCounts provides the delivery counters of reports.
type ReportCounts interface {
	Pending() int
	Dropped() uint64
	Failed() uint64
}

// Metrics are the metrics of one agent. Reloads do not reset them.
type Metrics struct {
	Sources
	registry *prometheus.Registry
	Sink     *metricsink.PrometheusSink // of the packages that count with go-metrics
	started  time.Time

	delay                    *prometheus.HistogramVec
	claims, decided, reloads *prometheus.CounterVec
	asked, scrapeErrors      prometheus.Counter
	valid, validAt           prometheus.Gauge // of the last load

	scrape sync.Mutex // held during a scrape

	mu          sync.Mutex            // guards the fields below, and is never held over a call
	bounds      []float64             // of the histograms of run times
	jobs        map[string]*jobCounts // nil until a job has something to count
	wasQuorate  bool                  // in the newest view
	wasLeading  bool
	transitions struct{ quorum, leader float64 }
}

// New returns metrics with a registry of their own.
func New(now time.Time, from Sources) (m *Metrics, err error) {
	registry := prometheus.NewRegistry()
	registry.MustRegister(collectors.NewGoCollector(), collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}))
	add := promauto.With(registry)
	// counters returns a counter for each value of a label, all of them 0.
	counters := func(name, help, label string, values ...string) *prometheus.CounterVec {
		vec := add.NewCounterVec(prometheus.CounterOpts{Name: name, Help: help}, []string{label})
		for _, value := range values {
			vec.WithLabelValues(value)
		}
		return vec
	}
	m = &Metrics{
		Sources: from, registry: registry, started: now, bounds: config.DefaultBuckets(),
		delay: add.NewHistogramVec(prometheus.HistogramOpts{
			Name: "yacron2_firing_delay_seconds", Help: "Time from the scheduled instant of a firing to the start of its run.", Buckets: delayBuckets,
		}, []string{"trigger"}),
		claims:  counters("yacron2_claims_total", "Requests by this node for permission to start a firing, by result; late means that no answer arrived in time.", "verdict", "granted", "denied", "late"),
		decided: counters("yacron2_firings_total", "Firings due on this node, by outcome.", "outcome", decidedOutcomes...),
		reloads: counters("yacron2_config_reloads_total", "Configuration reloads, by result.", "result", "success", "failure"),

		asked:        add.NewCounter(prometheus.CounterOpts{Name: "yacron2_claims_asked_total", Help: "Attempts by this node to get permission to start a firing, including retries."}),
		scrapeErrors: add.NewCounter(prometheus.CounterOpts{Name: "yacron2_scrape_errors_total", Help: "Scrapes that failed to gather some metrics."}),
		valid:        add.NewGauge(prometheus.GaugeOpts{Name: "yacron2_config_last_reload_successful", Help: "Whether the last configuration load succeeded."}),
		validAt: add.NewGauge(prometheus.GaugeOpts{
			Name: "yacron2_config_last_reload_success_timestamp_seconds", Help: "When the configuration was last loaded successfully, in Unix time.",
		}),
	}
	m.delay.WithLabelValues(string(scheduler.TriggerSchedule))
	m.delay.WithLabelValues(string(scheduler.TriggerLate))
	m.Sink, err = metricsink.NewPrometheusSinkFrom(metricsink.PrometheusOpts{Registerer: registry, Name: "yacron2_go_metrics"})
	return m, err
}

// decidedOutcomes are the final outcomes. Pending firings are counted once they are decided.
var decidedOutcomes = []string{
	scheduler.DecidedRun, scheduler.DecidedSkipped, scheduler.DecidedDenied, scheduler.DecidedMissed,
	scheduler.DecidedAbandoned, scheduler.DecidedRetired,
}

// AddProcess adds the process-wide go-metrics of libraries such as memberlist.
func (m *Metrics) AddProcess() error {
	cfg := gometrics.DefaultConfig("")
	cfg.EnableHostname, cfg.EnableRuntimeMetrics = false, false
	_, err := gometrics.NewGlobal(cfg, m.Sink)
	return err
}

// Observe counts an event of the dispatcher.
func (m *Metrics) Observe(e scheduler.Event) {
	switch e.Kind {
	case scheduler.FiringDecided, scheduler.RebootRetired:
		m.observeDecision(e.Decision)
	case scheduler.ClaimsAsked:
		m.asked.Add(float64(e.Asked))
	case scheduler.RunStarted:
		if !e.Firing.IsZero() && (e.Trigger == scheduler.TriggerSchedule || e.Trigger == scheduler.TriggerLate) {
			m.delay.WithLabelValues(string(e.Trigger)).Observe(max(0, e.At.Sub(e.Firing)).Seconds())
		}
	}
	if e.Job == nil {
		return
	}
	isResult := e.Run != nil && slices.ContainsFunc(m.Results(e.Job, e.Run.Node), func(r *history.Run) bool { return r.ID == e.Run.ID })
	m.mu.Lock()
	defer m.mu.Unlock()
	if _, known := m.jobs[e.Job.Name]; known && e.Kind != scheduler.FiringDecided {
		m.counts(e.Job.Name).observe(e, isResult, m.bounds)
	}
}

// counts returns the counters of a job for a change. mu is held.
func (m *Metrics) counts(job string) *jobCounts {
	if m.jobs[job] == nil {
		m.jobs[job] = newJobCounts(len(m.bounds))
	}
	return m.jobs[job]
}

func (m *Metrics) observeDecision(d *scheduler.Decided) {
	if slices.Contains(decidedOutcomes, d.Outcome) {
		m.decided.WithLabelValues(d.Outcome).Inc()
	}
	switch {
	case d.Code == scheduler.CodeGranted, d.Code == scheduler.CodeRunningElsewhere:
		m.claims.WithLabelValues("granted").Inc()
	case d.Code == scheduler.CodeDenied:
		m.claims.WithLabelValues("denied").Inc()
	case d.Code == scheduler.CodeUnsettled && d.Outcome == scheduler.DecidedMissed:
		m.claims.WithLabelValues("late").Inc()
	}
}

// Loaded records an attempt to load the configuration. ok means that all of it is in effect.
func (m *Metrics) Loaded(at time.Time, ok bool) {
	m.valid.Set(boolValue(ok))
	if ok {
		m.validAt.Set(unixSeconds(at))
	}
}

// Reloaded records and counts an attempt to read the configuration again.
func (m *Metrics) Reloaded(at time.Time, ok bool) {
	m.Loaded(at, ok)
	if ok {
		m.reloads.WithLabelValues("success").Inc()
	} else {
		m.reloads.WithLabelValues("failure").Inc()
	}
}

// leads reports whether this node is the one leader in a view, which may be nil. With spread there is none.
func leads(v *election.View) bool {
	return v != nil && v.IsLeader() && v.Distribution() != election.Spread
}

// ViewChanged counts quorum and leadership transitions. v is nil without a cluster.
func (m *Metrics) ViewChanged(v *election.View) {
	quorate := v != nil && v.Quorate()
	leading := leads(v)
	m.mu.Lock()
	defer m.mu.Unlock()
	m.transitions.quorum += boolValue(quorate != m.wasQuorate)
	m.transitions.leader += boolValue(leading != m.wasLeading)
	m.wasQuorate, m.wasLeading = quorate, leading
}

// Apply drops the counters of jobs that are neither configured nor running. A change of the bucket
// bounds resets the histograms. Calls must not overlap.
func (m *Metrics) Apply(cfg *config.Config, running func(job string) bool) {
	bounds := config.DefaultBuckets()
	if cfg.Web != nil {
		bounds = cfg.Web.Metrics.DurationBuckets
	}
	jobs := make(map[string]*jobCounts, len(cfg.Jobs))
	for _, j := range cfg.Jobs {
		jobs[j.Name] = nil
	}
	m.mu.Lock()
	known := slices.Collect(maps.Keys(m.jobs))
	m.mu.Unlock()
	for _, name := range known {
		if _, configured := jobs[name]; !configured && running(name) {
			jobs[name] = nil
		}
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	for name := range jobs {
		c := m.jobs[name]
		jobs[name] = c
		if c != nil && !slices.Equal(bounds, m.bounds) {
			c.buckets, c.timed, c.duration = make([]uint64, len(bounds)), 0, 0
		}
	}
	m.jobs, m.bounds = jobs, bounds
}

// Restore restores the time of each job's last success and failure on this node. newest returns the newest run with an outcome,
// which may be older than the recent runs, or nil.
func (m *Metrics) Restore(node string, newest func(job string, outcome history.Outcome) *history.Run) {
	for _, job := range m.Config().Jobs {
		for _, outcome := range []history.Outcome{history.Success, history.Failure} {
			r := newest(job.Name, outcome)
			if r == nil {
				continue
			}
			if r = lastResult(m.Results(job, node), r); r != nil {
				m.mu.Lock()
				m.counts(job.Name).updateLast(r)
				m.mu.Unlock()
			}
		}
	}
}

// lastResult returns the newest of some results that has the outcome of a run, and is not newer than that run. If the results
// do not reach back that far, it returns the run, unless a user has requested it for a firing or as a trial.
func lastResult(results []*history.Run, run *history.Run) *history.Run {
	for _, r := range slices.Backward(results) {
		if r.Outcome == run.Outcome && !r.FinishedAt.After(run.FinishedAt) {
			return r
		}
	}
	if run.Trial || run.IsBackfill() {
		return nil
	}
	return run
}
