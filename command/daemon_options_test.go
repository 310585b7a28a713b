package command

import (
	"bytes"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/yacron2/yacron2/command/base"
	"github.com/yacron2/yacron2/internal/shell"
)

func TestTranslate(t *testing.T) {
	dir := t.TempDir()
	file := filepath.Join(dir, "jobs.yaml")
	if err := os.WriteFile(file, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	none := filepath.Join(dir, "none")
	for _, test := range []struct {
		args string
		want string // "" if there is no equivalent command
		code int
		err  string
	}{
		{"-c DIR", "agent -config-dir DIR", base.ExitOK, "hint: legacy syntax; the current form is: yacron2 agent -config-dir DIR\n"},
		{"-c FILE", "agent -config-file FILE", base.ExitOK, "yacron2 agent -config-file FILE\n"},
		{"-c NONE", "agent -config-file NONE", base.ExitOK, "hint"},
		{"-cDIR", "agent -config-dir DIR", base.ExitOK, "hint"},
		{"--config DIR", "agent -config-dir DIR", base.ExitOK, "hint"},
		{"--config=DIR", "agent -config-dir DIR", base.ExitOK, "hint"},
		{"--conf DIR", "agent -config-dir DIR", base.ExitOK, "hint"},
		{"-c DIR -l DEBUG", "agent -config-dir DIR -log-level debug", base.ExitOK, "hint"},
		{"-c DIR -lWARNING", "agent -config-dir DIR -log-level warn", base.ExitOK, "hint"},
		{"-c DIR --log-level=CRITICAL", "agent -config-dir DIR -log-level error", base.ExitOK, "hint"},
		{"-v -c DIR", "validate -config-dir DIR", base.ExitOK, "hint"},
		{"-vc FILE", "validate -config-file FILE", base.ExitOK, "hint"},
		{"--valid -c DIR -l ERROR", "validate -config-dir DIR", base.ExitOK, "hint"},
		{"--job-set-id -c DIR", "validate -job-set-id -config-dir DIR", base.ExitOK, "hint"},
		{"--job-set-id -v -c DIR", "validate -job-set-id -config-dir DIR", base.ExitOK, "hint"},
		{"--version -v -c NONE", "version", base.ExitOK, ""},
		{"--help -c NONE", "-help", base.ExitOK, ""},
		{"-c DIR -h", "-help", base.ExitOK, ""},

		{"-v", "", base.ExitMisuse, "hint: use: yacron2 validate, or: yacron2 version"},
		{"-c", "", base.ExitMisuse, "missing value for -c"},
		{"-c DIR -l debug", "", base.ExitMisuse, `unknown log level "debug": must be one of DEBUG, INFO`},
		{"--version -l LOUD", "", base.ExitMisuse, `unknown log level "LOUD"`},
		{"-x", "", base.ExitMisuse, "unknown option -x before a command"},
		{"--v -c DIR", "", base.ExitMisuse, "--v could be --validate-config or --version"},
		{"--else", "", base.ExitMisuse, "unknown option --else"},
		{"--", "", base.ExitMisuse, "unknown option --"},
		{"--version=2", "", base.ExitMisuse, "--version takes no value"},
		{"-c DIR agent", "", base.ExitMisuse, `unexpected argument "agent": options come after the command`},
		{"-c DIR -", "", base.ExitMisuse, `unexpected argument "-"`},
	} {
		t.Run(test.args, func(t *testing.T) {
			paths := strings.NewReplacer("DIR", dir, "FILE", file, "NONE", none)
			var err bytes.Buffer
			got, code := translated(strings.Fields(paths.Replace(test.args)), base.Env{Stderr: &err, ConfigDirs: []string{none, none + ".d"}})
			if want := strings.Fields(paths.Replace(test.want)); !slices.Equal(got, want) || code != test.code {
				t.Errorf("became %q with exit code %d, want %q, %d", got, code, want, test.code)
			}
			if test.err == "" {
				assert.Empty(t, err.String(), "standard error")
			} else {
				assert.Contains(t, err.String(), paths.Replace(test.err), "standard error")
			}
		})
	}
}

// Without -c the legacy default directory is used, if it exists.
func TestTranslateDefault(t *testing.T) {
	dir := t.TempDir()
	var err bytes.Buffer
	got, code := translated([]string{"-l", "INFO"}, base.Env{Stderr: &err, ConfigDirs: []string{"/does/not/exist", dir}})
	if want := []string{"agent", "-config-dir", dir, "-log-level", "info"}; !slices.Equal(got, want) || code != base.ExitOK {
		t.Errorf("became %q with exit code %d", got, code)
	}
	for _, args := range [][]string{{"-l", "INFO"}, {"--job-set-id"}, {"-c", "/does/not/exist.d"}, {"-v", "-c", "/does/not/exist.d"}} {
		run(t, nil, args...).expect(t, base.ExitFailed, nil, []string{"error: no configuration found in /does/not/exist.d"})
	}
}

func TestShellJoin(t *testing.T) {
	for want, args := range map[string][]string{
		"a -b=c /d.e":   {"a", "-b=c", "/d.e"},
		`'a b' '' '$c'`: {"a b", "", "$c"},
		`'it'\''s'`:     {"it's"},
	} {
		if got := shell.Join(args...); got != want {
			t.Errorf("%q became %s, want %s", args, got, want)
		}
	}
}

// translated calls translate and reports its error as Run does.
func translated(args []string, env base.Env) ([]string, int) {
	out, err := translate(args, env)
	return out, (&base.Command{Env: env}).Report(err)
}
