package history

import (
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"testing"
)

// A limit on the size of files stands in for a full disk. It applies to the whole process, so the test has its own.
func TestOpenOnAFullDisk(t *testing.T) {
	const inChild = "YACRON2_TEST_FULL_DISK"
	if os.Getenv(inChild) == "" {
		child := exec.Command(os.Args[0], "-test.run=^"+t.Name()+"$")
		child.Env = append(os.Environ(), inChild+"=1")
		if output, err := child.CombinedOutput(); err != nil {
			t.Fatalf("%v: %s", err, output)
		}
		return
	}
	path := filepath.Join(t.TempDir(), "history.db")
	h := openNode(t, path, "a")
	must(t, h.AddRun(finished("j", 0)))
	must(t, h.Close())

	var limit syscall.Rlimit
	must(t, syscall.Getrlimit(syscall.RLIMIT_FSIZE, &limit))
	free := func() { must(t, syscall.Setrlimit(syscall.RLIMIT_FSIZE, &limit)) }
	defer free()
	must(t, syscall.Setrlimit(syscall.RLIMIT_FSIZE, &syscall.Rlimit{Max: limit.Max}))
	h = openNode(t, path, "renamed")
	must(t, h.AddRun(finished("j", 1)))
	if h.flush(t.Context()) == nil {
		t.Error("the disk is not full")
	}
	free()
	must(t, h.flush(t.Context()))
	must(t, h.Close())

	next := openNode(t, path, "renamed")
	defer next.Close()
	if len(next.Runs("j")) != 2 || next.origin != h.origin {
		t.Errorf("runs %v, origin %s after %s", ids(next.Runs("j")), next.origin, h.origin)
	}
}
