package history

import (
	"os"
	"testing"
	"time"

	"go.uber.org/goleak"
)

// waitLimit is the timeout for expected events.
const waitLimit = 30 * time.Second

func TestMain(m *testing.M) {
	if path := os.Getenv("YACRON2_TEST_HISTORY_WRITER"); path != "" {
		writeUntilKilled(path)
	}
	goleak.VerifyTestMain(m)
}
