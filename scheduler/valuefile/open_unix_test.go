//go:build unix

package valuefile

import (
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestReadRefusesWhatAJobPutsInPlaceOfTheFile(t *testing.T) {
	secret := filepath.Join(t.TempDir(), fileName)
	require.NoError(t, os.WriteFile(secret, []byte("PASSWORD=x"), 0o600))
	for name, replace := range map[string]func(path string) error{
		"link":      func(path string) error { return os.Symlink(secret, path) },
		"pipe":      func(path string) error { return syscall.Mkfifo(path, 0o600) },
		"directory": func(path string) error { return os.Mkdir(path, 0o700) },
		"link to a directory": func(path string) error {
			require.NoError(t, os.Remove(filepath.Dir(path)))
			return os.Symlink(filepath.Dir(secret), filepath.Dir(path))
		},
	} {
		path := newFile(t)
		require.NoError(t, os.Remove(path))
		require.NoError(t, replace(path))
		_, err := Read(path)
		assert.ErrorContains(t, err, "cannot be read", "a %s", name)
		assert.NotContains(t, err.Error(), "respond", "a %s must not block", name)
		Remove(path)
	}
	assert.FileExists(t, secret, "Remove must not follow a link")
}
