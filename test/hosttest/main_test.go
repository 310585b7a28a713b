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

	"github.com/yacron2/yacron2/test/testutil"
)

// enabled is the environment variable that enables these tests. They download Debian packages, so
// "go test ./..." skips them.
const enabled = "YACRON2_SYSTEMD"

const (
	sourceTree = "../.."
	nfpm       = sourceTree + "/bin/nfpm"
)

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
func require(t *testing.T) {
	t.Helper()
	if os.Getenv(enabled) != "1" {
		t.Skipf("only with %s=1, as make systemd sets it", enabled)
	}
	testutil.Root(t)
	for _, program := range []string{"debootstrap", "findmnt", "nsenter", "unshare", nfpm} {
		if _, err := exec.LookPath(program); err != nil {
			testutil.Missing(t, "the program "+program)
		}
	}
}

// currentPackage returns the path of the Debian package of this source tree.
var currentPackage = sync.OnceValues(func() (string, error) { return buildPackage(sourceTree) })

// buildPackage builds the Debian package of a source tree as a release does, and returns its path.
func buildPackage(tree string) (string, error) {
	out, err := os.MkdirTemp(work, "dist-")
	if err != nil {
		return "", err
	}
	packager, err := filepath.Abs(nfpm)
	if err != nil {
		return "", err
	}
	cmd := exec.Command("go", "run", "./tools/release", "-out", out, "-nfpm", packager, "-target", "linux/"+runtime.GOARCH)
	cmd.Dir, cmd.Env = tree, append(os.Environ(), "SOURCE_DATE_EPOCH=1700000000") // the tree may lack .git
	if text, err := cmd.CombinedOutput(); err != nil {
		return "", fmt.Errorf("build the package: %w\n%s", err, text)
	}
	built, _ := filepath.Glob(filepath.Join(out, "*.deb"))
	if len(built) != 1 {
		return "", fmt.Errorf("the release has the packages %q, want one", built)
	}
	return built[0], nil
}
