package exposition

import (
	"math"
	"regexp"
	"strings"
	"testing"

	dto "github.com/prometheus/client_model/go"
	"github.com/prometheus/common/expfmt"
	"github.com/prometheus/common/model"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"google.golang.org/protobuf/proto"
)

func labels(pairs ...string) []*dto.LabelPair {
	var list []*dto.LabelPair
	for i := 0; i < len(pairs); i += 2 {
		list = append(list, &dto.LabelPair{Name: &pairs[i], Value: &pairs[i+1]})
	}
	return list
}

func newFamily(name, help string, kind dto.MetricType, metrics ...*dto.Metric) *dto.MetricFamily {
	return &dto.MetricFamily{Name: &name, Help: &help, Type: &kind, Metric: metrics}
}

func gauge(v float64, pairs ...string) *dto.Metric {
	return &dto.Metric{Label: labels(pairs...), Gauge: &dto.Gauge{Value: &v}}
}

func counter(v float64, pairs ...string) *dto.Metric {
	return &dto.Metric{Label: labels(pairs...), Counter: &dto.Counter{Value: &v}}
}

// written is families in text.
func written(f Format, families ...*dto.MetricFamily) (string, error) {
	p := Page{}
	for _, family := range families {
		if err := p.Add(family); err != nil {
			return "", err
		}
	}
	return string(p.Bytes(f)), nil
}

func sampleFamilies() []*dto.MetricFamily {
	return []*dto.MetricFamily{
		newFamily("a_empty", "Nothing.", dto.MetricType_GAUGE),
		newFamily("a_info", "What it is.", dto.MetricType_GAUGE, gauge(1, "version", "1.0")),
		newFamily("b_gauge", "Back\\slash, \"quotes\"\nand a line.", dto.MetricType_GAUGE,
			gauge(0), gauge(-15, "code", "x"), gauge(0.1), gauge(1764460800), gauge(1764460800.25), gauge(9007199254740991), gauge(9007199254740992),
			gauge(math.Inf(1)), gauge(math.Inf(-1)), gauge(1e-9)),
		newFamily("c_runs_total", "Runs.", dto.MetricType_COUNTER, counter(3, "job", "a\\b\"c\nd é", "status", "success")),
		newFamily("d_seconds", "Durations.", dto.MetricType_HISTOGRAM, &dto.Metric{Label: labels("job", "x"), Histogram: &dto.Histogram{
			SampleCount: proto.Uint64(4), SampleSum: new(3601.5),
			Bucket: []*dto.Bucket{
				{UpperBound: new(0.1), CumulativeCount: proto.Uint64(1)}, {UpperBound: proto.Float64(1), CumulativeCount: proto.Uint64(2)},
				{UpperBound: proto.Float64(3600), CumulativeCount: proto.Uint64(3)}, {UpperBound: proto.Float64(1000000), CumulativeCount: proto.Uint64(3)},
			},
		}}),
		newFamily("e_summary", "Times.", dto.MetricType_SUMMARY, &dto.Metric{Summary: &dto.Summary{
			SampleCount: proto.Uint64(2), SampleSum: proto.Float64(7),
			Quantile: []*dto.Quantile{{Quantile: new(0.5), Value: proto.Float64(3)}},
		}}),
		newFamily("g_not_info", "Not always one.", dto.MetricType_GAUGE, gauge(2)),
		newFamily("h_odd_info", "Not always one.", dto.MetricType_GAUGE, gauge(2)),
	}
}

