// Package exposition writes metrics in the Prometheus text format and in OpenMetrics. [Negotiate] chooses the
// [Format], and a [Page] collects the samples of one scrape.
//
// It exists because package expfmt of the Prometheus library can't write the released series. Its text
// format has le="1" and quantile="1" instead of le="1.0" and quantile="1.0", and a different label is a
// different series. It also lacks the OpenMetrics type info.
package exposition

import (
	"bytes"
	"fmt"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"

	dto "github.com/prometheus/client_model/go"
)

// Format is one of the two text formats.
type Format int

// The formats.
const (
	Text Format = iota
	OpenMetrics
)

// Negotiate chooses by the values of a request's Accept headers: OpenMetrics if it is
// mentioned anywhere, whatever weight it has.
func Negotiate(accept []string) Format {
	for _, value := range accept {
		if strings.Contains(strings.ToLower(value), "application/openmetrics-text") {
			return OpenMetrics
		}
	}
	return Text
}

// ContentType is the value of the Content-Type header.
func (f Format) ContentType() string {
	if f == OpenMetrics {
		return "application/openmetrics-text; version=1.0.0; charset=utf-8"
	}
	return "text/plain; version=0.0.4; charset=utf-8"
}

// Page collects the samples of one scrape, in any order. Labels are pairs of name and value, in
// the order of their names.
type Page map[string]*family

// family has the samples of one metric.
type family struct {
	kind  string // as in TYPE lines
	help  string // "" is none
	lines bytes.Buffer
}

// Gauge adds a sample. The value 1 under a name that ends in _info has the OpenMetrics type info.
func (p Page) Gauge(name, help string, value float64, labels ...string) {
	kind := "gauge"
	if value == 1 && strings.HasSuffix(name, "_info") {
		kind = "info"
	}
	p.family(name, kind, help).add(name, value, labels)
}

// Counter adds a sample. The name must end in _total.
func (p Page) Counter(name, help string, value float64, labels ...string) {
	p.family(name, "counter", help).add(name, value, labels)
}

// Histogram adds the number of values up to each finite bound, and the sum and number of all values.
func (p Page) Histogram(name, help string, bounds []float64, upTo []uint64, sum float64, count uint64, labels ...string) {
	f, bucket := p.family(name, "histogram", help), name+"_bucket"
	for i, bound := range bounds {
		f.add(bucket, float64(upTo[i]), labels, "le", decimal(bound))
	}
	f.add(bucket, float64(count), labels, "le", "+Inf")
	f.add(name+"_sum", sum, labels)
	f.add(name+"_count", float64(count), labels)
}

// Add adds a family from a registry. It returns an error for other types than gauge, counter,
// histogram and summary.
func (p Page) Add(from *dto.MetricFamily) error {
	name, help := from.GetName(), from.GetHelp()
	for _, m := range from.GetMetric() {
		var labels []string
		for _, l := range m.GetLabel() {
			labels = append(labels, l.GetName(), l.GetValue())
		}
		switch from.GetType() {
		case dto.MetricType_GAUGE:
			p.Gauge(name, help, m.GetGauge().GetValue(), labels...)
		case dto.MetricType_COUNTER:
			p.Counter(name, help, m.GetCounter().GetValue(), labels...)
		case dto.MetricType_HISTOGRAM:
			h := m.GetHistogram()
			bounds, upTo := make([]float64, len(h.GetBucket())), make([]uint64, len(h.GetBucket()))
			for i, b := range h.GetBucket() {
				bounds[i], upTo[i] = b.GetUpperBound(), b.GetCumulativeCount()
			}
			p.Histogram(name, help, bounds, upTo, h.GetSampleSum(), h.GetSampleCount(), labels...)
		case dto.MetricType_SUMMARY:
			f, s := p.family(name, "summary", help), m.GetSummary()
			for _, q := range s.GetQuantile() {
				f.add(name, q.GetValue(), labels, "quantile", decimal(q.GetQuantile()))
			}
			f.add(name+"_sum", s.GetSampleSum(), labels)
			f.add(name+"_count", float64(s.GetSampleCount()), labels)
		default:
			return fmt.Errorf("metric %s: unsupported type %s", name, from.GetType())
		}
	}
	return nil
}

func (p Page) family(name, kind, help string) *family {
	if p[name] == nil {
		p[name] = &family{kind: kind, help: help}
	}
	return p[name]
}

var (
	helpEscaper  = strings.NewReplacer(`\`, `\\`, "\n", `\n`)
	labelEscaper = strings.NewReplacer(`\`, `\\`, "\n", `\n`, `"`, `\"`)
)

// add adds one line. Invalid UTF-8 in a label, which would make parsers reject the page, is replaced.
func (f *family) add(name string, value float64, labels []string, more ...string) {
	line, separator := append(f.lines.AvailableBuffer(), name...), byte('{')
	for _, pairs := range [][]string{labels, more} {
		for i := 0; i < len(pairs); i += 2 {
			line = append(append(append(line, separator), pairs[i]...), `="`...)
			line = append(append(line, labelEscaper.Replace(strings.ToValidUTF8(pairs[i+1], "\uFFFD"))...), '"')
			separator = ','
		}
	}
	if separator != '{' {
		line = append(line, '}')
	}
	f.lines.Write(append(appendNumber(append(line, ' '), value), '\n'))
}

// Bytes returns the page, with the families in the order of their names.
//
// In OpenMetrics, family names omit the suffixes _total and _info. If another family has that name,
// such as the gauge x beside the counter x_total, the suffix stays and the type is lost, because
// parsers reject duplicate families.
func (p Page) Bytes(format Format) []byte {
	escaper, end := helpEscaper, ""
	if format == OpenMetrics {
		escaper, end = labelEscaper, "# EOF\n"
	}
	var parts [][]byte
	for _, name := range slices.Sorted(maps.Keys(p)) {
		f, kind := p[name], p[name].kind
		switch short := strings.TrimSuffix(strings.TrimSuffix(name, "_total"), "_info"); {
		case kind != "counter" && kind != "info":
		case format == OpenMetrics && p[short] == nil:
			name = short
		case kind == "info":
			kind = "gauge"
		case format == OpenMetrics:
			kind = "unknown"
		}
		if f.help != "" {
			parts = append(parts, fmt.Appendf(nil, "# HELP %s %s\n", name, escaper.Replace(f.help)))
		}
		parts = append(parts, fmt.Appendf(nil, "# TYPE %s %s\n", name, kind), f.lines.Bytes())
	}
	return bytes.Join(append(parts, []byte(end)), nil)
}

// appendNumber appends the shortest form that reads back as the same number, without an exponent
// unless that would be long.
func appendNumber(out []byte, v float64) []byte {
	switch size := math.Abs(v); {
	case size >= 1e16 || size < 1e-4 && size > 0:
		return strconv.AppendFloat(out, v, 'g', -1, 64)
	case v == math.Trunc(v): // most values are counts
		return strconv.AppendInt(out, int64(v), 10)
	}
	return strconv.AppendFloat(out, v, 'f', -1, 64)
}

// decimal formats the bound of a bucket, or a quantile, always as a fraction.
func decimal(v float64) string {
	text := appendNumber(nil, v)
	if !bytes.ContainsAny(text, ".e") {
		text = append(text, ".0"...)
	}
	return string(text)
}
