package fleet

import (
	"fmt"
	"os"
	"testing"

	"github.com/yacron2/yacron2/test/lib/testcluster"
)

// rackVariable makes the test binary act as a rack. Its value is a key of rackTasks.
const rackVariable = "YACRON2_RACK"

func TestMain(m *testing.M) {
	task := os.Getenv(rackVariable)
	if task == "" {
		os.Exit(testcluster.Main(m, 1))
	}
	if err := rackTasks[task](os.Args[1:]); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}
