package scheduler

import (
	"testing"

	"go.uber.org/goleak"

	_ "github.com/yacron2/yacron2/test/lib/onethread"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }
