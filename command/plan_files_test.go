package command

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestFileDifference(t *testing.T) {
	long := strings.Repeat("same\n", 3*maxComparedFileLines)
	for name, c := range map[string]struct {
		before, after string
		want          []string
	}{
		"one line":             {"a\n", "b\n", []string{"- a", "+ b"}},
		"deep in a long file":  {long + "a\n" + long, long + "b\n" + long, []string{"@ line 14999", "  same", "  same", "- a", "+ b", "  same", "  same"}},
		"a repeated line":      {"a\n", "a\na\n", []string{"  a", "+ a"}},
		"changes far apart":    {"a\n" + long + "a\n", "b\n" + long + "b\n", nil},
		"only a password":      {"curl https://u:old@h\n", "curl https://u:new@h\n", nil},
		"only the final break": {"a\n", "a", nil},
	} {
		assert.Equal(t, c.want, fileDifference([]byte(c.before), []byte(c.after)), name)
	}
}

func TestPlanHidesTheLinesOfSecretFiles(t *testing.T) {
	key := func(data string) string { return "-----BEGIN " + "PRIVATE KEY-----\n" + strings.Repeat(data, 8) + "\n" }
	directory := func(files map[string]string) string {
		dir := jobsDir(t, "jobs: [{name: a, schedule: manual, command: x, files: [prod.env, was-key, is-key, query.sql]}]"+apiWithTokens)
		for name, text := range files {
			require.NoError(t, os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600))
		}
		return dir
	}
	env := agentIn(t, directory(map[string]string{"prod.env": "A=hidden01", "was-key": key("hidden02"), "is-key": "", "query.sql": "select 1"}))
	next := directory(map[string]string{"prod.env": "A=hidden03", "was-key": "", "is-key": key("hidden04"), "query.sql": "select 2"})
	for _, format := range []string{"-format=table", "-format=json"} {
		got := run(t, env, "plan", "-token=admin", format, next)
		got.expect(t, ExitOK, []string{"files.prod.env", "files.was-key", "files.is-key", "+ select 2"}, nil)
		assert.NotContains(t, got.out, "hidden", "plan with %s", format)
	}
}
