package metrics

import (
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/yacron2/yacron2/election"
	"github.com/yacron2/yacron2/internal/version"
)

// collector shows the state of the agent and its cluster at the time of a scrape.
type collector struct{ *Metrics }

// Describe sends nothing, which makes the collector unchecked: some series exist only in a cluster.
func (collector) Describe(chan<- *prometheus.Desc) {}

func (c collector) Collect(out chan<- prometheus.Metric) {
	c.agent(samples(out))
	c.cluster(samples(out))
}

// samples adds single samples. Labels are pairs of name and value.
type samples chan<- prometheus.Metric

func (s samples) gauge(name, help string, value float64, labels ...string) {
	s.add(prometheus.GaugeValue, name, help, value, labels)
}

func (s samples) counter(name, help string, value float64, labels ...string) {
	s.add(prometheus.CounterValue, name, help, value, labels)
}

func (s samples) add(kind prometheus.ValueType, name, help string, value float64, labels []string) {
	pairs := make(prometheus.Labels, len(labels)/2)
	for i := 0; i < len(labels); i += 2 {
		pairs[labels[i]] = labels[i+1]
	}
	desc := prometheus.NewDesc("yacron2_"+name, help, nil, pairs)
	m, err := prometheus.NewConstMetric(desc, kind, value)
	if err != nil { // a name from a peer that is not UTF-8
		m = prometheus.NewInvalidMetric(desc, err)
	}
	s <- m
}

func boolValue(v bool) float64 {
	if v {
		return 1
	}
	return 0
}

// unixSeconds has the resolution of the API, one microsecond.
func unixSeconds(at time.Time) float64 { return float64(at.UnixMicro()) / 1e6 }

func (c collector) agent(s samples) {
	cfg := c.Config()
	enabled := 0
	for _, j := range cfg.Jobs {
		if j.Enabled {
			enabled++
		}
	}
	s.gauge("info", "The version of this agent.", 1, "version", version.Version)
	s.gauge("start_time_seconds", "When this agent started, in Unix time.", unixSeconds(c.started))
	s.gauge("job_set_info", "The fingerprint of the configured jobs.", 1, "job_set_id", cfg.JobSetID)
	s.gauge("jobs", "Configured jobs.", float64(enabled), "state", "enabled")
	s.gauge("jobs", "Configured jobs.", float64(len(cfg.Jobs)-enabled), "state", "disabled")
	s.gauge("reports_pending", "Reports queued or being delivered.", float64(c.Reports.Pending()))
	s.counter("reports_dropped_total", "Reports dropped because their queue was full.", float64(c.Reports.Dropped()))
	s.counter("reports_failed_total", "Reports that were not delivered, after all attempts.", float64(c.Reports.Failed()))
	for _, cert := range c.Certificates() {
		s.gauge("certificate_expiry_timestamp_seconds", "When a certificate in use expires, in Unix time.", unixSeconds(cert.Expires.Time), "use", cert.Use)
	}
	c.mu.Lock()
	valid, validAt := c.files.valid, c.files.validAt
	c.mu.Unlock()
	s.gauge("config_last_reload_successful", "Whether the last configuration load succeeded.", boolValue(valid))
	if !validAt.IsZero() {
		s.gauge("config_last_reload_success_timestamp_seconds", "When the configuration was last loaded successfully, in Unix time.", unixSeconds(validAt))
	}
}

func (c collector) cluster(s samples) {
	v := c.View()
	s.gauge("cluster_enabled", "Whether this agent is a member of a cluster.", boolValue(v != nil))
	c.mu.Lock()
	changes := c.transitions
	c.mu.Unlock()
	cluster := c.Config().Cluster
	elect := cluster != nil && cluster.ElectLeader
	if elect || changes.leader > 0 {
		s.counter("cluster_leader_transitions_total", "Number of times this node gained or lost leadership.", changes.leader)
	}
	if elect || changes.quorum > 0 {
		s.counter("cluster_quorum_transitions_total", "Number of times this node gained or lost quorum.", changes.quorum)
	}
	if v == nil {
		return
	}
	s.gauge("cluster_info", "Cluster settings of this node.", 1,
		"backend", v.Backend(), "distribution", string(v.Distribution()), "node_name", v.NodeName())
	s.gauge("cluster_size", "Configured nodes, this one included.", float64(v.Size()))
	s.gauge("cluster_quorum", "Number of nodes required for a quorum.", float64(v.Quorum()))
	s.gauge("cluster_quorate", "Whether a majority is in mutual agreement.", boolValue(v.Quorate()))
	single := v.Distribution() != election.Spread // else every job has an owner of its own
	s.gauge("cluster_is_leader", "Whether this node is the leader.", boolValue(single && v.IsLeader()))
	if leader := v.Leader(); single && leader != "" {
		s.gauge("cluster_leader_info", "The leader as this node sees it.", 1, "leader", leader)
	}
	const conflict = "Whether nodes have conflicting settings."
	s.gauge("cluster_conflict", conflict, boolValue(len(v.ConflictNames()) > 0), "kind", "nodename")
	s.gauge("cluster_conflict", conflict, boolValue(len(v.ConflictingSizes()) > 0), "kind", "size")
	s.gauge("cluster_conflict", conflict, boolValue(len(v.ConflictingPolicies()) > 0), "kind", "policy")
	if v.Lease() != nil || len(v.Peers()) == 0 {
		return
	}
	count := make(map[election.Status]int)
	for _, p := range v.Peers() {
		count[p.Status]++
		if p.Skew != nil {
			s.gauge("cluster_peer_clock_skew_seconds", "Clock offset of a peer; positive if it is ahead of this node.",
				p.Skew.Ahead.Round(time.Microsecond).Seconds(), "host", p.Host)
		}
	}
	for _, status := range election.Statuses() {
		s.gauge("cluster_peers", "Peers by their status.", float64(count[status]), "status", string(status))
	}
}
