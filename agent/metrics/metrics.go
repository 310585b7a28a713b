// Package metrics counts what happens on an agent, and writes it for Prometheus.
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

	"github.com/yacron2/yacron2/agent/config"
	"github.com/yacron2/yacron2/api"
	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/scheduler"
	"github.com/yacron2/yacron2/scheduler/history"
)

// delayBuckets are the bounds, in seconds, of how late runs start.
var delayBuckets = []float64{0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10, 30, 60, 300}

// Sources are what the metrics are read from, besides the counters of this package.
type Sources struct {
	Config       func() *config.Config // in effect
	Jobs         func() []scheduler.JobStatus
	View         func() *election.View // of the cluster; nil: none
	Reports      ReportCounts
	Certificates func() []api.Certificate
	Limits       func() map[string][]Limit // by job
}

// Limit is the status of one limit in a job's sla.
type Limit struct {
	Check    string
	Late     bool   // the limit is exceeded
	Problems uint64 // that this process has reported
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

	delay    *prometheus.HistogramVec
	claims   *prometheus.CounterVec
	asked    prometheus.Counter // claims
	decided  *prometheus.CounterVec
	reloads  *prometheus.CounterVec
	problems prometheus.Counter // of scrapes

	scrape sync.Mutex // held during a scrape
	length int        // of the newest scrape, in bytes

	mu          sync.Mutex // guards the fields below, and is never held over a call
	bounds      []float64  // of the histograms of run times
	jobs        map[string]*jobCounts
	wasQuorate  bool // in the newest view
	wasLeading  bool
	transitions struct{ quorum, leader float64 }
	files       struct { // of the configuration
		valid   bool      // when they were last read
		validAt time.Time // when they were last valid
	}
}

// New returns metrics with a registry of their own.
func New(now time.Time, from Sources) (*Metrics, error) {
	registry := prometheus.NewRegistry()
	m := &Metrics{
		Sources: from, registry: registry, started: now, bounds: config.DefaultBuckets(), jobs: make(map[string]*jobCounts),
		delay: prometheus.NewHistogramVec(prometheus.HistogramOpts{
			Name: "yacron2_firing_delay_seconds", Help: "Time from the scheduled instant of a firing to the start of its run.", Buckets: delayBuckets,
		}, []string{"trigger"}),
		claims: newCounters("yacron2_claims_total", "Claims made by this node, by verdict; late means that none arrived in time.",
			"verdict", claimGranted, claimDenied, claimLate),
		asked: prometheus.NewCounter(prometheus.CounterOpts{
			Name: "yacron2_claims_asked_total", Help: "Claim attempts made by this node, including retries.",
		}),
		decided: newCounters("yacron2_firings_total", "Firings due on this node, by outcome.", "outcome", decidedOutcomes...),
		reloads: newCounters("yacron2_config_reloads_total", "Configuration reloads, by result.",
			"result", resultSuccess, resultFailure),
		problems: prometheus.NewCounter(prometheus.CounterOpts{
			Name: "yacron2_scrape_errors_total", Help: "Scrapes that failed to gather some metrics.",
		}),
	}
	m.delay.WithLabelValues(string(scheduler.TriggerSchedule))
	m.delay.WithLabelValues(string(scheduler.TriggerLate))
	for _, c := range []prometheus.Collector{
		m.delay, m.claims, m.asked, m.decided, m.reloads, m.problems,
		collector{m}, collectors.NewGoCollector(), collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}),
	} {
		if err := registry.Register(c); err != nil {
			return nil, err
		}
	}
	var err error
	m.Sink, err = metricsink.NewPrometheusSinkFrom(metricsink.PrometheusOpts{Registerer: registry, Name: "yacron2_go_metrics"})
	return m, err
}

// newCounters returns a counter for each value of a label, all of them 0.
func newCounters(name, help, label string, values ...string) *prometheus.CounterVec {
	vec := prometheus.NewCounterVec(prometheus.CounterOpts{Name: name, Help: help}, []string{label})
	for _, value := range values {
		vec.WithLabelValues(value)
	}
	return vec
}

