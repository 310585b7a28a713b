// Package monitoring tests example/monitoring: the rules with promtool, the metric names against real
// agents, and the alerts with a Prometheus that scrapes a failing cluster.
package monitoring
