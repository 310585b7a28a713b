//go:build unix

package readfile

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestLinksResolveLikeEvalSymlinks(t *testing.T) {
	dir := t.TempDir()
	t.Chdir(dir)
	require.NoError(t, os.MkdirAll("releases/1", 0o700))
	require.NoError(t, os.WriteFile("releases/1/file", nil, 0o600))
	for link, target := range map[string]string{"current": "releases/1", "releases/1/link": "file", "absolute": dir, "broken": "missing"} {
		require.NoError(t, os.Symlink(target, link))
	}
	var links Links
	for _, name := range []string{
		".", "current", "current/", "current/..", "current/file", "current/link", "current/../1/link", "current/missing",
		"absolute/current/link", "broken", "broken/file",
	} {
		for _, path := range []string{name, dir + "/" + name} {
			want, wantErr := filepath.EvalSymlinks(path)
			got, err := links.Resolve(path)
			assert.Equal(t, want, got, "target of %s", path)
			assert.Equal(t, wantErr != nil, err != nil, "failure for %s: %v", path, err)
		}
	}
}
