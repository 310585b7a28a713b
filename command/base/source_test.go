package base

import (
	"io"
	"os"
	"path/filepath"
	"testing"
)

// Without options, the first default folder with configuration files is read: the other may
// be there for certificates and tokens only.
func TestDefaultFolder(t *testing.T) {
	root := t.TempDir()
	first, second := filepath.Join(root, "yacron2"), filepath.Join(root, "yacron2.d")
	chosen := func() string {
		c := Command{Env: Env{Stderr: io.Discard, ConfigDirs: []string{first, second}}}
		var s Source
		if s.Resolve(&c) != nil {
			return ""
		}
		return s.ConfigDirs[0]
	}
	add := func(dir, name string) {
		if err := os.MkdirAll(dir, 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(filepath.Join(dir, name), nil, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	for _, step := range []struct{ dir, file, want string }{
		{root, "other", ""},
		{first, "token", first},
		{second, "_common.yaml", first},
		{second, "jobs.yaml", second},
		{first, "jobs.hcl", first},
	} {
		add(step.dir, step.file)
		if got := chosen(); got != step.want {
			t.Errorf("with %s in %s: got %q, want %q", step.file, step.dir, got, step.want)
		}
	}
}
