//go:build unix

package run

import (
	"bytes"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/yacron2/yacron2/test/lib/testutil"
)

// shell returns a Spec that captures everything a script writes. A script that is cancelled early begins its
// last command with exec: dash blocks signals around a fork, so that a new child can miss SIGTERM.
func shell(script string) Spec {
	return Spec{
		JobName:       "job",
		Argv:          []string{"/bin/sh", "-c", script},
		Env:           []string{"PATH=/usr/local/bin:/usr/bin:/bin"},
		CaptureStdout: true,
		CaptureStderr: true,
		SaveLimit:     4096,
		MaxLineLength: 16 << 20,
		KillTimeout:   waitLimit,
	}
}

// finish waits for a run, and cancels it after a timeout.
func finish(t *testing.T, p *Process) Result {
	t.Helper()
	select {
	case <-p.Done():
	case <-time.After(waitLimit):
		p.Cancel()
		t.Fatalf("the run did not end within %s; lines: %v", waitLimit, p.Log().Last(LogLines))
	}
	return p.Result()
}

// awaitLines waits until the run has written n lines and returns them.
func awaitLines(t *testing.T, p *Process, n int) []Line {
	t.Helper()
	testutil.Await(t, fmt.Sprintf("%d lines", n), func() bool { return len(p.Log().Last(LogLines)) >= n })
	return p.Log().Last(LogLines)
}

func TestExitCodes(t *testing.T) {
	for script, want := range map[string]int{
		"exit 0":                   0,
		"exit 7":                   7,
		"exit 255":                 255,
		"kill -TERM $$; sleep 60":  -15,
		"kill -KILL $$; sleep 60":  -9,
		"exec kill -s SEGV $$":     -11,
		"no-such-program-anywhere": 127, // by the shell itself
		"trap 'exit 3' TERM; kill -TERM $$; exit 4": 3,
	} {
		t.Run(script, func(t *testing.T) {
			r := finish(t, Start(shell(script)))
			if r.ExitCode != want {
				t.Errorf("exit code %d, want %d; stderr %q", r.ExitCode, want, r.Stderr.Text)
			}
			assert.True(t, r.Started(), "the process should start")
			assert.Empty(t, r.StartError, "start error")
			assert.False(t, r.TimedOut, "the run should not time out")
			assert.False(t, r.Cancelled, "the run should not count as cancelled")
			assert.Empty(t, r.Notes, "notes")
			if r.FinishedAt.Before(r.StartedAt) {
				t.Errorf("finished %v before start %v", r.FinishedAt, r.StartedAt)
			}
		})
	}
}

func TestShellAndArgv(t *testing.T) {
	for name, c := range map[string]struct {
		argv []string
		want string
	}{
		"pipe":     {[]string{"/bin/sh", "-c", "printf a | tr a b"}, "b"},
		"and":      {[]string{"/bin/sh", "-c", "cd .. && cd - >/dev/null && echo ok"}, "ok\n"},
		"subshell": {[]string{"/bin/sh", "-c", `echo "$(printf 'hi there')"`}, "hi there\n"},
		"argv":     {[]string{"printf", "[%s]\n", "two words", "", "$HOME", "*"}, "[two words]\n[]\n[$HOME]\n[*]\n"},
		"quotes":   {[]string{"/bin/sh", "-c", `printf '%s\n' "a'b\"c"`}, "a'b\"c\n"},
		"multi":    {[]string{"/bin/sh", "-c", "x=1\necho \"x is $x\"\necho done\n"}, "x is 1\ndone\n"},
		"empty":    {[]string{"/bin/sh", "-c", ""}, ""},
	} {
		t.Run(name, func(t *testing.T) {
			spec := shell("")
			spec.Argv = c.argv
			if r := finish(t, Start(spec)); r.Stdout.Text != c.want || r.ExitCode != 0 {
				t.Errorf("exit code %d, stdout %q, want %q; stderr %q", r.ExitCode, r.Stdout.Text, c.want, r.Stderr.Text)
			}
		})
	}
}

func TestStandardInputIsEmpty(t *testing.T) {
	r := finish(t, Start(shell(`cat; echo "cat $?"; read -r x || echo end; test -t 0 || echo no terminal; tty; readlink /proc/self/fd/0 >&2`)))
	if want := "cat 0\nend\nno terminal\nnot a tty\n"; r.Stdout.Text != want {
		t.Errorf("stdout %q, want %q", r.Stdout.Text, want)
	}
	if r.Stderr.Text != "/dev/null\n" {
		t.Errorf("standard input is %q", r.Stderr.Text)
	}
}

