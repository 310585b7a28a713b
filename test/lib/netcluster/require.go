package netcluster

import (
	"os"
	"os/exec"
	"runtime"
	"strings"
	"testing"

	"github.com/yacron2/yacron2/test/lib/testutil"
)

// Enabled is the environment variable that enables tests with namespaces. They take minutes, so "go
// test ./..." skips them.
const Enabled = "YACRON2_NETNS"

// Require skips a test that cannot create networks here or lacks one of the additional programs. In CI
// the test fails instead.
func Require(tb testing.TB, programs ...string) {
	tb.Helper()
	if os.Getenv(Enabled) != "1" {
		tb.Skipf("only with %s=1, as make netns sets it", Enabled)
	}
	var missing []string
	if runtime.GOOS != "linux" {
		missing = append(missing, "Linux")
	}
	if os.Geteuid() != 0 {
		missing = append(missing, "root")
	}
	for _, program := range append([]string{"ip", "nft"}, programs...) {
		if _, err := exec.LookPath(program); err != nil {
			missing = append(missing, "the program "+program)
		}
	}
	if len(missing) > 0 {
		testutil.Missing(tb, strings.Join(missing, ", "))
	}
}
