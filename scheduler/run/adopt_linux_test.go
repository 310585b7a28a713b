package run

import (
	"bytes"
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/stretchr/testify/assert"

	"github.com/yacron2/yacron2/test/lib/testutil"
)

// orphan starts a script from a child process that acts as a killed agent. It returns what the next
// agent needs to adopt the run.
func orphan(t *testing.T, script string) (Spec, Identity) {
	t.Helper()
	const variable = "YACRON2_TEST_ORPHAN"
	spec := shell(script)
	spec.Dir = os.Getenv(variable)
	if spec.Dir != "" { // this is the agent to be killed
		if err := json.NewEncoder(os.Stdout).Encode(Start(spec).Identity()); err != nil {
			t.Fatal(err)
		}
		select {}
	}
	spec.Dir = t.TempDir()
	cmd := exec.Command("/proc/self/exe", "-test.run=^"+t.Name()+"$")
	cmd.Env = append(os.Environ(), variable+"="+spec.Dir)
	out, err := cmd.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	var id Identity
	err = json.NewDecoder(out).Decode(&id)
	cmd.Process.Kill()
	cmd.Wait()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { syscall.Kill(-id.PID, syscall.SIGKILL) })
	return spec, id
}

func touch(t *testing.T, dir, name string) { writeFile(t, filepath.Join(dir, name), "", 0o600) }

func awaitFile(t *testing.T, dir, name string) {
	t.Helper()
	testutil.Await(t, name, func() bool { _, err := os.Stat(filepath.Join(dir, name)); return err == nil })
}

// kernelReportsExit reports whether a pidfd provides the exit code of a reaped process.
func kernelReportsExit(t *testing.T) bool {
	cmd := exec.Command("true")
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	fd, err := unix.PidfdOpen(cmd.Process.Pid, 0)
	if err != nil {
		t.Fatal(err)
	}
	defer unix.Close(fd)
	cmd.Wait()
	info := unix.PidfdInfo{Mask: unix.PIDFD_INFO_EXIT}
	return unix.IoctlPidfdInfo(fd, &info) == nil && info.Mask&unix.PIDFD_INFO_EXIT != 0
}

func TestAdoptCapturesWhatWasWrittenSince(t *testing.T) {
	t.Parallel()
	spec, id := orphan(t, `until [ -e alone ]; do sleep 0.01; done
		echo while alone; echo error >&2; touch written
		until [ -e go ]; do sleep 0.01; done
		echo later; exit 7`)
	touch(t, spec.Dir, "alone")
	awaitFile(t, spec.Dir, "written")
	if !id.Alive() {
		t.Fatalf("%+v is not alive", id)
	}
	p := Adopt(spec, id, nil)
	awaitLines(t, p, 2)
	if p.PID() != id.PID || p.Identity() != id {
		t.Errorf("pid %d, identity %+v, want %+v", p.PID(), p.Identity(), id)
	}
	touch(t, spec.Dir, "go")
	r := finish(t, p)
	assert.Equal(t, "while alone\nlater\n", r.Stdout.Text, "stdout")
	assert.Equal(t, "error\n", r.Stderr.Text, "stderr")
	assert.Empty(t, r.Notes, "notes")
	want := ExitUnknown
	if kernelReportsExit(t) {
		want = 7
	}
	if r.ExitCode != want {
		t.Errorf("exit code %d, want %d", r.ExitCode, want)
	}
	if id.Alive() {
		t.Error("alive after its end")
	}
}

func TestAdoptFindsOutputOfTheSession(t *testing.T) {
	t.Parallel()
	spec, id := orphan(t, `(until [ -e go ]; do sleep 0.01; done; echo of a child) & exec >/dev/null; wait`)
	p := Adopt(spec, id, nil)
	touch(t, spec.Dir, "go")
	if r := finish(t, p); r.Stdout.Text != "of a child\n" {
		t.Errorf("result %+v", r)
	}
}

func TestAdoptedRunIsCancelled(t *testing.T) {
	t.Parallel()
	spec, id := orphan(t, `sleep 600 & exec sleep 600`)
	p := Adopt(spec, id, nil)
	p.Cancel()
	if r := finish(t, p); !r.Cancelled || groupHasMembers(id.PID) {
		t.Errorf("result %+v", r)
	}
}

func TestAdoptedRunKeepsItsTimeLimit(t *testing.T) {
	t.Parallel()
	spec, id := orphan(t, `touch begun; exec sleep 600`)
	awaitFile(t, spec.Dir, "begun")
	spec.ExecutionTimeout = sinceBoot() - id.Before // already expired
	r := finish(t, Adopt(spec, id, nil))
	assert.True(t, r.TimedOut, "the run should time out")
	assert.Equal(t, ExitTimeout, r.ExitCode, "exit code")
	assert.GreaterOrEqual(t, r.Duration(), spec.ExecutionTimeout, "duration")
}

