package testutil

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
)

// Missing skips a test whose requirement this machine does not meet. In CI the test fails instead, so that a
// passing run has checked everything.
func Missing(tb testing.TB, requirement string) {
	tb.Helper()
	if os.Getenv("CI") == "true" {
		tb.Fatal("needs " + requirement)
	}
	tb.Skip("needs " + requirement)
}

// Program returns the path of a program from a Debian package, or reports it as Missing.
func Program(tb testing.TB, name, debianPackage string) string {
	tb.Helper()
	path, err := exec.LookPath(name)
	if err != nil {
		Missing(tb, fmt.Sprintf("%s of Debian's package %s", name, debianPackage))
	}
	return path
}

// Made returns the path of a file below the root of the module that a make target creates, or reports it as Missing.
func Made(tb testing.TB, file, target string) string {
	tb.Helper()
	dir, err := os.Getwd()
	Must(tb, err)
	for ; dir != filepath.Dir(dir); dir = filepath.Dir(dir) {
		if _, err := os.Stat(filepath.Join(dir, "go.mod")); err == nil {
			break
		}
	}
	path := filepath.Join(dir, file)
	if _, err := os.Stat(path); err != nil {
		Missing(tb, fmt.Sprintf("%s, which make %s creates", file, target))
	}
	return path
}

// Root reports root as Missing if another account runs the test.
func Root(tb testing.TB) {
	tb.Helper()
	if os.Geteuid() != 0 {
		Missing(tb, "root")
	}
}

// Namespaces reports as Missing that the test may create mount and PID namespaces with unshare.
func Namespaces(tb testing.TB) {
	tb.Helper()
	Root(tb)
	if out, err := exec.Command("unshare", "-fp", "--mount-proc", "true").CombinedOutput(); err != nil {
		Missing(tb, fmt.Sprintf("mount and PID namespaces: %v: %s", err, out))
	}
}
