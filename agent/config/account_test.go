package config

import (
	"errors"
	"os"
	"path/filepath"
	"reflect"
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/yacron2/yacron2/scheduler"
	"github.com/yacron2/yacron2/test/testutil"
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
	want := scheduler.RunAs{UID: &uid, GID: &gid, Groups: []uint32{70002, 70003}, Login: "y2-remote", Home: "/home/remote", Shell: "/bin/zsh"}
	for _, text := range []string{"y2-remote", "70001"} {
		if got, err := l.lookupUser(identityOf(text)); err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("%s: %+v %v", text, got, err)
		}
	}
	if gid, err := l.lookupGroup(identityOf("y2-staff")); err != nil || gid != 70003 {
		t.Errorf("group: %d %v", gid, err)
	}
	for _, name := range []string{"y2-nobody", "-h", "a:b"} {
		if _, err := l.lookupUser(identityOf(name)); !errors.Is(err, errNoEntry) {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestNameServiceTimeout(t *testing.T) {
	if runtime.GOOS == "windows" {
		t.Skip("there is no sleep")
	}
	if _, err := outputFields(time.Millisecond, ":", "sleep", "60"); err == nil || errors.Is(err, errNoEntry) || !strings.Contains(err.Error(), "timed out") {
		t.Errorf("%v", err)
	}
}

func TestAccountsReturned(t *testing.T) {
	testutil.Root(t)
	job := func(reason, user string) *Config {
		return &Config{Jobs: []*scheduler.Job{{DisabledReason: reason, User: identityOf(user)}}}
	}
	returned := newHostCache(System{}).accountsReturned
	if returned(job("missing", "y2-nobody")) || !returned(job("missing", "root")) || returned(job("", "root")) {
		t.Error("wrong answer")
	}
}
