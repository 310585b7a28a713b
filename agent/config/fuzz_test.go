package config

import (
	"strings"
	"testing"

	"github.com/yacron2/yacron2/agent/config/tree"
	"github.com/yacron2/yacron2/test/lib/configseeds"
)

// fuzzLoad loads a text and checks that positions are within it, and that there is a config if and
// only if there are no errors.
func fuzzLoad(t *testing.T, name, text string) {
	l := newLoader(Sources{Host: testHost{}})
	src := &tree.Source{Name: name, Path: "/fuzz/" + name, Text: []byte(text), Dialect: languageOf(name, []byte(text))}
	cfg := l.assemble([]*file{l.files.read(src)})
	ds := l.result(l.clusterAt)
	if (cfg == nil) != ds.HasErrors() {
		t.Fatalf("config is nil: %v, diagnostics: %v", cfg == nil, ds)
	}
	if err := ds.Render(&strings.Builder{}); err != nil {
		t.Fatal(err)
	}
	lines := strings.Count(text, "\n") + 1
	for _, d := range ds {
		if d.Message == "" {
			t.Fatalf("a diagnostic has no message: %v", d)
		}
		if d.Line < 0 || d.Line > lines+1 {
			t.Fatalf("got line %d, want 0 to %d: %v", d.Line, lines+1, d)
		}
		if d.Column < 0 {
			t.Fatalf("got column %d, want at least 0: %v", d.Column, d)
		}
		if strings.ContainsAny(d.Source, "\n\r") {
			t.Fatalf("a source line with line ends: %q", d.Source)
		}
	}
	if cfg == nil {
		return
	}
	for _, j := range cfg.Jobs {
		if j.Name == "" {
			t.Fatalf("a job has no name: %+v", j)
		}
		if j.Schedule == nil {
			t.Fatalf("job %q has no schedule", j.Name)
		}
		if j.Location == nil {
			t.Fatalf("job %q has no time zone", j.Name)
		}
	}
}

func FuzzYAML(f *testing.F) {
	configseeds.Add(f, "testdata", ".yaml")
	f.Fuzz(func(t *testing.T, text string) { fuzzLoad(t, "fuzz.yaml", text) })
}

func FuzzHCL(f *testing.F) {
	configseeds.Add(f, "testdata", ".hcl")
	f.Fuzz(func(t *testing.T, text string) { fuzzLoad(t, "fuzz.hcl", text) })
}

func FuzzCrontab(f *testing.F) {
	configseeds.Add(f, "testdata", ".crontab")
	f.Fuzz(func(t *testing.T, text string) { fuzzLoad(t, "fuzz.crontab", text) })
}
