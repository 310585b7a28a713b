package history

import (
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"testing"

	"github.com/stretchr/testify/require"
)

// inOwnProcess runs the calling test in a child process, and reports whether this process is that child.
func inOwnProcess(t *testing.T) bool {
	const inChild = "YACRON2_TEST_FULL_DISK"
	if os.Getenv(inChild) != "" {
		return true
	}
	child := exec.Command(os.Args[0], "-test.run=^"+t.Name()+"$")
	child.Env = append(os.Environ(), inChild+"=1")
	output, err := child.CombinedOutput()
	require.NoError(t, err, "the test failed in the child process:\n%s", output)
	return false
}

// refuseWrites makes all writes to files fail until free is called. It applies to the whole process.
func refuseWrites(t *testing.T) (free func()) {
	var limit syscall.Rlimit
	must(t, syscall.Getrlimit(syscall.RLIMIT_FSIZE, &limit))
	must(t, syscall.Setrlimit(syscall.RLIMIT_FSIZE, &syscall.Rlimit{Max: limit.Max}))
	free = func() { must(t, syscall.Setrlimit(syscall.RLIMIT_FSIZE, &limit)) }
	t.Cleanup(free)
	return free
}

// Peers ignore the numbers that they have seen, so no agent may use them again under the same replica ID.
func TestAgentThatCouldWriteNothingIsNotRepeated(t *testing.T) {
	if !inOwnProcess(t) {
		return
	}
	path := filepath.Join(t.TempDir(), "history.db")
	must(t, openNode(t, path, "a").Close())

	free := refuseWrites(t)
	full := openNode(t, path, "a")
	for n := range 10 {
		grant(t, full, n)
	}
	_, shared := full.ReplicaID()
	if full.Close() == nil {
		t.Error("the disk is not full")
	}
	free()

	repaired := openNode(t, path, "a")
	defer repaired.Close()
	if _, number := repaired.ReplicaID(); number < shared {
		t.Errorf("new records follow the number %d, but peers have seen up to %d", number, shared)
	}
	if repaired.LocalKV.Fence().IsZero() {
		t.Error("the lost grants are not fenced")
	}
}

func TestOpenOnAFullDisk(t *testing.T) {
	if !inOwnProcess(t) {
		return
	}
	path := filepath.Join(t.TempDir(), "history.db")
	h := openNode(t, path, "a")
	must(t, h.AddRun(finished("j", 0)))
	must(t, h.Close())

	free := refuseWrites(t)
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
	if len(next.Runs("j")) != 2 || next.replicaID != h.replicaID {
		t.Errorf("runs %v, replica ID %s after %s", ids(next.Runs("j")), next.replicaID, h.replicaID)
	}
}
