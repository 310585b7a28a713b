package metrics

import (
	"errors"
	"strings"
	"unicode"

	"github.com/prometheus/client_golang/prometheus"
	dto "github.com/prometheus/client_model/go"
	"google.golang.org/protobuf/proto"

	"github.com/yacron2/yacron2/internal/exposition"
)

// Scrape writes all metrics. If some cannot be read, it returns the others and an error.
//
// The series of jobs bypass the registry for speed; see package exposition.
func (m *Metrics) Scrape(format exposition.Format) ([]byte, error) {
	m.scrape.Lock() // one at a time: each holds all series in memory
	defer m.scrape.Unlock()
	families, err := gather(m.registry)
	jobs, bounds := m.snapshot()
	w := exposition.NewWriter(make([]byte, 0, m.length+m.length/8), format)
	for _, f := range families {
		err = errors.Join(err, w.Family(f))
	}
	for _, s := range allJobSeries(bounds) {
		w.Begin(s.name, s.help, s.kind)
		for i := range jobs {
			s.write(w, &jobs[i])
		}
	}
	if err != nil {
		m.problems.Inc()
	}
	out := w.End()
	m.length = len(out)
	return out, err
}

// gather returns the metrics of a registry, with go-metrics names converted to Prometheus conventions.
func gather(from prometheus.Gatherer) ([]*dto.MetricFamily, error) {
	families, err := from.Gather()
	for _, f := range families {
		// go-metrics uses the name as the help text.
		if f.GetHelp() == f.GetName() {
			f.Help = proto.String("Collected with go-metrics; times are in milliseconds.")
			f.Name = proto.String(seriesName(f.GetName(), f.GetType()))
		}
	}
	return families, err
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
