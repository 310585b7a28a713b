package run

import (
	"crypto/rand"
	"os"
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestFindByRunID(t *testing.T) {
	r, w, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	defer r.Close()
	defer w.Close()
	id := rand.Text()
	// The daemon has the variable too, and standard output is a pipe that the agent inherited.
	spec := shell("sleep 0.1; setsid sh -c 'touch daemon; until [ -e end ]; do sleep 0.05; done' & wait")
	spec.Dir, spec.Env = t.TempDir(), append(spec.Env, IDVariable+"="+id)
	spec.CaptureStdout, spec.CaptureStderr, spec.Stdout = false, true, w
	p := Start(spec)
	awaitFile(t, spec.Dir, "daemon")
	want := p.Identity()
	if got := Find()[id]; assert.NotNil(t, got, "the process should be found") {
		assert.Equal(t, want.PID, got.PID, "process ID")
		assert.Equal(t, want.Pipes, got.Pipes, "pipes")
		assert.True(t, got.Alive(), "the process should be alive")
	}
	touch(t, spec.Dir, "end")
	<-p.Done()
	if got := Find()[id]; got != nil {
		t.Errorf("found %+v after its end", got)
	}
}
