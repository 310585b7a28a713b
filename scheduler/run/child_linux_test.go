package run

import (
	"cmp"
	"io"
	"os"
	"os/signal"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/test/lib/testutil"
)

// keepRunning starts n runs with captured output, which last until the end of the test.
func keepRunning(tb testing.TB, n int) {
	var running []*Process
	tb.Cleanup(func() {
		for _, p := range running {
			p.Cancel()
		}
		for _, p := range running {
			<-p.Done()
		}
	})
	for range n {
		p := Start(Spec{Argv: []string{"sleep", "3600"}, CaptureStderr: true})
		running = append(running, p)
		if p.GivenPID() == 0 {
			tb.Fatalf("cannot start sleep: %s", p.Result().StartError)
		}
	}
}

// forbid makes a system call fail in this process, as the seccomp filter of a container does.
func forbid(t *testing.T, call uint32, errno unix.Errno) {
	err := seccomp([]unix.SockFilter{
		{Code: unix.BPF_LD | unix.BPF_W | unix.BPF_ABS}, // the number of the system call
		{Code: unix.BPF_JMP | unix.BPF_JEQ, K: call, Jf: 1},
		{Code: unix.BPF_RET, K: unix.SECCOMP_RET_ERRNO | uint32(errno)},
		{Code: unix.BPF_RET, K: unix.SECCOMP_RET_ALLOW},
	})
	if err != nil {
		t.Fatal(err)
	}
}

// withLowLimit starts a subprocess whose limit of open files Go raises.
var withLowLimit = []string{"/bin/sh", "-c", `ulimit -Sn 200 && exec "$@"`, "sh"}

// The filter lets the agent read its limit, so that only the child's attempt to restore it fails.
func TestStartIfTheLimitCannotBeSet(t *testing.T) {
	if !inSubprocess(t, withLowLimit...) {
		return
	}
	const newLimit = 16 + 2*8 // the offset of that argument
	err := seccomp([]unix.SockFilter{
		{Code: unix.BPF_LD | unix.BPF_W | unix.BPF_ABS},
		{Code: unix.BPF_JMP | unix.BPF_JEQ, K: unix.SYS_PRLIMIT64, Jf: 3},
		{Code: unix.BPF_LD | unix.BPF_W | unix.BPF_ABS, K: newLimit},
		{Code: unix.BPF_JMP | unix.BPF_JEQ, Jt: 1},
		{Code: unix.BPF_RET, K: unix.SECCOMP_RET_ERRNO | uint32(unix.EPERM)},
		{Code: unix.BPF_RET, K: unix.SECCOMP_RET_ALLOW},
	})
	require.NoError(t, err, "installing the filter")
	r := finish(t, Start(shell("ulimit -Sn")))
	assert.Zero(t, r.ExitCode, "exit code of %+v", r)
	assert.NotEqual(t, "200\n", r.Stdout.Text, "the filter should prevent the child from restoring the limit")
}

// The test runs as in a container that forbids clone3, and beside other runs.
func TestWhatAChildInherits(t *testing.T) {
	if !inSubprocess(t, withLowLimit...) {
		return
	}
	forbid(t, unix.SYS_CLONE3, unix.ENOSYS)
	signal.Ignore(unix.SIGHUP)
	keepRunning(t, 8)
	output := func(spec Spec) string {
		r := finish(t, Start(spec))
		return r.Stdout.Text + r.Stderr.Text + r.StartError
	}
	status := func(field string) string {
		return strings.TrimSpace(output(Spec{Argv: []string{"sed", "-n", "s/^" + field + "://p", "/proc/self/status"}, CaptureStdout: true, SaveLimit: 1}))
	}
	if blocked, ignored := status("SigBlk"), status("SigIgn"); strings.Trim(blocked, "0") != "" || !strings.HasSuffix(ignored, "1") {
		t.Errorf("blocked signals %s, ignored %s", blocked, ignored)
	}

	spec := shell(`cat; ulimit -Sn; pwd; cut -d ' ' -f 6 /proc/$$/stat | grep -cx $$; ls /proc/$$/fd; echo err >&2`)
	spec.Input, spec.Dir = "in\n", "/proc"
	for _, spec.MergeStderr = range []bool{false, true} {
		if got := output(spec); got != "in\n200\n/proc\n1\n0\n1\n2\nerr\n" {
			t.Errorf("merged %t: %q", spec.MergeStderr, got)
		}
	}
	if spec = shell("id -u; id -g; id -G"); os.Geteuid() == 0 {
		for want, groups := range map[string][]uint32{"": nil, " 70001 70002": {70001, 70002}} {
			spec.Cred = (&Credential{UID: 70005, GID: 70000, Groups: groups})
			if output(spec) != "70005\n70000\n70000"+want+"\n" {
				t.Errorf("with groups %v: %q", groups, output(spec))
			}
		}
	}
	for _, spec := range []Spec{{Argv: []string{"/missing"}}, {Argv: []string{"/bin/true"}, Dir: "/missing"}} {
		r := finish(t, Start(spec))
		assert.Contains(t, r.StartError, "/missing", "start error of %q", spec.Argv)
		assert.Zero(t, testutil.Zombies(t, os.Getpid()), "zombies after the failed start of %q", spec.Argv)
	}

	// The child's output goes to descriptor 0 of this process, which the child needs for its input.
	r, w, err := os.Pipe()
	err = cmp.Or(err, unix.Dup3(int(w.Fd()), 0, unix.O_CLOEXEC))
	if err != nil {
		t.Fatal(err)
	}
	defer r.Close()
	spec = shell("echo out; echo err >&2")
	spec.CaptureStdout, spec.CaptureStderr, spec.Stdout, spec.Stderr = false, false, os.Stdin, w
	output(spec)
	w.Close()
	os.Stdin.Close()
	r.SetReadDeadline(time.Now().Add(waitLimit))
	if text, err := io.ReadAll(r); string(text) != "out\nerr\n" || err != nil {
		t.Errorf("read %q, %v", text, err)
	}
}
