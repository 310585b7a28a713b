package monitoring

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/yacron2/yacron2/test/lib/testcluster"
	"github.com/yacron2/yacron2/test/lib/testutil"
)

func TestMain(m *testing.M) { os.Exit(testcluster.Main(m, 4)) }

// shipped is the path of a file of example/monitoring.
func shipped(name string) string { return filepath.Join("..", "..", "example", "monitoring", name) }

// read returns the text of a file of example/monitoring.
func read(tb testing.TB, name string) string {
	tb.Helper()
	text, err := os.ReadFile(shipped(name))
	if err != nil {
		tb.Fatal(err)
	}
	return string(text)
}

// program returns the path of a program of Debian's package prometheus. If it is missing, the test is
// skipped, or fails in CI.
func program(tb testing.TB, name string) string {
	tb.Helper()
	return testutil.Program(tb, name, "prometheus")
}
