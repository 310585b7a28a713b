package gossip

import (
	"time"

	"github.com/hashicorp/go-metrics"
)

func (m *Manager) count(name ...string) {
	m.cfg.Metrics.IncrCounter(metricKey(name...), 1)
}

// sample records the time since began, in milliseconds.
func (m *Manager) sample(began time.Time, name ...string) {
	m.cfg.Metrics.AddSample(metricKey(name...), float32(time.Since(began).Seconds()*1000))
}

func (m *Manager) countSessions(outgoing, inbound int) {
	for direction, n := range map[string]int{"outgoing": outgoing, "inbound": inbound} {
		m.cfg.Metrics.SetGaugeWithLabels(metricKey("sessions"), float32(n), []metrics.Label{{Name: "direction", Value: direction}})
	}
}

func metricKey(name ...string) []string { return append([]string{"yacron2", "gossip"}, name...) }
