//go:build unix

package config

import (
	"fmt"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
)

// directoryHost is a machine on which all accounts but root come from a directory.
type directoryHost struct {
	testHost
	groups  []uint32
	err     error // of each lookup in the directory
	lookups int
}

func newDirectoryHost() *directoryHost {
	return &directoryHost{testHost: testHost{root: true, debian: true, files: map[string]string{"/etc/nsswitch.conf": "group: files ldap"}}}
}

func (h *directoryHost) LookupUser(name string, _ LookupScope) (Account, error) {
	h.lookups++
	as := Account{UID: new(uint32(1001)), GID: new(uint32(1001)), Groups: h.groups, Login: name}
	switch {
	case name == "root" && h.err != nil:
		return as, errOnlyLocalGroups
	case h.err != nil:
		return Account{}, h.err
	}
	return as, nil
}

func (h *directoryHost) load(t *testing.T, text string, previous *Config) (*Config, Diagnostics) {
	t.Helper()
	cfg, diags := Load(Sources{Inline: []Inline{{"a.yaml", text}}, Host: h, Previous: previous})
	requireLoaded(t, cfg, diags)
	return cfg, diags
}

func TestCrontabsDuringADirectoryOutage(t *testing.T) {
	dir := directoryWith(t, map[string]string{"users/etl": "@daily own\n", "system": "@daily etl load\n@daily root tidy\n"})
	text := fmt.Sprintf("crontabs: {users: %s/users, system: [%[1]s/system]}", dir)
	const running, disabled = "[system:load=true system:tidy=true etl:own=true]", "[system:load=false system:tidy=true etl:own=false]"
	for name, tt := range map[string]struct {
		loads    []error
		enabled  string
		reported bool // the user's crontab
	}{
		"timeout":              {[]error{nil, ErrNoAnswer, ErrNoAnswer}, running, false},
		"no longer found":      {[]error{nil, errNoEntry, errNoEntry}, disabled, true},
		"deleted, then outage": {[]error{nil, errNoEntry, ErrNoAnswer}, disabled, true},
		"returned":             {[]error{nil, errNoEntry, nil}, running, false},
		"timeout at the start": {[]error{ErrNoAnswer}, "[system:load=false system:tidy=true]", true},
		"never seen":           {[]error{errNoEntry, ErrNoAnswer}, "[]", false},
	} {
		host := newDirectoryHost()
		var cfg *Config
		var diags Diagnostics
		for _, host.err = range tt.loads {
			cfg, diags = host.load(t, text, cfg)
		}
		var jobs []string
		for _, j := range cfg.Jobs {
			jobs = append(jobs, fmt.Sprint(j.Name, "=", j.Enabled))
		}
		if fmt.Sprint(jobs) != tt.enabled {
			t.Errorf("%s: the jobs are %v, want %s", name, jobs, tt.enabled)
		}
		reported := slices.ContainsFunc(diags, func(d Diagnostic) bool { return d.Ignored && d.File == dir+"/users/etl" })
		if reported != tt.reported {
			t.Errorf("%s: reported is %v, want %v: %v", name, reported, tt.reported, diags)
		}
	}
}

func TestNumericUserDuringADirectoryOutage(t *testing.T) {
	for name, tt := range map[string]struct {
		loads   []error
		enabled bool
	}{
		"timeout at the start":    {[]error{ErrNoAnswer}, false},
		"timeout":                 {[]error{nil, ErrNoAnswer}, true},
		"no longer found":         {[]error{nil, errNoEntry, ErrNoAnswer, errNoEntry}, false},
		"returned":                {[]error{nil, errNoEntry, nil}, true},
		"no account":              {[]error{errNoEntry, errNoEntry}, true},
		"no account, then outage": {[]error{errNoEntry, ErrNoAnswer}, true},
	} {
		host := newDirectoryHost()
		var cfg *Config
		for _, host.err = range tt.loads {
			cfg, _ = host.load(t, "jobs: [{name: j, schedule: manual, command: x, user: 1001}]", cfg)
		}
		assert.Equal(t, tt.enabled, cfg.Jobs[0].Enabled, "%s: whether the job is enabled", name)
	}
}

func TestOwnNumericUserNeedsNoDirectory(t *testing.T) {
	host := newDirectoryHost()
	host.root, host.self, host.err = false, 1001, ErrNoAnswer
	cfg, _ := host.load(t, "jobs: [{name: j, schedule: manual, command: x, user: 1001}]", nil)
	assert.True(t, cfg.Jobs[0].Enabled, "a job of the agent's own account should be enabled")
}

func TestAccountsChanged(t *testing.T) {
	const accounts = 10
	text := "jobs:\n"
	for i := range accounts {
		text += fmt.Sprintf("  - {name: j%d, schedule: manual, command: x, user: u%[1]d}\n", i)
	}
	for name, tt := range map[string]struct {
		change  func(*directoryHost)
		want    bool
		lookups int
	}{
		"nothing":      {func(*directoryHost) {}, false, accounts},
		"new group":    {func(h *directoryHost) { h.groups = []uint32{7} }, true, 1},
		"deleted":      {func(h *directoryHost) { h.err = errNoEntry }, true, 1},
		"outage":       {func(h *directoryHost) { h.err = ErrNoAnswer }, false, maxUnanswered},
		"no directory": {func(h *directoryHost) { clear(h.files) }, false, 0},
	} {
		host := newDirectoryHost()
		cfg, _ := host.load(t, text, nil)
		host.lookups = 0
		tt.change(host)
		if got := AccountsChanged(t.Context(), cfg, host); got != tt.want {
			t.Errorf("%s: got %v, want %v", name, got, tt.want)
		}
		if host.lookups != tt.lookups {
			t.Errorf("%s: %d lookups, want %d", name, host.lookups, tt.lookups)
		}
	}
}

func TestUsesDirectory(t *testing.T) {
	for _, tt := range []struct {
		nsswitch, file, text string
		want                 bool
	}{
		{nsswitch: "passwd: files systemd # ldap\ngroup: files [SUCCESS=merge] systemd\nnetgroup: nis"},
		{nsswitch: "passwd: files\ngroup:\tfiles winbind", want: true},
		{nsswitch: "passwd: sss files"},
		{nsswitch: "passwd: sss files", file: "/var/lib/sss/pipes/nss", want: true},
		{nsswitch: "group: compat", file: groupFile, text: "root:x:0:\n"},
		{nsswitch: "group: compat", file: groupFile, text: "root:x:0:\n+:::\n", want: true},
	} {
		host := testHost{files: map[string]string{"/etc/nsswitch.conf": tt.nsswitch, tt.file: tt.text}}
		if got := usesDirectory(host); got != tt.want {
			t.Errorf("%+v: got %v", tt, got)
		}
	}
}
