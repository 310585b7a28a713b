//go:build unix

package config

import (
	"os"
	"path/filepath"
	"sync"
	"syscall"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// Pipes in a directory are rejected without blocking; explicitly named ones are read.
func TestPipes(t *testing.T) {
	dir := t.TempDir()
	file := func(name, text string) string {
		t.Helper()
		path := filepath.Join(dir, name)
		if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		return path
	}
	pipe := filepath.Join(dir, "conf.d", "pipe.yaml")
	including := file("including.yaml", "include: [conf.d/pipe.yaml]\n")
	withEnv := file("env.yaml", "jobs: [{name: a, command: x, schedule: '@daily', env_file: conf.d/pipe.yaml}]\n")
	file("conf.d/good.yaml", "jobs: [{name: a, command: x, schedule: '@daily'}]\n")
	if err := syscall.Mkfifo(pipe, 0o600); err != nil {
		t.Fatal(err)
	}
	for name, s := range map[string]Sources{
		"directory": {Dirs: []string{filepath.Dir(pipe)}}, "include": {Files: []string{including}}, "env_file": {Files: []string{withEnv}},
	} {
		s.Host = testHost{}
		cfg, ds := Load(s)
		assert.Nil(t, cfg, "%s: the pipe should be rejected", name)
		require.Len(t, ds, 1, "%s: diagnostics", name)
		assert.Contains(t, ds[0].Message, "it is a pipe, a socket or a device", "%s: text of the error", name)
	}

	for _, text := range []string{
		"web: {listen: ['unix:///x'], authToken: {fromFile: " + pipe + "}}\n",
		"jobs: [{name: a, command: x, schedule: '@daily', onFailure: {report: {webhook: {url: {fromFile: /dev/zero}}}}}]\n",
	} {
		cfg, ds := Load(Sources{Files: []string{file("secret.yaml", text)}, Host: testHost{}})
		assert.NotNil(t, cfg, "%q should load:\n%v", text, ds)
		assert.NotContains(t, ds.Error(), "can change", "diagnostics of %q", text)
	}

	var writing sync.WaitGroup
	writing.Go(func() { // opens the pipe when the loader does
		if err := os.WriteFile(pipe, []byte("jobs: [{name: piped, command: x, schedule: '@daily'}]\n"), 0o600); err != nil {
			t.Error(err)
		}
	})
	cfg, ds := Load(Sources{Files: []string{pipe}, Host: testHost{}})
	writing.Wait()
	requireLoaded(t, cfg, ds)
	require.Len(t, cfg.Jobs, 1, "jobs from the pipe")
	assert.Equal(t, "piped", cfg.Jobs[0].Name, "job from the pipe")
	require.Len(t, ds, 1, "diagnostics of the pipe")
	assert.Contains(t, ds[0].Message, "this is a pipe", "text of the diagnostic")
}
