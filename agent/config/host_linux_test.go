package config

import (
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"testing"

	"github.com/yacron2/yacron2/test/lib/testutil"
)

func TestCronRuns(t *testing.T) {
	t.Run("proc", func(t *testing.T) { testCronRuns(t, programFromProc) })
	t.Run("ps", func(t *testing.T) {
		testutil.Program(t, "/bin/ps", "procps")
		testCronRuns(t, programFromPS)
	})
}

func testCronRuns(t *testing.T, programOf func(int) string) {
	program, err := exec.LookPath("sleep")
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	cron := filepath.Join(dir, "crond")
	if err := os.Symlink(program, cron); err != nil { // the process gets the name of the link
		t.Fatal(err)
	}
	cmd := exec.Command(cron, "600")
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = cmd.Process.Kill(); _ = cmd.Wait() })
	file := filepath.Join(dir, "pid")
	for text, want := range map[string]bool{strconv.Itoa(cmd.Process.Pid) + "\n": true, strconv.Itoa(os.Getpid()): false, "": false} {
		if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		if cronRuns(file, programOf) != want {
			t.Errorf("%q: not %v", text, want)
		}
	}
	if cronRuns(filepath.Join(dir, "none"), programOf) {
		t.Error("cron runs without a file")
	}
}
