//go:build linux

package hosttest

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"sync"
	"testing"

	"github.com/yacron2/yacron2/test/lib/testutil"
)

// These environment variables enable the tests. The tests download Debian packages, so "go test ./..." skips them.
const (
	systemdEnabled = "YACRON2_SYSTEMD" // make systemd
	guestEnabled   = "YACRON2_GUEST"   // make test-guest
)

const sourceTree = "../.."

// work holds the files that all tests share.
var work string

func TestMain(m *testing.M) {
	var err error
	if work, err = os.MkdirTemp("", "hosttest-"); err != nil {
		panic(err)
	}
	defer os.RemoveAll(work)
	m.Run()
}

// require skips a test that cannot boot a machine here. In CI the test fails instead.
func require(t *testing.T, enabled string, programs ...string) {
	t.Helper()
	if os.Getenv(enabled) != "1" {
		t.Skipf("only with %s=1; see the package comment", enabled)
	}
	testutil.Root(t)
	for _, program := range append(programs, "debootstrap", "unshare", "goreleaser") {
		if _, err := exec.LookPath(program); err != nil {
			testutil.Missing(t, "the program "+program)
		}
	}
}

// packages builds the packages of this source tree as a release does, and returns their directory.
var packages = sync.OnceValues(func() (string, error) {
	dist := filepath.Join(work, "dist")
	cmd := exec.Command("make", "-C", sourceTree, "release", "DIST="+dist, "VERSION=9.8.7", "TARGET=linux/"+runtime.GOARCH, "SKIP=archive,sbom,image,vuln")
	if text, err := cmd.CombinedOutput(); err != nil {
		return "", fmt.Errorf("build the packages: %w\n%s", err, text)
	}
	return dist, nil
})

// copyPackage copies the package of this source tree in a format, such as deb, to /root/yacron2.FORMAT.
func (m *machine) copyPackage(format string) {
	m.t.Helper()
	m.copy(builtPackage(m.t, format), "/root/yacron2."+format)
}

// builtPackage returns the path of this source tree's package in a format.
func builtPackage(t *testing.T, format string) string {
	t.Helper()
	dist, err := packages()
	built, _ := filepath.Glob(filepath.Join(dist, "*."+format))
	if err != nil || len(built) != 1 {
		t.Fatalf("the release has the packages %q, want one: %v", built, err)
	}
	return built[0]
}
