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
		{"-as new.hcl", "job \"b\" {\n after = [\"dump\"]\n command = \"x\"\n}\n", exitOK, "3 jobs"},
		{"-as new.hcl", "log_volume = \"info\"\n", exitFailed, "new.hcl:1:1"},
		{"-as dump.yaml", job, exitOK, "2 jobs"},
		{"-as dump.yaml", "jobs: []", exitFailed, "main.yaml:2"},
		{"-as copy.yaml", job, exitFailed, "duplicate"},
		{"-as missing/dump.yaml", job, exitOK, "1 job"},
		{"-as teams/shop/a.yaml -config-dir .", "jobs: [{name: b, after: [dump], command: x}]", exitOK, "3 jobs"},
		{"-as env", "no assignment", exitFailed, "line 1"},
		{"-as _shared.yaml", "defaults: {utc: true}", exitOK, "no file includes"},
		{"-as _shared.yaml", "presets: {}", exitFailed, "presets"},
		{"-as dump.txt", job, exitFailed, "would not read"},
		{"-as .", job, exitMisuse, "is a directory"},
		{"-as a.yaml dump.yaml", job, exitMisuse, "exactly one file"},
		{"-as a.yaml -bundle", job, exitMisuse, "cannot be combined"},
	} {
		testutil.Must(t, os.WriteFile(staged, []byte(tt.text), 0o600))
		r := run(t, nil, append(strings.Fields("validate "+tt.options), staged)...)
		if r.code != tt.code || !strings.Contains(r.out+r.err, tt.want) {
			t.Errorf("%s with %q: got %+v, want exit code %d and %q", tt.options, tt.text, r, tt.code, tt.want)
		}
	}
}