// The verdicts on claims, and the results of reloads.
const (
	claimGranted = "granted"
	claimDenied  = "denied"
	claimLate    = "late"

	resultSuccess = "success"
	resultFailure = "failure"
)

// decidedOutcomes are the final outcomes. Pending firings are counted once they are decided.
var decidedOutcomes = []string{
	scheduler.DecidedRun, scheduler.DecidedSkipped, scheduler.DecidedDenied, scheduler.DecidedMissed,
	scheduler.DecidedDeferred, scheduler.DecidedAbandoned, scheduler.DecidedRetired,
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
	m.mu.Lock()
	defer m.mu.Unlock()
	if counts := m.jobs[e.Job.Name]; counts != nil {
		counts.observe(e, m.bounds)
	}
}

func (m *Metrics) observeDecision(d *scheduler.Decided) {
	if slices.Contains(decidedOutcomes, d.Outcome) {
		m.decided.WithLabelValues(d.Outcome).Inc()
	}
	switch d.Code {
	case scheduler.CodeGranted, scheduler.CodeRunningElsewhere:
		m.claims.WithLabelValues(claimGranted).Inc()
	case scheduler.CodeDenied:
		m.claims.WithLabelValues(claimDenied).Inc()
	case scheduler.CodeUnsettled:
		if d.Outcome == scheduler.DecidedMissed {
			m.claims.WithLabelValues(claimLate).Inc()
		}
	}
}

// Loaded records an attempt to read the configuration. valid means that its files have no
// errors. It can fail for other reasons, such as a token that cannot be resolved.
func (m *Metrics) Loaded(at time.Time, valid bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.files.valid = valid
	if valid {
		m.files.validAt = at
	}
}

// Reloaded records and counts an attempt to read the configuration again.
func (m *Metrics) Reloaded(at time.Time, valid, ok bool) {
	m.Loaded(at, valid)
	result := resultSuccess
	if !ok {
		result = resultFailure
	}
	m.reloads.WithLabelValues(result).Inc()
}

// ViewChanged counts quorum and leadership transitions. v is nil without a cluster.
func (m *Metrics) ViewChanged(v *election.View) {
	quorate, leading := false, false
	if v != nil {
		quorate, leading = v.Quorate(), v.IsLeader() && v.Distribution() != election.Spread
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	if quorate != m.wasQuorate {
		m.wasQuorate = quorate
		m.transitions.quorum++
	}
	if leading != m.wasLeading {
		m.wasLeading = leading
		m.transitions.leader++
	}
}

// Apply drops the counters of jobs that are neither configured nor running. A change of the bucket
// bounds resets the histograms.
func (m *Metrics) Apply(cfg *config.Config, running func(job string) bool) {
	bounds := config.DefaultBuckets()
	if cfg.Web != nil {
		bounds = cfg.Web.Metrics.DurationBuckets
	}
	m.mu.Lock()
	gone := maps.Clone(m.jobs)
	m.mu.Unlock()
	for _, j := range cfg.Jobs {
		delete(gone, j.Name)
	}
	maps.DeleteFunc(gone, func(name string, _ *jobCounts) bool { return running(name) })

	m.mu.Lock()
	defer m.mu.Unlock()
	for name := range gone {
		delete(m.jobs, name)
	}
	for _, j := range cfg.Jobs {
		if m.jobs[j.Name] == nil {
			m.jobs[j.Name] = newJobCounts(len(m.bounds))
		}
	}
	if !slices.Equal(bounds, m.bounds) {
		m.bounds = bounds
		for _, counts := range m.jobs {
			counts.resetDurations(len(bounds))
		}
	}
}

// Restore restores the time of each job's last success and failure from the history.
func (m *Metrics) Restore(runs func(job string) []history.Run) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for name, counts := range m.jobs {
		for _, r := range runs(name) {
			counts.updateLast(&r)
		}
	}
}
