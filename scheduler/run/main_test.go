package run

import (
	"testing"
	"time"

	"go.uber.org/goleak"
)

// waitLimit is the timeout for expected events.
const waitLimit = 30 * time.Second

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }
