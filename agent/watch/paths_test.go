package watch

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/agent/config"
)

func TestWatchPathsMatch(t *testing.T) {
	root, err := filepath.EvalSymlinks(t.TempDir())
	at := func(name string) string { return filepath.Join(root, name) }
	if err := errors.Join(err, os.Mkdir(at("v1"), 0o700), os.Mkdir(at("spool"), 0o700),
		os.Symlink("v1", at("conf")), os.Symlink("..data/linked.yaml", at("linked.yaml")), os.Symlink("loop", at("loop"))); err != nil {
		t.Fatal(err)
	}
	p := newWatchPaths(&config.Config{
		Files:    []string{at("jobs.yaml"), at("linked.yaml"), at("loop"), at("conf"), at("conf/_included.yaml"), at("spool")},
		Crontabs: []string{at("spool")},
	})
	for want, names := range map[bool]string{
		true:  "jobs.yaml linked.yaml ..data conf v1 v1/new.hcl v1/_included.yaml spool/backup",
		false: "agent.log other.yaml jobs.yaml~ ..data_tmp v1/agent.log v1/.new.hcl.swp v1/_unused.yaml",
	} {
		for name := range strings.FieldsSeq(names) {
			if p.match(at(name)) != want {
				t.Errorf("match(%s) is not %v", name, want)
			}
		}
	}
}

// Capistrano and Deployer link each release's .env to one shared file.
func TestTargetOfALinkIsWatched(t *testing.T) {
	root, err := filepath.EvalSymlinks(t.TempDir())
	require.NoError(t, err)
	at := func(name string) string { return filepath.Join(root, name) }
	require.NoError(t, errors.Join(os.MkdirAll(at("releases/1"), 0o700), os.Mkdir(at("shared"), 0o700),
		os.Symlink("../../shared/.env", at("releases/1/.env")), os.Symlink("releases/1", at("current"))))

	p := newWatchPaths(&config.Config{Files: []string{at("current/.env")}})
	assert.Contains(t, p.dirs, at("shared"), "watched directories")
	assert.True(t, p.match(at("shared/.env")), "an event for the target should match")
	assert.False(t, p.match(at("shared/app.log")), "an event for a different file should not match")
}
