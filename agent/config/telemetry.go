package config

import (
	"github.com/yacron2/yacron2/agent/config/tree"
	"github.com/yacron2/yacron2/internal/lazyregexp"
)

// Telemetry is the telemetry section.
type Telemetry struct {
	StatsdAddress string // host:port
	Prefix        string // of the names of all metrics
}

var metricPrefix = lazyregexp.New(`^[A-Za-z0-9_.-]{1,128}$`)

// readTelemetry reads the section, which may be nil.
func readTelemetry(d *decoder, section *tree.Node) *Telemetry {
	address := section.Get("statsdAddress")
	if !address.Is(tree.Scalar) {
		return nil
	}
	t := decoded[Telemetry](d, section, fileKeys.key("telemetry"), "telemetry")
	if _, _, err := splitHostPort(t.StatsdAddress); err != nil {
		d.must(address, "telemetry.statsdAddress", "a host and a port, such as 127.0.0.1:8125")
	}
	if prefix := section.Get("prefix"); prefix.Is(tree.Scalar) && !metricPrefix().MatchString(t.Prefix) {
		d.must(prefix, "telemetry.prefix", "1 to 128 letters, digits, _, . or -")
	}
	return t
}
