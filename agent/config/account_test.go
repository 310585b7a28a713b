package config

import (
	"os"
	"path/filepath"
	"runtime"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/scheduler/jobspec"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

// Accounts from a directory server can be looked up only with getent and id.
func TestAccountsOfNameServices(t *testing.T) {
	if runtime.GOOS == "windows" {
		t.Skip("accounts cannot be set on Windows")
	}
	dir := t.TempDir()
	for name, script := range map[string]string{
		"getent": `case "$*" in
"passwd y2-remote"|"passwd 70001") echo "y2-remote:*:70001:70002:Remote,,,:/home/remote:/bin/zsh";;
"group y2-staff") echo "y2-staff:*:70003:y2-remote";;
*) exit 2;;
esac`,
		"id": `[ "$*" = "-G y2-remote" ] && echo "70002 70003"`,
	} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte("#!/bin/sh\n"+script+"\n"), 0o700); err != nil {
			t.Fatal(err)
		}
	}
	t.Setenv("PATH", dir+string(filepath.ListSeparator)+os.Getenv("PATH"))
	l := newHostCache(System{})
	uid, gid := uint32(70001), uint32(70002)
	want := jobspec.RunAs{UID: &uid, GID: &gid, Groups: []uint32{70002, 70003}, Login: "y2-remote", Home: "/home/remote", Shell: "/bin/zsh"}
	for _, text := range []string{"y2-remote", "70001"} {
		got, err := l.lookupUser(identityOf(text))
		require.NoError(t, err, "user %s", text)
		assert.Equal(t, want, got, "user %s", text)
	}
	if gid, err := l.lookupGroup(identityOf("y2-staff")); err != nil || gid != 70003 {
		t.Errorf("group: %d %v", gid, err)
	}
	for _, name := range []string{"y2-nobody", "-h", "a:b"} {
		_, err := l.lookupUser(identityOf(name))
		assert.ErrorIs(t, err, errNoEntry, "user %s", name)
	}
}

func TestNameServiceTimeout(t *testing.T) {
	if runtime.GOOS == "windows" {
		t.Skip("there is no sleep")
	}
	_, err := outputFields(time.Millisecond, ":", "sleep", "60")
	assert.ErrorContains(t, err, "timed out")
	assert.NotErrorIs(t, err, errNoEntry, "a timeout should not count as a missing account")
}

func TestAccountsReturned(t *testing.T) {
	testutil.Root(t)
	job := func(reason, user string) *Config {
		return &Config{Jobs: []*jobspec.Job{{DisabledReason: reason, User: identityOf(user)}}}
	}
	returned := newHostCache(System{}).accountsReturned
	assert.False(t, returned(job("missing", "y2-nobody")), "an account that is still missing should not count as returned")
	assert.True(t, returned(job("missing", "root")), "an account that exists again should count as returned")
	assert.False(t, returned(job("", "root")), "an account that was never missing should not count as returned")
}
