package command

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/yacron2/yacron2/command/base"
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
		{"-as new.hcl", "job \"b\" {\n after = [\"dump\"]\n command = \"x\"\n}\n", base.ExitOK, "3 jobs"},
		{"-as new.hcl", "log_volume = \"info\"\n", base.ExitFailed, "new.hcl:1:1"},
		{"-as dump.yaml", job, base.ExitOK, "2 jobs"},
		{"-as dump.yaml", "jobs: []", base.ExitFailed, "main.yaml:2"},
		{"-as copy.yaml", job, base.ExitFailed, "duplicate"},
		{"-as missing/dump.yaml", job, base.ExitOK, "1 job"},
		{"-as teams/shop/a.yaml -config-dir .", "jobs: [{name: b, after: [dump], command: x}]", base.ExitOK, "3 jobs"},
		{"-as env", "no assignment", base.ExitFailed, "line 1"},
		{"-as _shared.yaml", "defaults: {utc: true}", base.ExitOK, "no file includes"},
		{"-as _shared.yaml", "presets: {}", base.ExitFailed, "presets"},
		{"-as dump.txt", job, base.ExitFailed, "would not read"},
		{"-as .", job, base.ExitMisuse, "is a directory"},
		{"-as a.yaml dump.yaml", job, base.ExitMisuse, "exactly one file"},
		{"-as a.yaml -bundle", job, base.ExitMisuse, "cannot be combined"},
	} {
		testutil.Must(t, os.WriteFile(staged, []byte(tt.text), 0o600))
		r := run(t, nil, append(strings.Fields("validate "+tt.options), staged)...)
		if r.code != tt.code || !strings.Contains(r.out+r.err, tt.want) {
			t.Errorf("%s with %q: got %+v, want exit code %d and %q", tt.options, tt.text, r, tt.code, tt.want)
		}
	}
}