const wantText = `# HELP a_info What it is.
# TYPE a_info gauge
a_info{version="1.0"} 1
# HELP b_gauge Back\\slash, "quotes"\nand a line.
# TYPE b_gauge gauge
b_gauge 0
b_gauge{code="x"} -15
b_gauge 0.1
b_gauge 1764460800
b_gauge 1764460800.25
b_gauge 9007199254740991
b_gauge 9007199254740992
b_gauge +Inf
b_gauge -Inf
b_gauge 1e-09
# HELP c_runs_total Runs.
# TYPE c_runs_total counter
c_runs_total{job="a\\b\"c\nd é",status="success"} 3
# HELP d_seconds Durations.
# TYPE d_seconds histogram
d_seconds_bucket{job="x",le="0.1"} 1
d_seconds_bucket{job="x",le="1.0"} 2
d_seconds_bucket{job="x",le="3600.0"} 3
d_seconds_bucket{job="x",le="1000000.0"} 3
d_seconds_bucket{job="x",le="+Inf"} 4
d_seconds_sum{job="x"} 3601.5
d_seconds_count{job="x"} 4
# HELP e_summary Times.
# TYPE e_summary summary
e_summary{quantile="0.5"} 3
e_summary_sum 7
e_summary_count 2
# HELP g_not_info Not always one.
# TYPE g_not_info gauge
g_not_info 2
# HELP h_odd_info Not always one.
# TYPE h_odd_info gauge
h_odd_info 2
`

func TestText(t *testing.T) {
	got, err := written(Text, sampleFamilies()...)
	if err != nil || got != wantText {
		t.Errorf("%v, got\n%s", err, got)
	}
}

