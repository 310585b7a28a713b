package command

import (
	"encoding/json"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"testing"

	"github.com/yacron2/yacron2/agent"
)

// The printed lines load, and give the printed token.
func TestTokenCreate(t *testing.T) {
	file := filepath.Join(t.TempDir(), "a token")
	seen := map[string]bool{}
	for _, more := range [][]string{nil, {"-file", file}} {
		r := run(t, nil, append([]string{"token", "create", "-format=json", "-name", `ci: "ü" #1`, "-scope=operate", "-jobs", "*-eu, no"}, more...)...)
		var created newToken
		if err := json.Unmarshal([]byte(r.out), &created); err != nil || len(created.Token) < 26 || seen[created.Token] {
			t.Fatalf("%+v, %v", r, err)
		}
		seen[created.Token] = true
		dir := configDir(t, map[string]string{"web.yaml": created.YAML + "  listen: [http://127.0.0.1:1]\n"})
		cfg, diags := agent.Load(agent.Options{ConfigDirs: []string{dir}})
		if diags.HasErrors() {
			t.Fatal(diags)
		}
		got := cfg.Web.Tokens[0]
		if secret, err := got.Secret.Resolve(); secret != created.Token || got.Name != `ci: "ü" #1` || got.Scope != "operate" || !slices.Equal(got.Jobs, []string{"*-eu", "no"}) {
			t.Errorf("%+v, %v", got, err)
		}
	}
	if info, err := os.Stat(file); err != nil || runtime.GOOS != "windows" && info.Mode().Perm() != 0o600 {
		t.Errorf("%v, %v", info, err)
	}
	run(t, nil, "token", "create").expect(t, exitOK, []string{"Token: y2_", "      scope: read\n"}, nil)
	run(t, nil, "token", "create", "-file", file).expect(t, exitFailed, nil, []string{"already exists"})
	run(t, nil, "token", "create", "-scope=root").expect(t, exitMisuse, nil, []string{"must be one of read, approve, operate"})
	run(t, nil, "token", "create", "-jobs=a,").expect(t, exitMisuse, nil, []string{"expected job names"})
}
