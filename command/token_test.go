package command

import (
	"os"
	"path/filepath"
	"runtime"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/agent"
	"github.com/yacron2/yacron2/command/access"
	"github.com/yacron2/yacron2/command/base"
)

// The printed lines load, and give the printed token.
func TestTokenCreate(t *testing.T) {
	file := filepath.Join(t.TempDir(), "a token")
	seen := map[string]bool{}
	for _, more := range [][]string{nil, {"-file", file}} {
		r := run(t, nil, append([]string{"token", "create", "-format=json", "-name", `ci: "ü" #1`, "-scope=operate", "-jobs", "*-eu, no"}, more...)...)
		var created access.NewToken
		r.decode(t, &created)
		require.GreaterOrEqual(t, len(created.Token), 26, "length of the token")
		require.NotContains(t, seen, created.Token, "each token should be new")
		seen[created.Token] = true
		dir := configDir(t, map[string]string{"web.yaml": created.YAML + "  listen: [http://127.0.0.1:1]\n"})
		cfg, diags := agent.Load(agent.Options{ConfigDirs: []string{dir}})
		require.Empty(t, diags.Errors(), "errors in the printed YAML")
		got := cfg.Web.Tokens[0]
		secret, err := got.Secret.Resolve()
		require.NoError(t, err, "options %q", more)
		assert.Equal(t, created.Token, secret, "secret with the options %q", more)
		assert.Equal(t, `ci: "ü" #1`, got.Name, "name of the token")
		assert.EqualValues(t, "operate", got.Scope, "scope of the token")
		assert.Equal(t, []string{"*-eu", "no"}, got.Jobs, "jobs of the token")
	}
	info, err := os.Stat(file)
	require.NoError(t, err)
	if runtime.GOOS != "windows" {
		assert.Equal(t, os.FileMode(0o600), info.Mode().Perm(), "mode of the token file")
	}
	run(t, nil, "token", "create").expect(t, base.ExitOK, []string{"Token: y2_", "      scope: read\n"}, nil)
	run(t, nil, "token", "create", "-file", file).expect(t, base.ExitFailed, nil, []string{"already exists"})
	run(t, nil, "token", "create", "-scope=root").expect(t, base.ExitMisuse, nil, []string{"must be one of read, run, approve, operate"})
	run(t, nil, "token", "create", "-jobs=a,").expect(t, base.ExitMisuse, nil, []string{"expected job names"})
}
