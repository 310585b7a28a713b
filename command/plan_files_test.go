package command

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/command/base"
)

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
		got.expect(t, base.ExitOK, []string{"files.prod.env", "files.was-key", "files.is-key", "+ select 2"}, nil)
		assert.NotContains(t, got.out, "hidden", "plan with %s", format)
	}
}
