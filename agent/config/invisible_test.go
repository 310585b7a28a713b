package config

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestInvisibleCharactersAreNamed(t *testing.T) {
	for _, c := range []struct{ file, text, want string }{
		{"a.crontab", "15\u00a03 * * * backup\n", "U+00A0 (no-break space)"},
		{"a.crontab", "15 3 * * * backup\u00a0--all\n", "U+00A0"},
		{"a.yaml", "defaults:\n  timezone:\u00a0Europe/Berlin\n", "U+00A0"},
		{"a.yaml", "defaults:\n  shell\u200b: sh\n", "U+200B"},
		{"a.yaml", oneJob(plainJob + ", env_file: a.env"), "line 2 contains the invisible character U+2060"},
		{"a.hcl", hclJob("shell\u00a0= \"sh\""), "U+00A0"},
		{"a.hcl", hclJob("description = <<-EOT \n  a/b\n  EOT"), "followed by a space"},
	} {
		_, diags := loadFiles(t, testHost{}, goldenFile{c.file, c.text}, goldenFile{"a.env", "A=b\nC\u2060=d\n"})
		wantProblem(t, diags, c.want)
	}
}

func TestHeredocWithCRLF(t *testing.T) {
	for command, want := range map[string]string{
		"<<-EOT\r\n  cd /\r\n  sync\r\n  EOT": "cd /\nsync\n",
		`"sync\r\n"`:                          "sync\r\n",
	} {
		text := "job \"a\" {\r\nschedule = \"@daily\"\r\ncommand = " + command + "\r\n}\r\n"
		if got := mustLoad(t, testHost{}, goldenFile{"a.hcl", text}).Jobs[0].Command.Line; got != want {
			t.Errorf("%q, want %q", got, want)
		}
	}
}

func TestDiagnosticsStayText(t *testing.T) {
	for name, text := range map[string]string{
		"include.yaml":  `include: ["x\e[8m\r"]`,
		"env.yaml":      oneJob(plainJob + `, env_file: "/x\e[8m"`),
		"x\x1b[8m.yaml": "jobs: [{name: x}]",
		"line.hcl":      "unknown = 1 # \u009b8m \u202e",
	} {
		_, diags := Load(Sources{Inline: []Inline{{name, text}}, Host: testHost{}})
		var out strings.Builder
		require.NoError(t, diags.Render(&out), "rendering the diagnostics of %q", name)
		assert.NotEmpty(t, diags.Errors(), "errors in %q", name)
		for _, control := range []string{"\x1b", "\r", "\u009b", "\u202e"} {
			assert.NotContains(t, out.String()+diags.Error(), control, "diagnostics of %q", name)
		}
	}
}
