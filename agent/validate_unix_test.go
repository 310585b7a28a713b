//go:build unix

package agent

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"

	"github.com/yacron2/yacron2/internal/safefile"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// configIn returns the options for a configuration in which DIR stands for a directory.
func configIn(t *testing.T, dir, text string) Options {
	t.Helper()
	path := filepath.Join(dir, "agent.yaml")
	testutil.Must(t, os.WriteFile(path, []byte(strings.ReplaceAll(text, "DIR", dir)), 0o600))
	return Options{ConfigFiles: []string{path}}
}

func TestLinksOfOtherAccountsAreFoundBeforeAnUpgrade(t *testing.T) {
	testutil.Root(t)
	dir := t.TempDir()
	target := t.TempDir()
	testutil.Must(t, os.WriteFile(filepath.Join(target, "secret"), []byte("value"), 0o600))
	testutil.Must(t, os.Symlink(target, filepath.Join(dir, "link")))
	testutil.Must(t, os.Lchown(filepath.Join(dir, "link"), 65534, -1))

	for name, test := range map[string]struct {
		text string
		want error // of the upgrade
	}{
		"data directory":  {"dataDir: DIR/link", safefile.ErrForeignLink},
		"entry in it":     {"dataDir: DIR", safefile.ErrForeignLink},
		"log file":        {"logging: {file: DIR/link/log}", safefile.ErrForeignLink},
		"socket":          {"web: {listen: 'unix://DIR/link/s'}", safefile.ErrForeignLink},
		"report of a job": {"jobs: [{name: a, schedule: manual, command: x, onFailure: {report: {webhook: {url: {fromFile: DIR/link/secret}}}}}]", nil},
		"onProblem":       {"onProblem: {report: {webhook: {url: {fromFile: DIR/link/secret}}}}", nil},
		"variable":        {"jobs: [{name: a, schedule: manual, command: x, user: 65534, environment: [{key: A, fromFile: DIR/link/secret}]}]", nil},
	} {
		t.Run(name, func(t *testing.T) {
			opts := configIn(t, dir, test.text)
			cfg, diags := Validate(opts)
			if !strings.Contains(diags.Warnings().Error(), "link of another account") {
				t.Fatalf("no warning names the link: %v", diags)
			}
			opts.DataDir = cfg.DataDir
			if err := Check(opts); !errors.Is(err, test.want) {
				t.Errorf("upgrade: got %v, want %v", err, test.want)
			}
		})
	}
}

func TestValidateWarnsOnlyOfPathsThatExist(t *testing.T) {
	dir := t.TempDir()
	testutil.Must(t, os.WriteFile(filepath.Join(dir, "empty"), nil, 0o600))
	job := func(keys string) string { return "jobs: [{name: a, schedule: manual, " + keys + "}]" }
	for name, test := range map[string]struct{ text, warning string }{
		"log below a file":       {"logging: {file: DIR/empty/log}", "not a directory"},
		"empty variable":         {job("command: x, environment: [{key: A, fromFile: DIR/empty}]"), "is empty"},
		"file as directory":      {job("command: x, workingDirectory: DIR/empty"), "not a directory"},
		"program without x":      {job("command: [DIR/empty]"), "not an executable"},
		"directory as shell":     {job("command: x, shell: DIR"), "not an executable"},
		"disabled job":           {job("command: [DIR/empty], enabled: false"), ""},
		"missing paths of a job": {job("command: [DIR/absent], workingDirectory: DIR/absent"), ""},
		"missing data directory": {"dataDir: DIR/absent", ""},
		"missing log directory":  {"logging: {file: DIR/absent/log}", ""},
		"missing kubeconfig":     {"cluster: {backend: kubernetes, kubernetes: {kubeconfig: DIR/absent}}", ""},
	} {
		t.Run(name, func(t *testing.T) {
			_, diags := Validate(configIn(t, dir, test.text))
			got := diags.Warnings().Error()
			assert.False(t, diags.HasErrors(), "the configuration should be valid: %v", diags)
			if test.warning == "" {
				assert.Empty(t, got, "warnings")
			} else {
				assert.Contains(t, got, test.warning, "warnings")
			}
		})
	}
}