func TestOpenMetrics(t *testing.T) {
	got, err := written(OpenMetrics, sampleFamilies()...)
	if err != nil {
		t.Fatal(err)
	}
	want := strings.NewReplacer(
		"# HELP a_info", "# HELP a", "# TYPE a_info gauge", "# TYPE a info",
		`"quotes"`, `\"quotes\"`,
		"# HELP c_runs_total", "# HELP c_runs", "# TYPE c_runs_total", "# TYPE c_runs",
	).Replace(wantText) + "# EOF\n"
	if got != want {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
}

// A family that cannot be written leaves the others alone.
func TestUnsupportedType(t *testing.T) {
	p := Page{}
	if err := p.Add(newFamily("x", "", dto.MetricType_GAUGE_HISTOGRAM, gauge(1))); err == nil {
		t.Error("a gauge histogram was written")
	}
	if err := p.Add(newFamily("y", "", dto.MetricType_GAUGE, gauge(1))); err != nil {
		t.Error(err)
	}
	if got := string(p.Bytes(OpenMetrics)); got != "# TYPE y gauge\ny 1\n# EOF\n" {
		t.Errorf("got %q", got)
	}
	if got, err := written(OpenMetrics); err != nil || got != "# EOF\n" {
		t.Errorf("nothing is %q, %v", got, err)
	}
}

func TestNegotiate(t *testing.T) {
	for _, tt := range []struct {
		accept []string
		want   Format
	}{
		{nil, Text},
		{[]string{"*/*"}, Text},
		{[]string{"text/plain; version=0.0.4"}, Text},
		{[]string{"application/openmetrics-text"}, OpenMetrics},
		{[]string{"text/plain;q=1, Application/OpenMetrics-Text;version=0.0.1;q=0"}, OpenMetrics},
		{[]string{"text/html", "application/openmetrics-text; version=1.0.0"}, OpenMetrics},
	} {
		if got := Negotiate(tt.accept); got != tt.want {
			t.Errorf("%q: got %v", tt.accept, got)
		}
	}
}

// The parser of Prometheus' own library reads back what was written, whatever labels
// and values are.
func FuzzText(f *testing.F) {
	f.Add("é\\\"\n", "help \\ \n", 0.25, uint64(7))
	f.Add("", "x", math.MaxFloat64, uint64(0))
	f.Add("\xff", "\xff", -1e-300, uint64(math.MaxUint32))
	blanks := regexp.MustCompile(`^[ \t]+`)
	f.Fuzz(func(t *testing.T, label, help string, v float64, n uint64) {
		label, help = strings.ToValidUTF8(label, "?"), strings.ToValidUTF8(help, "?")
		n %= 1 << 53 // a float64 holds it exactly
		in := []*dto.MetricFamily{
			newFamily("a", help, dto.MetricType_GAUGE, gauge(v, "l", label)),
			newFamily("b", help, dto.MetricType_HISTOGRAM, &dto.Metric{Label: labels("l", label), Histogram: &dto.Histogram{
				SampleCount: &n, SampleSum: &v, Bucket: []*dto.Bucket{{UpperBound: new(0.5), CumulativeCount: &n}},
			}}),
		}
		text, err := written(Text, in...)
		if err != nil {
			t.Fatal(err)
		}
		parser := expfmt.NewTextParser(model.UTF8Validation)
		out, err := parser.TextToMetricFamilies(strings.NewReader(text))
		if err != nil {
			t.Fatalf("%v in\n%s", err, text)
		}
		same := func(a, b float64) bool { return a == b || math.IsNaN(a) && math.IsNaN(b) }
		a, b := out["a"].GetMetric()[0], out["b"].GetMetric()[0]
		if a.GetLabel()[0].GetValue() != label || !same(a.GetGauge().GetValue(), v) {
			t.Fatalf("%q and %v became %v", label, v, a)
		}
		// The parser drops blanks before a help.
		if got := out["a"].GetHelp(); got != blanks.ReplaceAllString(help, "") {
			t.Fatalf("help %q became %q", help, got)
		}
		h := b.GetHistogram()
		if got := h.GetSampleCount(); got != n {
			t.Fatalf("got sample count %d, want %d", got, n)
		}
		if got := h.GetSampleSum(); !same(got, v) {
			t.Fatalf("got sample sum %v, want %v", got, v)
		}
		if got := len(h.GetBucket()); got != 2 {
			t.Fatalf("got %d buckets, want 2", got)
		}
		if got := h.GetBucket()[0].GetCumulativeCount(); got != n {
			t.Fatalf("got %d samples in the first bucket, want %d", got, n)
		}
	})
}

// Names that differ only in a suffix must not give one family twice in OpenMetrics.
func TestOpenMetricsNamesFamiliesOnce(t *testing.T) {
	got, err := written(OpenMetrics,
		newFamily("bytes", "", dto.MetricType_GAUGE, gauge(1)), newFamily("bytes_info", "", dto.MetricType_GAUGE, gauge(1)),
		newFamily("bytes_total", "", dto.MetricType_COUNTER, counter(2)), newFamily("runs_total", "", dto.MetricType_COUNTER, counter(3)))
	want := `# TYPE bytes gauge
bytes 1
# TYPE bytes_info gauge
bytes_info 1
# TYPE bytes_total unknown
bytes_total 2
# TYPE runs counter
runs_total 3
# EOF
`
	require.NoError(t, err)
	assert.Equal(t, want, got, "OpenMetrics text")
}

// Samples of several families can alternate, and a name from a peer need not be UTF-8.
func TestSamplesAreGrouped(t *testing.T) {
	p := Page{}
	for _, node := range []string{"a", "b\xff"} {
		p.Gauge("y", "", 1, "node", node)
		p.Counter("x_total", "", 2, "node", node)
	}
	want := "# TYPE x_total counter\nx_total{node=\"a\"} 2\nx_total{node=\"b\uFFFD\"} 2\n# TYPE y gauge\ny{node=\"a\"} 1\ny{node=\"b\uFFFD\"} 1\n"
	if got := string(p.Bytes(Text)); got != want {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
}

// This package is needed only while the library writes other labels than the released ones.
func TestLibraryWritesOtherLabels(t *testing.T) {
	var library strings.Builder
	for _, f := range sampleFamilies()[1:] {
		if _, err := expfmt.MetricFamilyToText(&library, f); err != nil {
			t.Fatal(err)
		}
	}
	if strings.Contains(library.String(), `le="1.0"`) {
		t.Errorf("expfmt may be able to replace this package now:\n%s", &library)
	}
}