func TestOwnSessionAndGroup(t *testing.T) {
	spec := shell(`echo $$; ps -o sid=,pgid= -p $$`)
	r := finish(t, Start(spec))
	fields := strings.Fields(r.Stdout.Text)
	if len(fields) != 3 {
		t.Fatalf("stdout %q, stderr %q", r.Stdout.Text, r.Stderr.Text)
	}
	for _, f := range fields {
		if f != strconv.Itoa(r.PID) {
			t.Errorf("pid %d, but shell, session and group are %v", r.PID, fields)
		}
	}
}

func TestEnvironmentIsExact(t *testing.T) {
	t.Setenv("YACRON2_TEST_LEAK", "agent")
	spec := shell("")
	spec.Argv = []string{"env"}
	spec.Env = []string{"PATH=/usr/bin:/bin", "A=b c", "EMPTY="}
	if r := finish(t, Start(spec)); r.Stdout.Text != "PATH=/usr/bin:/bin\nA=b c\nEMPTY=\n" {
		t.Errorf("stdout %q, start error %q", r.Stdout.Text, r.StartError)
	}
	spec.Argv, spec.Env = []string{"/usr/bin/env"}, nil
	if r := finish(t, Start(spec)); r.Stdout.Text != "" || r.ExitCode != 0 {
		t.Errorf("without environment: exit code %d, stdout %q", r.ExitCode, r.Stdout.Text)
	}
}

func TestNoDescriptorLeaksIntoTheChild(t *testing.T) {
	other, err := os.Open(os.DevNull)
	if err != nil {
		t.Fatal(err)
	}
	defer other.Close()
	running := Start(shell("exec sleep 60")) // its pipes and pidfd must not be seen below
	defer func() { running.Cancel(); finish(t, running) }()
	// Descriptors that this test inherited stay open in any child.
	bare := exec.Command("ls", "/proc/self/fd")
	want, err := bare.Output()
	if err != nil {
		t.Fatal(err)
	}
	r := finish(t, Start(shell("exec ls /proc/self/fd")))
	if r.Stdout.Text != string(want) {
		t.Errorf("descriptors of the child: %q, want %q", r.Stdout.Text, want)
	}
}

