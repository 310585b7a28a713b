package run

import (
	"os"
	"testing"
	"time"

	"go.uber.org/goleak"

	"github.com/yacron2/yacron2/test/lib/testutil"
)

// waitLimit is the timeout for expected events.
const waitLimit = 30 * time.Second

func TestMain(m *testing.M) {
	if code, isHelper := SessionHelper(os.Args[1:]); isHelper {
		os.Exit(code)
	}
	testutil.Parallel(8) // several tests wait for seconds
	goleak.VerifyTestMain(m)
}
