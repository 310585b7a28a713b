package config

import (
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestUnusableFileDisablesOnlyItsJobsAtTheStart(t *testing.T) {
	for keys, cause := range map[string]string{
		"env_file: absent.env": "env_file absent.env",
		"env_file: broken.txt": "line 1 has no =",
		"except: absent.txt":   "absent.txt",
		"except: broken.txt":   "2030-13-45",
	} {
		jobs := "jobs: [{" + plainJob + "}, " + numbered(2, flowJob(keys)) + "]"
		dir := directoryWith(t, map[string]string{"a.yaml": jobs, "broken.txt": "2030-13-45\n"})
		if cfg, _ := Load(Sources{Dirs: []string{dir}}); cfg != nil {
			t.Errorf("%s: validate accepts it", keys)
		}
		cfg, diags := Load(Sources{Dirs: []string{dir}, Starting: true})
		require.NotNil(t, cfg, "%s: the configuration should load at the start:\n%v", keys, diags)
		require.True(t, cfg.Jobs[0].Enabled, "%s: the job that does not use the file should stay enabled:\n%v", keys, diags)
		for _, j := range cfg.Jobs[1:] {
			if j.Enabled || !strings.Contains(j.DisabledReason, cause) {
				t.Errorf("%s: enabled %v, because %q", keys, j.Enabled, j.DisabledReason)
			}
		}
		if !slices.ContainsFunc(diags, func(d Diagnostic) bool { return d.Ignored }) {
			t.Errorf("%s: status would not show it: %v", keys, diags)
		}
		if newHostCache(System{}).accountsReturned(cfg) {
			t.Errorf("%s: it counts as an account that has returned", keys)
		}
	}
}

func TestNewVersionNeedsItsFilesAtTheStart(t *testing.T) {
	dir := directoryWith(t, map[string]string{"host.yaml": "dataDir: /data\napply: {signers: signers}\n", "signers": ""})
	files := map[string][]byte{"a.yaml": []byte(oneJob(plainJob + ", files: [absent.sql]"))}
	for _, wasInEffect := range []bool{true, false} {
		applied := func(string) (*Bundle, error) { return &Bundle{Version: 1, Files: files, WasInEffect: wasInEffect}, nil }
		cfg, diags := Load(Sources{Dirs: []string{dir}, Starting: true, Applied: applied})
		if loaded := cfg != nil; loaded != wasInEffect {
			t.Errorf("was in effect %v: %v", wasInEffect, diags)
		}
	}
}