func TestAdoptOnlyTheSameProcess(t *testing.T) {
	spec := shell("exec sleep 600")
	p := Start(spec)
	defer func() { p.Cancel(); finish(t, p) }()
	id := p.Identity()
	if !id.Alive() {
		t.Fatalf("%+v is not alive", id)
	}
	for what, change := range map[string]func(*Identity){
		"started later":   func(id *Identity) { id.After = id.Before + clockTick; id.Before = id.After },
		"started earlier": func(id *Identity) { id.After -= time.Second; id.Before = id.After + time.Millisecond },
		"another boot":    func(id *Identity) { id.Boot = "00000000-0000-0000-0000-000000000000" },
		"no boot ID":      func(id *Identity) { id.Boot = "" },
		"no process":      func(id *Identity) { id.PID = 0 },
	} {
		other := id
		change(&other)
		if other.Alive() {
			t.Errorf("%s: alive", what)
		}
		r := finish(t, Adopt(spec, other, nil))
		if r.ExitCode != ExitUnknown || r.PID != other.PID {
			t.Errorf("%s: result %+v", what, r)
		}
	}
	if p.PID() == 0 {
		t.Error("the process was ended")
	}
}

func TestInheritedDescriptorsStayWithTheAgent(t *testing.T) {
	if os.Getenv("YACRON2_TEST_REAPER") == "" {
		// The shell opens more descriptors for the agent, as some service managers do.
		inSubprocess(t, "/bin/sh", "-c", `exec 5</dev/null 7>/dev/null; exec "$@"`, "sh")
		return
	}
	if _, err := unix.FcntlInt(7, unix.F_GETFD, 0); err != nil {
		t.Fatalf("this process was started without descriptor 7: %v", err)
	}
	spec := shell("")
	spec.Argv = []string{"ls", "/proc/self/fd"}
	if r := finish(t, Start(spec)); r.Stdout.Text != "0\n1\n2\n3\n" { // 3 is the folder
		t.Errorf("descriptors %q", r.Stdout.Text)
	}
}

// gVisor and the user mode of QEMU reject CLONE_PIDFD; old kernels lack pidfd_open as well.
func TestStartWithoutPidfd(t *testing.T) {
	if !inSubprocess(t) {
		return
	}
	rejectPidfds(t)
	if fd, err := unix.PidfdOpen(os.Getpid(), 0); err == nil {
		t.Fatalf("pidfd_open gives %d", fd)
	}
	for range 2 {
		if r := finish(t, Start(shell("echo works; exit 3"))); r.ExitCode != 3 || r.Stdout.Text != "works\n" {
			t.Errorf("result %+v", r)
		}
	}
	p := Start(shell("echo ready; exec sleep 600"))
	awaitLines(t, p, 1)
	p.Cancel()
	if r := finish(t, p); r.ExitCode != -15 {
		t.Errorf("result %+v", r)
	}
}

// rejectPidfds makes all later clone calls of this process fail with EINVAL if they ask for
// a pidfd, and pidfd_open with ENOSYS.
func rejectPidfds(t *testing.T) {
	const (
		load   = unix.BPF_LD | unix.BPF_W | unix.BPF_ABS
		equal  = unix.BPF_JMP | unix.BPF_JEQ | unix.BPF_K
		anySet = unix.BPF_JMP | unix.BPF_JSET | unix.BPF_K
		give   = unix.BPF_RET | unix.BPF_K

		callAt, flagsAt = 0, 16 // in struct seccomp_data, little endian
	)
	program := []unix.SockFilter{
		{Code: load, K: callAt},
		{Code: equal, K: unix.SYS_PIDFD_OPEN, Jt: 4},
		{Code: equal, K: unix.SYS_CLONE, Jf: 2},
		{Code: load, K: flagsAt},
		{Code: anySet, K: unix.CLONE_PIDFD, Jt: 2},
		{Code: give, K: unix.SECCOMP_RET_ALLOW},
		{Code: give, K: unix.SECCOMP_RET_ERRNO | uint32(unix.ENOSYS)},
		{Code: give, K: unix.SECCOMP_RET_ERRNO | uint32(unix.EINVAL)},
	}
	if err := seccomp(program); err != nil {
		t.Fatal(err)
	}
}

func TestLeftoverWriterIsNotBlocked(t *testing.T) {
	t.Parallel()
	spec := shell(`(until [ -e go ]; do sleep 0.01; done; head -c 300000 /dev/zero && touch written; exec sleep 600) & echo "$!"`)
	spec.Dir = t.TempDir()
	p := Start(spec)
	defer func() { syscall.Kill(-p.Identity().PID, syscall.SIGKILL) }()
	if r := finish(t, p); len(r.Notes) != 2 || !strings.Contains(r.Notes[0], "stdout: ") {
		t.Errorf("notes %q", r.Notes)
	}
	touch(t, spec.Dir, "go")
	awaitFile(t, spec.Dir, "written")
	if text := p.Log().Last(LogLines); bytes.ContainsRune([]byte(text[len(text)-1].Text), 0) {
		t.Error("later output is in the log")
	}
}
