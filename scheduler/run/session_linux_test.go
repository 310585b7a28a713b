package run

import (
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestSession(t *testing.T) {
	const script = `umask; ulimit -Sn; ulimit -Hn; ulimit -v; nice; grep NoNewPrivs /proc/self/status; pwd; echo "$GOGC$ODD"; cat`
	spec := shell(script)
	spec.Dir, spec.Input, spec.Env = "/usr", "input\n", append(spec.Env, "ODD=\xe4")
	spec.Session = Session{Umask: new(0o027), GroupUmask: true, Priority: new(19), NoNewPrivs: true, Rlimits: map[string]Rlimit{
		"nofile": {Soft: new(uint64(50)), Hard: new(uint64(60))},
		"as":     {Hard: new(uint64(64 << 20))}, // far less than the helper has
	}}
	want := []string{"0007", "50", "60", "65536", "19", "NoNewPrivs:", "1", "/usr", "\ufffd", "input"}
	if r := finish(t, Start(spec)); r.ExitCode != 0 || !slices.Equal(strings.Fields(r.Stdout.Text), want) {
		t.Errorf("%+v, want %q", r, want)
	}
}

// A session changes only what it names.
func TestSessionKeepsTheRest(t *testing.T) {
	spec := shell("umask; ulimit -a; nice; pwd; env; ls /proc/self/fd; grep -E '^(Sig(Blk|Ign)|[UG]id|Groups|Cap)' /proc/self/status")
	if os.Geteuid() == 0 {
		spec.Cred, spec.Dir = &Credential{UID: 65534, GID: 65533, Groups: []uint32{7, 8}}, "/"
	}
	want := finish(t, Start(spec))
	spec.Session.Rlimits = map[string]Rlimit{"nofile": {}}
	if got := finish(t, Start(spec)); got.ExitCode != 0 || got.Stdout.Text != want.Stdout.Text {
		t.Errorf("%+v, want\n%s", got, want.Stdout.Text)
	}
}

// The helper has several threads, which count as processes of the account.
func TestSessionWithOneProcess(t *testing.T) {
	spec := shell("echo started")
	if os.Geteuid() == 0 {
		spec.Cred, spec.Dir = &Credential{UID: 65534, GID: 65534}, "/"
	}
	spec.Session.Rlimits = map[string]Rlimit{"nproc": {Hard: new(uint64(1))}, "data": {Hard: new(uint64(8 << 20))}}
	r := finish(t, Start(spec))
	assert.Equal(t, "started", strings.TrimSpace(r.Stdout.Text), "stdout of %+v", r)
}

func TestSessionExplainsAFailedStart(t *testing.T) {
	spec := shell("")
	spec.Argv, spec.Session.Umask = []string{"/no/shell"}, new(0)
	r := finish(t, Start(spec))
	assert.Equal(t, ExitNotFound, r.ExitCode, "exit code")
	assert.Contains(t, r.Stderr.Text, "program /no/shell not found", "stderr")
}
