package run

import (
	"io"
	"os"
	"strconv"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"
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
		if running = append(running, p); p.GivenPID() == 0 {
			tb.Fatal(p.Result().StartError)
		}
	}
}

// tableSize is a script that prints how many descriptors fit into the table that it was started with.
const tableSize = `while read -r name size; do [ "$name" != FDSize: ] || echo "$size"; done </proc/$$/status`

func TestStartBesideManyRuns(t *testing.T) {
	r, w, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	defer r.Close()
	keepRunning(t, manyRuns)

	if size, _ := strconv.Atoi(strings.TrimSpace(finish(t, Start(shell(tableSize))).Stdout.Text)); size == 0 || size >= manyRuns {
		t.Errorf("the job was started with a table of %d descriptors", size)
	}
	spec := shell("cat; echo err >&2; ls /proc/$$/fd; exit 3")
	spec.Input = "in\n"
	if r := finish(t, Start(spec)); r.ExitCode != 3 || r.Stdout.Text != "in\n0\n1\n2\n" || r.Stderr.Text != "err\n" || len(r.Notes) > 0 {
		t.Errorf("result %+v", r)
	}
	spec.Argv = []string{"/missing"}
	if r := finish(t, Start(spec)); r.ExitCode != ExitNotFound {
		t.Errorf("a missing program: %+v", r)
	}

	// A file that was open when the forker began must end when it is closed, and be inherited until then.
	spec = shell("echo inherited")
	spec.CaptureStdout, spec.Stdout = false, w
	finish(t, Start(spec))
	w.Close()
	r.SetReadDeadline(time.Now().Add(waitLimit))
	if text, err := io.ReadAll(r); string(text) != "inherited\n" || err != nil {
		t.Errorf("read %q, %v", text, err)
	}
}

func TestStartWhereForkersAreForbidden(t *testing.T) {
	if !inSubprocess(t) {
		return
	}
	err := seccomp([]unix.SockFilter{
		{Code: unix.BPF_LD | unix.BPF_W | unix.BPF_ABS}, // the number of the system call
		{Code: unix.BPF_JMP | unix.BPF_JEQ, K: unix.SYS_CLOSE_RANGE, Jt: 1},
		{Code: unix.BPF_JMP | unix.BPF_JEQ, K: unix.SYS_UNSHARE, Jf: 1},
		{Code: unix.BPF_RET, K: unix.SECCOMP_RET_ERRNO | uint32(unix.EPERM)},
		{Code: unix.BPF_RET, K: unix.SECCOMP_RET_ALLOW},
	})
	if err != nil {
		t.Fatal(err)
	}
	keepRunning(t, manyRuns)
	if size, _ := strconv.Atoi(strings.TrimSpace(finish(t, Start(shell(tableSize))).Stdout.Text)); size < manyRuns {
		t.Errorf("the job was started with a table of %d descriptors", size)
	}
}
