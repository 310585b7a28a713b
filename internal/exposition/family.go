package exposition

import (
	"fmt"
	"math"
	"slices"
	"strings"

	dto "github.com/prometheus/client_model/go"
)

// Family writes a family from a registry. If its type has no text form, Family writes nothing and
// returns an error.
func (w *Writer) Family(family *dto.MetricFamily) error {
	kind := Kind(strings.ToLower(family.GetType().String()))
	notOne := func(m *dto.Metric) bool { return m.GetGauge().GetValue() != 1 }
	switch {
	case !slices.Contains([]Kind{Counter, Gauge, Histogram, summary, untyped}, kind):
		return fmt.Errorf("metric %s: unsupported type %s", family.GetName(), kind)
	case kind == Gauge && strings.HasSuffix(family.GetName(), infoSuffix) && !slices.ContainsFunc(family.GetMetric(), notOne):
		kind = Info
	}
	w.Begin(family.GetName(), family.GetHelp(), kind)
	for _, m := range family.GetMetric() {
		w.metric(m)
	}
	return nil
}

func (w *Writer) metric(m *dto.Metric) {
	var labels Labels
	for _, l := range m.GetLabel() {
		labels = AppendLabel(labels, l.GetName(), l.GetValue())
	}
	switch w.kind {
	case Counter:
		w.Value(m.GetCounter().GetValue(), labels)
	case Gauge, Info:
		w.Value(m.GetGauge().GetValue(), labels)
	case untyped:
		w.Value(m.GetUntyped().GetValue(), labels)
	case summary:
		s := m.GetSummary()
		for _, q := range s.GetQuantile() {
			w.Value(q.GetValue(), labels, AppendLabel(nil, "quantile", decimal(q.GetQuantile())))
		}
		w.total(s.GetSampleSum(), s.GetSampleCount(), labels)
	case Histogram:
		w.histogram(m.GetHistogram(), labels)
	}
}

func (w *Writer) histogram(h *dto.Histogram, labels Labels) {
	bounds, upTo := make([]float64, 0, len(h.GetBucket())), make([]uint64, 0, len(h.GetBucket()))
	for _, b := range h.GetBucket() {
		// Buckets adds the +Inf bucket.
		if !math.IsInf(b.GetUpperBound(), 1) {
			bounds, upTo = append(bounds, b.GetUpperBound()), append(upTo, b.GetCumulativeCount())
		}
	}
	w.Buckets(Bounds(bounds), upTo, h.GetSampleSum(), h.GetSampleCount(), labels)
}
