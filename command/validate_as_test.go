package command

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/yacron2/yacron2/test/lib/testutil"
)

func TestValidateAs(t *testing.T) {
	const job = "jobs: [{name: dump, schedule: '@daily', command: x}]"
	staged := filepath.Join(t.TempDir(), "source")
	t.Chdir(t.TempDir())
	testutil.Must(t, os.WriteFile("dump.yaml", []byte(job), 0o600))
	testutil.Must(t, os.WriteFile("env", nil, 0o600))
	testutil.Must(t, os.WriteFile("main.yaml", []byte("include: ['teams/*/*.yaml']\njobs: [{name: mail, after: [dump], command: x, env_file: env}]"), 0o600))
	for _, tt := range []struct {
		options, text string
		code          int
		want          string
	}{
		{"-as new.hcl", "job \"b\" {\n after = [\"dump\"]\n command = \"x\"\n}\n", ExitOK, "3 jobs"},
		{"-as new.hcl", "log_volume = \"info\"\n", ExitFailed, "new.hcl:1:1"},
		{"-as dump.yaml", job, ExitOK, "2 jobs"},
		{"-as dump.yaml", "jobs: []", ExitFailed, "main.yaml:2"},
		{"-as copy.yaml", job, ExitFailed, "duplicate"},
		{"-as missing/dump.yaml", job, ExitOK, "1 job"},
		{"-as teams/shop/a.yaml -config-dir .", "jobs: [{name: b, after: [dump], command: x}]", ExitOK, "3 jobs"},
		{"-as env", "no assignment", ExitFailed, "line 1"},
		{"-as _shared.yaml", "defaults: {utc: true}", ExitOK, "no file includes"},
		{"-as _shared.yaml", "presets: {}", ExitFailed, "presets"},
		{"-as dump.txt", job, ExitFailed, "would not read"},
		{"-as .", job, ExitMisuse, "is a directory"},
		{"-as a.yaml dump.yaml", job, ExitMisuse, "exactly one file"},
		{"-as a.yaml -bundle", job, ExitMisuse, "cannot be combined"},
	} {
		testutil.Must(t, os.WriteFile(staged, []byte(tt.text), 0o600))
		r := run(t, nil, append(strings.Fields("validate "+tt.options), staged)...)
		if r.code != tt.code || !strings.Contains(r.out+r.err, tt.want) {
			t.Errorf("%s with %q: got %+v, want exit code %d and %q", tt.options, tt.text, r, tt.code, tt.want)
		}
	}
}
