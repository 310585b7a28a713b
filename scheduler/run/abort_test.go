//go:build unix

package run

import (
	"testing"
	"time"
)

func TestAbortBeforeTheFork(t *testing.T) {
	spec := shell("true")
	spec.Abort = new(Abort)
	if spec.Abort.Try(time.Now(), false) != nil {
		t.Error("aborted before Start")
	}
	_ = spec.Abort.set(noChild) // as while the search in PATH hangs
	if p := spec.Abort.Try(time.Now(), true); p == nil || p.Result().ExitCode != ExitTimeout {
		t.Fatalf("%+v", p)
	}
	if r := finish(t, Start(spec)); r.Started() || !spec.Abort.Aborted() {
		t.Errorf("%+v", r)
	}
}

func TestAbortAfterStartHasReturned(t *testing.T) {
	for _, program := range []string{"true", "/missing"} {
		spec := Spec{Argv: []string{program}, Abort: new(Abort)}
		if finish(t, Start(spec)); spec.Abort.Try(time.Now(), false) != nil {
			t.Errorf("%s was aborted", program)
		}
	}
}

func TestOptionalDirectory(t *testing.T) {
	for dir, want := range map[string]string{"/dev": "/dev\n", "/dev/null": "/\n", "/missing": "/\n"} {
		spec := shell("pwd")
		spec.Dir, spec.DirOptional = dir, true
		if r := finish(t, Start(spec)); r.Stdout.Text != want {
			t.Errorf("%s: %+v", dir, r)
		}
	}
}