func TestWorkingDirectory(t *testing.T) {
	dir, err := filepath.EvalSymlinks(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	writeFile(t, filepath.Join(dir, "here.sh"), "#!/bin/sh\necho \"$PWD\"\n", 0o755)
	spec := shell("")
	spec.Dir = dir
	spec.Argv = []string{"./here.sh"}
	if r := finish(t, Start(spec)); r.Stdout.Text != dir+"\n" {
		t.Errorf("path relative to the directory: %+v", r)
	}
	spec.Argv = []string{"here.sh"}
	spec.Env = []string{"PATH=/bin:."}
	if r := finish(t, Start(spec)); r.Stdout.Text != dir+"\n" {
		t.Errorf("PATH relative to the directory: %+v", r)
	}
}

func TestExecutionTimeout(t *testing.T) {
	t.Parallel()
	spec := shell("echo begun; sleep 600 & sleep 600")
	spec.ExecutionTimeout = 5 * time.Second // enough for the shell to begin
	p := Start(spec)
	r := finish(t, p)
	assert.Equal(t, ExitTimeout, r.ExitCode, "exit code")
	assert.True(t, r.TimedOut, "the run should time out")
	assert.False(t, r.Cancelled, "the run should not count as cancelled")
	if r.Stdout.Text != "begun\n" {
		t.Errorf("stdout %q", r.Stdout.Text)
	}
	if d := r.Duration(); d < spec.ExecutionTimeout {
		t.Errorf("ended after %s, before its limit of %s", d, spec.ExecutionTimeout)
	}
	if groupHasMembers(r.PID) {
		t.Error("the group lives on")
	}
}

func TestExecutionTimeoutOverridesExitCode(t *testing.T) {
	spec := shell("trap 'exit 0' TERM; echo ready; while :; do sleep 0.05; done")
	spec.ExecutionTimeout = 300 * time.Millisecond
	if r := finish(t, Start(spec)); r.ExitCode != ExitTimeout {
		t.Errorf("exit code %d, want %d", r.ExitCode, ExitTimeout)
	}
}

func TestTimeoutKillsATreeThatIgnoresTERM(t *testing.T) {
	t.Parallel()
	spec := shell(`sh -c "trap '' TERM; sh -c 'sleep 611' & while :; do sleep 0.1; done" & sleep 612`)
	spec.ExecutionTimeout = 200 * time.Millisecond
	spec.KillTimeout = 300 * time.Millisecond
	for _, captured := range []bool{true, false} {
		spec.CaptureStdout, spec.CaptureStderr = captured, captured
		r := finish(t, Start(spec))
		if r.ExitCode != ExitTimeout {
			t.Errorf("captured %v: exit code %d", captured, r.ExitCode)
		}
		testutil.Await(t, "the tree is gone", func() bool { return !groupHasMembers(r.PID) })
	}
}

func TestCancel(t *testing.T) {
	p := Start(shell("echo ready; exec sleep 600"))
	awaitLines(t, p, 1)
	if p.PID() == 0 {
		t.Error("no pid while it runs")
	}
	p.Cancel()
	p.Cancel()
	r := finish(t, p)
	assert.Equal(t, -15, r.ExitCode, "exit code")
	assert.True(t, r.Cancelled, "the run should count as cancelled")
	assert.False(t, r.TimedOut, "the run should not time out")
	if p.PID() != 0 {
		t.Errorf("pid %d after the end", p.PID())
	}
	if id := p.Identity(); id.PID != r.PID || r.PID == 0 {
		t.Errorf("it was given the pid %d, or %d", id.PID, r.PID)
	}
	p.Cancel() // a second call has no effect
}

func TestCancelWithoutKillTimeoutKills(t *testing.T) {
	spec := shell("trap '' TERM; echo ready; while :; do sleep 0.05; done")
	spec.KillTimeout = 0
	p := Start(spec)
	awaitLines(t, p, 1)
	p.Cancel()
	if r := finish(t, p); r.ExitCode != -9 {
		t.Errorf("exit code %d, want -9", r.ExitCode)
	}
}

func TestCancelWaitsForTheGroup(t *testing.T) {
	// The shell ends at once; its child needs a moment to clean up, and nothing of
	// it is captured.
	done := filepath.Join(t.TempDir(), "done")
	spec := shell(fmt.Sprintf(`(trap "sleep 0.3; touch %s; exit" TERM; echo ready; while :; do sleep 0.02; done) & exec sleep 600`, done))
	spec.CaptureStderr = false
	p := Start(spec)
	awaitLines(t, p, 1)
	p.Cancel()
	r := finish(t, p)
	if _, err := os.Stat(done); err != nil {
		t.Errorf("the run ended before its group: %v", err)
	}
	if r.ExitCode != -15 {
		t.Errorf("exit code %d", r.ExitCode)
	}
}

func TestCancelReachesAStoppedProcess(t *testing.T) {
	p := Start(shell("echo ready; kill -STOP $$; sleep 600"))
	awaitLines(t, p, 1)
	testutil.Await(t, "stopped", func() bool { return processState(p.PID()) == "T" })
	p.Cancel()
	if r := finish(t, p); r.ExitCode != -15 {
		t.Errorf("exit code %d, want -15", r.ExitCode)
	}
}

func TestHelperThatKeepsThePipe(t *testing.T) {
	t.Parallel()
	spec := shell(`sleep 300 & echo "$!"; echo "work done"; exit 0`)
	p := Start(spec)
	lines := awaitLines(t, p, 2)
	helper, err := strconv.Atoi(lines[0].Text)
	if err != nil {
		t.Fatal(err)
	}
	defer syscall.Kill(helper, syscall.SIGKILL)
	testutil.Await(t, "process gone", func() bool { return p.PID() == 0 })
	select {
	case <-p.Done():
		t.Error("over before the pipes had been given their time")
	default:
	}
	r := finish(t, p)
	if r.ExitCode != 0 || !strings.HasSuffix(r.Stdout.Text, "work done\n") {
		t.Errorf("result %+v", r)
	}
	if assert.Len(t, r.Notes, 2, "notes") {
		assert.Contains(t, r.Notes[0], "stdout: cut off 5s after", "first note")
		assert.Contains(t, r.Notes[1], "stderr: cut off 5s after", "second note")
	}
	if r.Duration() > DrainWait {
		t.Errorf("the run took %s, though its process ended at once", r.Duration())
	}
	if err := syscall.Kill(helper, 0); err != nil {
		t.Errorf("the helper is gone: %v", err)
	}
}

func TestHelperIsForwardedAfterTheRun(t *testing.T) {
	t.Parallel()
	spec := shell(`(until [ -e go ]; do sleep 0.05; done; printf 'late long-secret') 2>&- & echo early`)
	out := &testutil.Buffer{}
	spec.Dir, spec.Stdout = t.TempDir(), out
	spec.Secrets = func() []string { return []string{"long-secret"} }
	p := Start(spec)
	assert.Equal(t, "early\n", finish(t, p).Stdout.Text, "captured output")

	require.NoError(t, os.WriteFile(filepath.Join(spec.Dir, "go"), nil, 0o600))
	testutil.Await(t, "the masked line of the helper", func() bool { return out.String() == "early\nlate ***" })
	assert.Len(t, p.Log().Last(LogLines), 1, "lines in the log of the run")
}

func TestCancelEndsTheWaitForAHelper(t *testing.T) {
	spec := shell(`sleep 300 & echo "work done"; exit 0`)
	p := Start(spec)
	awaitLines(t, p, 1)
	testutil.Await(t, "process gone", func() bool { return p.PID() == 0 })
	p.Cancel()
	r := finish(t, p)
	assert.Zero(t, r.ExitCode, "exit code")
	assert.True(t, r.Cancelled, "the run should count as cancelled")
	assert.Empty(t, r.Notes, "notes")
}

func TestUncapturedStreamsAreInherited(t *testing.T) {
	path := filepath.Join(t.TempDir(), "out")
	f, err := os.OpenFile(path, os.O_CREATE|os.O_RDWR|os.O_APPEND, 0o600)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	spec := shell("echo out; echo err >&2")
	spec.CaptureStdout = false
	spec.Stdout = f
	spec.Stderr = new(bytes.Buffer)
	spec.StreamPrefix = "p "
	r := finish(t, Start(spec))
	assert.False(t, r.Stdout.Captured, "stdout should not be captured")
	assert.True(t, r.Stdout.Empty(), "stdout should be empty: %+v", r.Stdout)
	assert.Equal(t, "err\n", r.Stderr.Text, "stderr")
	if data, _ := os.ReadFile(path); string(data) != "out\n" {
		t.Errorf("inherited file holds %q", data)
	}
	f.Close()
	spec = shell("echo out; echo err >&2")
	spec.CaptureStdout = false
	spec.Stdout = f
	if r := finish(t, Start(spec)); r.ExitCode != 0 || r.Stderr.Text != "err\n" {
		t.Errorf("with a closed output: %+v", r)
	}
	spec = shell("exec 3>&1; readlink /proc/self/fd/3 >&2")
	spec.CaptureStdout = false
	spec.Stdout = new(bytes.Buffer)
	if r := finish(t, Start(spec)); !strings.Contains(r.Stderr.Text, "/dev/null") {
		t.Errorf("a stream without a file goes to %q", r.Stderr.Text)
	}
}

func TestResourceUsage(t *testing.T) {
	r := finish(t, Start(shell("i=0; while [ $i -lt 100000 ]; do i=$((i+1)); done")))
	if r.UserCPU <= 0 || r.UserCPU > waitLimit {
		t.Errorf("user time %s", r.UserCPU)
	}
	if r.MaxRSS != 0 {
		t.Errorf("peak memory of a shell: %d bytes, which is that of this process", r.MaxRSS)
	}
	size := ownPeak() + 64<<20
	r = finish(t, Start(shell(fmt.Sprintf("dd if=/dev/zero of=/dev/null bs=%d count=1 2>/dev/null", size))))
	assert.Zero(t, r.ExitCode, "exit code of dd")
	assert.GreaterOrEqual(t, r.MaxRSS, size, "peak memory of dd")
	assert.LessOrEqual(t, r.MaxRSS, size+32<<20, "peak memory of dd")
}

func writeFile(t *testing.T, path, text string, mode os.FileMode) {
	t.Helper()
	if err := os.WriteFile(path, []byte(text), mode); err != nil {
		t.Fatal(err)
	}
	if err := os.Chmod(path, mode); err != nil {
		t.Fatal(err)
	}
}

// groupHasMembers reports whether a process group has a running process.
func groupHasMembers(pgid int) bool {
	entries, _ := os.ReadDir("/proc")
	for _, e := range entries {
		pid, err := strconv.Atoi(e.Name())
		if err != nil {
			continue
		}
		fields := testutil.ProcStat(pid)
		if len(fields) > 2 && fields[0] != "Z" && fields[2] == strconv.Itoa(pgid) {
			return true
		}
	}
	return false
}

func processState(pid int) string {
	if fields := testutil.ProcStat(pid); len(fields) > 0 {
		return fields[0]
	}
	return ""
}
