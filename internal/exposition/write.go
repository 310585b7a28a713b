package exposition

import (
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
)

// Kind is a metric type, as named in TYPE lines.
type Kind string

// The metric types.
const (
	Counter   Kind = "counter"
	Gauge     Kind = "gauge"
	Info      Kind = "info" // the value is always 1, and the data is in the labels
	Histogram Kind = "histogram"
	summary   Kind = "summary"
	untyped   Kind = "untyped"
	unknown   Kind = "unknown" // the OpenMetrics name of untyped
)

// Writer appends families to a text, one after the other: each begins with Begin, then
// come its samples. A family without samples is omitted.
type Writer struct {
	out    []byte
	format Format
	titles map[string]bool // of the families written so far

	// The current family.
	headless bool // HELP and TYPE are not written yet
	name     string
	help     string
	kind     Kind
}

// NewWriter returns a Writer that appends to out.
func NewWriter(out []byte, f Format) *Writer {
	return &Writer{out: out, format: f, titles: map[string]bool{}}
}

// End ends the text and returns it.
func (w *Writer) End() []byte {
	if w.format == OpenMetrics {
		w.out = append(w.out, "# EOF\n"...)
	}
	return w.out
}

const (
	totalSuffix = "_total"
	infoSuffix  = "_info"
)

// Begin begins a family. The name is that of the classic text: that of a counter ends in
// _total, that of an Info in _info. A help of "" is none.
func (w *Writer) Begin(name, help string, kind Kind) {
	w.headless, w.name, w.help, w.kind = true, name, help, kind
	if w.format == OpenMetrics && kind == Counter {
		w.name = strings.TrimSuffix(name, totalSuffix) + totalSuffix
	}
}

// head writes the HELP and TYPE lines. In OpenMetrics, family names omit the suffixes _total and
// _info. If two names then collide, such as the gauge x and the counter x_total, the later family
// keeps its suffix and loses its type, because parsers reject duplicate families.
func (w *Writer) head() {
	title, kind, open := w.name, w.kind, w.format == OpenMetrics
	switch {
	case kind == Counter && open:
		if title = strings.TrimSuffix(title, totalSuffix); w.titles[title] {
			title, kind = w.name, unknown
		}
	case kind == Info:
		if title = strings.TrimSuffix(title, infoSuffix); !open || w.titles[title] {
			title, kind = w.name, Gauge
		}
	case kind == untyped && open:
		kind = unknown
	}
	w.headless, w.titles[title] = false, true
	escaper := helpEscaper
	if open {
		escaper = labelEscaper
	}
	if w.help != "" {
		w.out = fmt.Appendf(w.out, "# HELP %s %s\n", title, escaper.Replace(w.help))
	}
	w.out = fmt.Appendf(w.out, "# TYPE %s %s\n", title, kind)
}

var (
	helpEscaper  = strings.NewReplacer(`\`, `\\`, "\n", `\n`)
	labelEscaper = strings.NewReplacer(`\`, `\\`, "\n", `\n`, `"`, `\"`)
)

// Labels is one or more encoded labels, so that many samples can share the encoding.
type Labels []byte

// AppendLabel appends an encoded label to out, which must be empty or end in one.
func AppendLabel(out Labels, name, value string) Labels {
	out = slices.Grow(out, len(name)+len(value)+len(`,=""`))
	if len(out) > 0 {
		out = append(out, ',')
	}
	out = append(append(out, name...), `="`...)
	return append(append(out, labelEscaper.Replace(value)...), '"')
}

// Value writes one sample. Labels must be in the order of their names, here and below.
func (w *Writer) Value(v float64, labels ...Labels) { w.line("", v, labels...) }

// Bounds encodes the upper bounds of buckets, which must be increasing.
func Bounds(bounds []float64) []Labels {
	all := make([]Labels, len(bounds))
	for i, b := range bounds {
		all[i] = AppendLabel(nil, "le", decimal(b))
	}
	return all
}

// Buckets writes one sample of a histogram: the number of values up to each bound, of all
// values, and their sum. The bounds are those of Bounds, without that of infinity.
func (w *Writer) Buckets(bounds []Labels, upTo []uint64, sum float64, count uint64, labels Labels) {
	for i, n := range upTo {
		w.line("_bucket", float64(n), labels, bounds[i])
	}
	w.line("_bucket", float64(count), labels, Labels(`le="+Inf"`))
	w.total(sum, count, labels)
}

// total writes the sum and the number of all values.
func (w *Writer) total(sum float64, count uint64, labels Labels) {
	w.line("_sum", sum, labels)
	w.line("_count", float64(count), labels)
}

// line writes one line.
func (w *Writer) line(suffix string, v float64, labels ...Labels) {
	if w.headless {
		w.head()
	}
	out := append(append(w.out, w.name...), suffix...)
	separator := byte('{')
	for _, l := range labels {
		if len(l) > 0 {
			out = append(append(out, separator), l...)
			separator = ','
		}
	}
	if separator != '{' {
		out = append(out, '}')
	}
	w.out = append(appendNumber(append(out, ' '), v), '\n')
}

// exact is the limit up to which a float64 represents every integer.
const exact = 1 << 53

// appendNumber appends the value of a sample: whole numbers as such, others in the
// shortest form that reads back as the same.
func appendNumber(out []byte, v float64) []byte {
	if v == math.Trunc(v) && math.Abs(v) < exact {
		return strconv.AppendInt(out, int64(v), 10)
	}
	return strconv.AppendFloat(out, v, notation(v), -1, 64)
}

// notation chooses positional notation unless that would be long.
func notation(v float64) byte {
	if size := math.Abs(v); size >= 1e16 || size < 1e-4 && size > 0 {
		return 'g'
	}
	return 'f'
}

// decimal writes the bound of a bucket, or a quantile, always as a fraction.
func decimal(v float64) string {
	text := strconv.FormatFloat(v, notation(v), -1, 64)
	if !strings.ContainsAny(text, ".e") && !math.IsInf(v, 0) && !math.IsNaN(v) {
		text += ".0"
	}
	return text
}
