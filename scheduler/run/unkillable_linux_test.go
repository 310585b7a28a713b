package run

import (
	"slices"
	"testing"

	"golang.org/x/sys/unix"
)

func TestRunThatMayNotBeSignalled(t *testing.T) {
	if !inSubprocess(t) {
		return
	}
	forbid(t, unix.SYS_KILL, unix.EPERM)
	forbid(t, unix.SYS_PIDFD_SEND_SIGNAL, unix.EPERM)
	spec := shell("until [ -e end ]; do sleep 0.01; done")
	spec.Dir = t.TempDir()
	spec.KillTimeout = 0
	p := Start(spec)
	p.Cancel()
	if !p.Unkillable() {
		t.Error("the refusal is not known while the run lasts")
	}
	touch(t, spec.Dir, "end")
	if notes := finish(t, p).Notes; !slices.Contains(notes, unkillableNote) {
		t.Errorf("notes %q", notes)
	}
}
