//go:build unix

package config

import (
	"strings"
	"testing"
)

func TestHeredocWithCRLF(t *testing.T) {
	for command, warns := range map[string]bool{
		"<<EOT\r\nsync\r\nEOT":                       true,
		"<<-EOT\r\n  sync\r\n  EOT":                  true,
		"[\"sh\", \"-c\", <<EOT\r\nsync\r\nEOT\r\n]": true,
		`"sync\r\n"`:                                 false,
	} {
		text := "job \"a\" {\r\nschedule = \"@daily\"\r\ncommand = " + command + "\r\n}\r\n"
		cfg, ds := Load(Sources{Inline: []Inline{{"a.hcl", text}}, Host: testHost{}})
		if cfg == nil || (len(ds) == 1) != warns {
			t.Fatalf("%q: %v", command, ds)
		}
		if warns && (ds[0].Severity != Warning || ds[0].Line != 3 || ds[0].Key != "command" || !strings.Contains(ds[0].Hint, "LF line endings")) {
			t.Errorf("%q: %v", command, ds)
		}
		if c := cfg.Jobs[0].Command; !strings.HasSuffix(c.Line+strings.Join(c.Argv, " "), "sync\r\n") {
			t.Errorf("%q: the command, and thus the job-set ID, has changed: %q", command, c)
		}
		if _, ds := Load(Sources{Inline: []Inline{{"a.hcl", strings.ReplaceAll(text, "\r", "")}}, Host: testHost{}}); len(ds) > 0 {
			t.Errorf("%q with LF: %v", command, ds)
		}
	}
}
