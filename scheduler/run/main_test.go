package run

import (
	"os"
	"testing"
	"time"

	"go.uber.org/goleak"
)

// waitLimit is the timeout for expected events.
const waitLimit = 30 * time.Second

func TestMain(m *testing.M) {
	if code, isHelper := SessionHelper(os.Args[1:]); isHelper {
		os.Exit(code)
	}
	goleak.VerifyTestMain(m)
}
