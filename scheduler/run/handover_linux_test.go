package run

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/yacron2/yacron2/test/lib/testutil"
)

// detach returns the state of a run as the next agent reads it.
func detach(t *testing.T, p *Process) (h *Handover) {
	t.Helper()
	text, err := json.Marshal(p.Detach())
	if err == nil {
		err = json.Unmarshal(text, &h)
	}
	if err != nil || h == nil {
		t.Fatalf("state %s: %v", text, err)
	}
	return h
}

// A run ends between two agents. It keeps its exit code, its retained lines and its unfinished line, on a
// kernel without pidfds and beside a reaper.
func TestResumeAfterTheEnd(t *testing.T) {
	t.Parallel()
	if !inSubprocess(t) {
		return
	}
	rejectPidfds(t)
	if err := unix.Prctl(unix.PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0); err != nil {
		t.Fatal(err)
	}
	spec := shell(`seq 9; printf 1; head -c 2000000 /dev/zero | tr '\0' x >&2; touch written
		until [ -e go ]; do sleep 0.01; done; echo 0; echo y >&2; exit 7`)
	var forwarded testutil.Buffer
	spec.Dir, spec.SaveLimit, spec.Stderr = t.TempDir(), 4, &forwarded
	p := Start(spec)
	awaitFile(t, spec.Dir, "written")
	awaitLines(t, p, 9)
	h := detach(t, p)
	touch(t, spec.Dir, "go")
	testutil.Await(t, "the end of the process", func() bool { return !h.Identity.Alive() })

	reaper := NewReaper(nil, h)
	defer reaper.Close()
	if reaper.reap(h.Identity.PID) {
		t.Error("the run was reaped as an orphan")
	}
	r := finish(t, Resume(Spec{Stderr: &forwarded}, h))
	if want := "1\n2\n[... 6 lines dropped ...]\n9\n10\n"; r.ExitCode != 7 || r.Stdout.Text != want {
		t.Errorf("exit code %d, output %q", r.ExitCode, r.Stdout.Text)
	}
	if got := forwarded.String(); got != strings.Repeat("x", 2000000)+"y\n" {
		t.Errorf("the long line has %d bytes", len(got))
	}
}

func TestResumeMasksASplitSecret(t *testing.T) {
	t.Parallel()
	spec := shell(`printf 'ready\nhunter2'; until [ -e go ]; do sleep 0.01; done; echo hunter2`)
	spec.Dir, spec.Secrets = t.TempDir(), func() []string { return []string{"hunter2hunter2"} }
	p := Start(spec)
	awaitLines(t, p, 1)
	next := Resume(spec, detach(t, p))
	touch(t, spec.Dir, "go")
	if got := finish(t, next).Stdout.Text; got != "ready\n***\n" {
		t.Errorf("the output is %q", got)
	}
}

func TestResumeKillsACancelledRun(t *testing.T) {
	t.Parallel()
	p := Start(shell("trap '' TERM; echo ready; sleep 600"))
	awaitLines(t, p, 1)
	p.Cancel()
	h := detach(t, p)
	if h.KillIn <= 0 || h.KillIn > waitLimit {
		t.Errorf("SIGKILL in %v", h.KillIn)
	}
	h.KillIn = time.Millisecond
	if r := finish(t, Resume(Spec{}, h)); !r.Cancelled || r.ExitCode != -9 {
		t.Errorf("got %+v", r)
	}
}

func TestResumeKeepsTheMemoryLimit(t *testing.T) {
	t.Parallel()
	if err := CheckLimits(testLimits); err != nil {
		testutil.Missing(t, "cgroups: "+err.Error())
	}
	dir := t.TempDir()
	p := Start(limited(fmt.Sprintf("until [ -e %s/go ]; do sleep 0.01; done; exec dd if=/dev/zero of=/dev/null bs=64M count=1", dir)))
	next := Resume(Spec{}, detach(t, p))
	touch(t, dir, "go")
	if r := finish(t, next); !r.OutOfMemory || r.ExitCode != -9 {
		t.Errorf("got %+v", r)
	}
}
