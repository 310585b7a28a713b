package config

import (
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"testing"
)

func TestCronRuns(t *testing.T) {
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
		if cronRuns(file) != want {
			t.Errorf("%q: not %v", text, want)
		}
	}
	if cronRuns(filepath.Join(dir, "none")) {
		t.Error("cron runs without a file")
	}
}
