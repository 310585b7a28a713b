package gossip

import (
	"time"

	"github.com/hashicorp/go-metrics"
)

// meter records the values that Config.Metrics lists.
type meter struct{ sink metrics.MetricSink }

func (m meter) count(name ...string) { m.sink.IncrCounter(metricKey(name...), 1) }

// sample records the time since began, in milliseconds.
func (m meter) sample(began time.Time, name ...string) {
	m.sink.AddSample(metricKey(name...), float32(time.Since(began).Seconds()*1000))
}

func (m meter) sessions(direction string, n int) {
	m.sink.SetGaugeWithLabels(metricKey("sessions"), float32(n), []metrics.Label{{Name: "direction", Value: direction}})
}

func metricKey(name ...string) []string { return append([]string{"yacron2", "gossip"}, name...) }
