//go:build unix

package config

import (
	"io/fs"
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"github.com/stretchr/testify/assert"
)

// Files that other users can write, or that expose secrets, get one warning each, however they are
// included.
func TestPermissions(t *testing.T) {
	const job = "jobs: [{name: a, command: x, schedule: '@daily'}]\n"
	const token = "web: {listen: ['unix:///x'], authToken: {value: secret}}\n"
	for _, tt := range []struct {
		name string
		mode map[string]fs.FileMode // of paths below the folder
		text string
		want []string
	}{
		{"private", nil, job, nil},
		{"group of the agent", map[string]fs.FileMode{"conf.d/a.yaml": 0o664}, job, nil},
		{"file", map[string]fs.FileMode{"conf.d/a.yaml": 0o666}, job, []string{"a.yaml: warning: every account on this machine can change this file"}},
		{"directory", map[string]fs.FileMode{"conf.d": 0o777, "conf.d/a.yaml": 0o666}, job, []string{"conf.d: warning: every account on this machine can change the files in this directory"}},
		{"listed directory with sticky bit", map[string]fs.FileMode{"conf.d": 0o777 | fs.ModeSticky}, job, []string{"conf.d: warning: every account"}},
		{"directory above with sticky bit", map[string]fs.FileMode{".": 0o777 | fs.ModeSticky}, job, nil},
		{"directory above", map[string]fs.FileMode{".": 0o777}, job, []string{": warning: every account"}},
		{"inline secret", map[string]fs.FileMode{"conf.d/a.yaml": 0o644}, job + token, []string{"a.yaml:2:49: warning: all users on this machine can read this file, and it contains a secret"}},
		{"variable with a secret", map[string]fs.FileMode{"conf.d/a.yaml": 0o644}, job[:len(job)-3] + ", environment: [{key: DB_PASSWORD, value: x}]}]\n", []string{"and it contains a secret"}},
		{"other variable", map[string]fs.FileMode{"conf.d/a.yaml": 0o644}, job[:len(job)-3] + ", environment: [{key: LANG, value: C}]}]\n", nil},
		{"env_file", map[string]fs.FileMode{"conf.d/vars": 0o644}, job[:len(job)-3] + ", env_file: vars}]\n", []string{"all users on this machine can read"}},
		{"env_file without secrets", map[string]fs.FileMode{"conf.d/plain": 0o644}, job[:len(job)-3] + ", env_file: plain}]\n", nil},
		{"env_file that others can change", map[string]fs.FileMode{"conf.d/plain": 0o666}, job[:len(job)-3] + ", env_file: plain}]\n", []string{"plain: warning: every account on this machine can change this file"}},
		{"except file", map[string]fs.FileMode{"conf.d/days": 0o666}, job[:len(job)-3] + ", except: days}]\n", []string{"days: warning: every account"}},
		{"certificate", map[string]fs.FileMode{"conf.d/plain": 0o666}, "web: {listen: ['unix:///x'], tls: {cert: conf.d/plain, key: conf.d/vars}}\n", []string{"plain: warning: every account"}},
		{"CA and key of a store", map[string]fs.FileMode{"conf.d/plain": 0o666, "conf.d/vars": 0o666},
			"cluster: {backend: etcd, etcd: {endpoints: ['https://e'], tls: {ca: conf.d/plain, cert: conf.d/days, key: conf.d/vars}}}\n", []string{"plain: warning: every account", "vars: warning: every account"}},
		{"kubeconfig", map[string]fs.FileMode{"conf.d/plain": 0o666}, "cluster: {backend: kubernetes, kubernetes: {kubeconfig: conf.d/plain}}\n", []string{"plain: warning: every account"}},
	} {
		dir := directoryWith(t, map[string]string{"conf.d/a.yaml": tt.text, "conf.d/vars": "A=b\nDB_PW=c\n", "conf.d/plain": "LANG=C\n", "conf.d/days": "*-12-25\n"})
		t.Chdir(dir)
		for name, mode := range tt.mode {
			if err := os.Chmod(filepath.Join(dir, name), mode); err != nil {
				t.Fatal(err)
			}
		}
		cfg, ds := Load(Sources{Dirs: []string{filepath.Join(dir, "conf.d")}, Host: testHost{}})
		assert.NotNil(t, cfg, "%s: the configuration should load:\n%v", tt.name, ds)
		assert.Len(t, ds, len(tt.want), "%s: diagnostics", tt.name)
		for _, want := range tt.want {
			assert.Contains(t, ds.Error(), want, "%s: diagnostics", tt.name)
		}
	}
}

// An owner other than root or the agent's user can change a file, regardless of its mode.
func TestOwners(t *testing.T) {
	path := filepath.Join(t.TempDir(), "a")
	if err := os.WriteFile(path, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	info, err := os.Stat(path)
	if err != nil {
		t.Fatal(err)
	}
	for _, tt := range []struct {
		uid, gid uint32
		mode     fs.FileMode
		want     string
	}{
		{0, 0, 0o664, ""},
		{uint32(os.Geteuid()), uint32(os.Getegid()), 0o664, ""},
		{54321, 0, 0o400, "the account 54321, which owns it, can change this file"},
		{0, 54321, 0o640, ""},
		{0, 54321, 0o660, "the group 54321 can change this file"},
	} {
		message, _ := othersCanChange(path, ownedInfo{info, tt.mode, &syscall.Stat_t{Uid: tt.uid, Gid: tt.gid}}, false)
		assert.Equal(t, tt.want, message, "warning for owner %d:%d and mode %v", tt.uid, tt.gid, tt.mode)
	}
}

// ownedInfo fakes a file's owner, because only root can change it.
type ownedInfo struct {
	fs.FileInfo
	mode fs.FileMode
	stat *syscall.Stat_t
}

func (i ownedInfo) Mode() fs.FileMode { return i.mode }
func (i ownedInfo) Sys() any          { return i.stat }
