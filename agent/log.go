package agent

import (
	"cmp"
	"errors"

	"github.com/hashicorp/go-hclog"

	"github.com/yacron2/yacron2/agent/config"
)

// logSettings returns the logging section, overridden by the options.
func logSettings(opts Options, cfg *config.Config) config.Logging {
	out := cfg.Logging
	out.Level, out.Format = cmp.Or(opts.LogLevel, out.Level), cmp.Or(opts.LogFormat, out.Format)
	return out
}

// logDiagnostics logs every error and warning of a configuration in a line of its own.
func logDiagnostics(log hclog.Logger, err error) {
	var diags config.Diagnostics
	if !errors.As(err, &diags) {
		log.Error("configuration", "error", err)
		return
	}
	for _, d := range diags {
		log.Error("configuration", diagnosticPairs("error", d)...)
	}
}

// logWarnings logs the warnings and notes of a configuration. A note often applies to many jobs and
// recurs on each reload, so it is logged for the first job only.
func logWarnings(log hclog.Logger, diags config.Diagnostics) {
	alike := make(map[string]int)
	for _, d := range diags {
		if d.Severity == config.Note {
			alike[d.Message]++
		}
	}
	for _, d := range diags {
		switch d.Severity {
		case config.Warning:
			log.Warn("configuration", diagnosticPairs("warning", d)...)
		case config.Note:
			n := alike[d.Message]
			delete(alike, d.Message)
			if n == 0 {
				continue
			}
			pairs := diagnosticPairs("note", d)
			if n > 1 {
				pairs = append(pairs, "more", n-1)
			}
			log.Info("configuration", pairs...)
		}
	}
}

// diagnosticPairs converts a diagnostic to key-value pairs for logging.
func diagnosticPairs(what string, d config.Diagnostic) []any {
	pairs := []any{"at", d.Position()}
	for _, p := range []struct{ key, value string }{{"job", d.Job}, {"key", d.Key}, {what, d.Message}, {"hint", d.Hint}} {
		if p.value != "" {
			pairs = append(pairs, p.key, p.value)
		}
	}
	return pairs
}
